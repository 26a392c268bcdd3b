package io.granary.tools.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The health check and the commands of the image, with the tools of busybox but without Docker. */
@Tag("system")
class ImageProgramsTest {

    private static final String HEALTHY = "healthy";

    @TempDir
    Path folder;

    @BeforeEach
    void linkTools() throws IOException {
        Path busybox = Files.copy(Programs.find("busybox"), folder.resolve("busybox"));
        for (String tool : List.of("awk", "grep", "nc", "sed", "sh", "tr")) {
            Files.createSymbolicLink(folder.resolve(tool), busybox);
        }
    }

    private ProcessBuilder shell(String line) {
        ProcessBuilder builder = new ProcessBuilder(folder.resolve("sh").toString(), "-c", line).directory(folder.toFile());
        builder.environment().putAll(Map.of("TMPDIR", folder.toString(), "JAVA25_HOME", System.getProperty("java.home"), "PATH",
                Path.of("../docker").toAbsolutePath() + ":" + TestDistribution.built().resolve("bin") + ":" + folder + ":/usr/bin:/bin"));
        return builder.redirectErrorStream(true);
    }

    private String run(String line) throws IOException {
        return new String(shell(line).start().getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    private String health(int port) throws IOException {
        return run("healthcheck " + port + " && echo " + HEALTHY);
    }

    private void awaitHealth(int port, String expected) {
        await().untilAsserted(() -> assertThat(health(port)).contains(expected));
    }

    @Test
    void aNodeIsHealthyOnceItHasARoleInAClusterThatServes() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(2);
                Connection primary = Connection.to(cluster.node(0).port());
                Connection replica = Connection.to(cluster.node(1).port())) {
            assertThat(health(cluster.node(0).port())).startsWith("the cluster is down");
            primary.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            awaitHealth(cluster.node(0).port(), HEALTHY);
            assertThat(primary.cli("SET", "key", "value")).isEqualTo("OK");

            primary.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(cluster.node(1).port()));
            awaitHealth(cluster.node(1).port(), "neither slots nor a primary");
            replica.configure("masterauth", "wrong");
            replica.configure("masteruser", "unknown");
            replica.ask("CLUSTER", "REPLICATE", cluster.node(0).id().hex());
            awaitHealth(cluster.node(1).port(), "not in sync");
            replica.ask("CONFIG", "SET", "masteruser", "", "masterauth", "");
            awaitHealth(cluster.node(1).port(), HEALTHY);
        }
    }

    /** After a scale-in, Compose starts the removed nodes again. */
    @Test
    void aNodeThatNoShardNeedsIsHealthy() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                TestNode spare = TestNode.start("--cluster-enabled", "yes", "--cluster-seed-nodes", cluster.node(0).address())) {
            awaitHealth(spare.port(), HEALTHY);
        }
    }

    @Test
    void aLostPrimaryLeavesOtherNodesHealthyUntilTheyStartAgain() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-node-timeout", "2000")) {
            int port = cluster.node(0).port();
            awaitHealth(port, HEALTHY);
            cluster.node(2).stop();
            assertThat(health(cluster.node(2).port())).endsWith("does not answer");
            assertThat(health(cluster.node(1).port())).as("a node that has not been healthy before").doesNotContain(HEALTHY);
            await().until(() -> !cluster.node(0).view().ok());
            assertThat(health(port)).isEqualTo(HEALTHY);

            cluster.node(0).stop();
            cluster.node(0).start();
            assertThat(health(port)).doesNotContain(HEALTHY);
            cluster.node(2).start();
            awaitHealth(port, HEALTHY);
        }
    }

    @Test
    void theCheckNeedsThePasswordToSeeMoreThanAnAnswer() throws IOException {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); Connection client = Connection.raw(node)) {
            client.configure("requirepass", "secret");
            assertThat(health(node.port())).endsWith(HEALTHY);
            assertThat(run("GRANARY_PASSWORD=secret healthcheck " + node.port())).startsWith("the cluster is down");
            assertThat(run("VALKEYCLI_AUTH=secret valkey-cli -p " + node.port() + " ping")).isEqualTo("PONG");
        }
    }

    @Test
    void aWriteQuorumOfTheLastComposeFileIsNotIgnored() throws IOException {
        assertThat(run("GRANARY_WRITE_QUORUM=zones entrypoint --port invalid")).contains("GRANARY_PROMISE=zones");
        assertThat(run("GRANARY_WRITE_QUORUM=no entrypoint --port invalid")).contains("port").doesNotContain("GRANARY_PROMISE");
    }

    /** With the promise, the entry point of the last release enables the append-only file, and leaves a mark in the volume. */
    @Test
    void aVolumeOfTheLastReleaseOpensAfterACrash() throws IOException {
        Path volume = Files.createDirectory(folder.resolve("data"));
        int port = NodePorts.next();
        String options = " --cluster-enabled yes --bind 127.0.0.1 --rehearsal no --port " + port;
        String cli = "redis-cli -p " + port + " ";
        Process old = startContainer("cd data && PATH=" + Programs.lastRelease().resolve("bin") + ":$PATH GRANARY_PROMISE=on exec "
                + Programs.installed("released/docker/entrypoint") + options + " --appendfsync always");
        try {
            await().untilAsserted(() -> assertThat(run(cli + "cluster addslotsrange 0 16383")).isEqualTo("OK"));
            await().untilAsserted(() -> assertThat(run(cli + "set key saved")).isEqualTo("OK"));
            assertThat(run(cli + "save && " + cli + "set key appended")).isEqualTo("OK\nOK");
        } finally {
            kill(old);
        }
        assertThat(volume.resolve(".appendonly")).exists();
        Process upgraded = startContainer("cd data && GRANARY_ALLOW_EMPTY_PASSWORD=yes exec entrypoint" + options + " --save ''");
        try {
            awaitHealth(port, HEALTHY);
            assertThat(run(cli + "get key")).isEqualTo("appended");
            assertThat(run(cli + "info promise").lines()).contains("promise:on", "aof_fsync:always");
        } finally {
            kill(upgraded);
        }
    }

    private Process startContainer(String line) throws IOException {
        return shell(line).redirectOutput(folder.resolve("log").toFile()).start();
    }

    private static void kill(Process container) {
        container.descendants().forEach(ProcessHandle::destroyForcibly);
        container.destroyForcibly().onExit().join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"valkey-server OPTIONS", "sh -c 'redis-server OPTIONS'"})
    void commandsForOtherImagesStartANodeWithTheDefaultsOfTheContainer(String command) throws IOException {
        int port = NodePorts.next();
        String options = "--bind 127.0.0.1 --rehearsal no --port " + port;
        Process container = startContainer("GRANARY_ALLOW_EMPTY_PASSWORD=yes exec entrypoint " + command.replace("OPTIONS", options));
        try {
            awaitHealth(port, HEALTHY);
            assertThat(run("valkey-cli -p " + port + " config get protected-mode")).isEqualTo("protected-mode\nno");
            assertThat(run("valkey-cli -p " + port + " config get appendonly")).isEqualTo("appendonly\nyes");
            assertThat(run("redis-cli -p " + port + " info server").lines()).as("the node gets the signals of the container")
                    .contains("process_id:" + container.pid());
        } finally {
            kill(container);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"entrypoint", "GRANARY_PASSWORD= GRANARY_ALLOW_EMPTY_PASSWORD=no redis-server"})
    void aContainerWithoutAPasswordDoesNotStart(String command) throws IOException, InterruptedException {
        Process container = startContainer(command + " --bind 127.0.0.1 --rehearsal no --port " + NodePorts.next());
        try {
            await().until(() -> !container.isAlive() || Files.readString(folder.resolve("log")).contains("Ready to accept"));
            assertThat(folder.resolve("log")).content().contains("GRANARY_PASSWORD", "GRANARY_ALLOW_EMPTY_PASSWORD=yes");
            assertThat(container.waitFor()).isEqualTo(1);
        } finally {
            kill(container);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--user default on '>secret' +@all", "--protected-mode no"})
    void theConfigurationMayHaveThePasswordOrTheChoice(String options) throws IOException {
        int port = NodePorts.next();
        Process container = startContainer("exec entrypoint --bind 127.0.0.1 --rehearsal no --port " + port + " " + options);
        try {
            await().untilAsserted(() -> assertThat(run("redis-cli -a secret -p " + port + " ping")).isEqualTo("PONG"));
        } finally {
            kill(container);
        }
    }

    @Test
    void aPasswordInTheSharedStateOfTheVolumeIsEnough() throws IOException {
        int port = NodePorts.next();
        String start = "exec entrypoint --cluster-enabled yes --bind 127.0.0.1 --rehearsal no --port " + port;
        Process open = startContainer("GRANARY_ALLOW_EMPTY_PASSWORD=yes " + start);
        try {
            await().untilAsserted(() -> assertThat(run("redis-cli -p " + port + " acl setuser default '>secret'")).isEqualTo("OK"));
        } finally {
            kill(open);
        }
        Process restarted = startContainer(start);
        try {
            await().untilAsserted(() -> assertThat(run("redis-cli -p " + port + " ping")).contains("NOAUTH"));
        } finally {
            kill(restarted);
        }
    }

    @Test
    void otherUsersSeeNeitherPasswordsInTheProcessListNorTheDataOfABackup() throws IOException {
        int port = NodePorts.next();
        String password = "correct 'horse' $x";
        String export = "umask 022; password=\"correct 'horse' \\$x\"; ";
        Process container = startContainer(export + "exec redis-server --bind 127.0.0.1 --rehearsal no --port " + port
                + " --require_pass \"$password\" '--masterauth horse' --user app on '>horse' --masteruser ''");
        try {
            awaitHealth(port, HEALTHY);
            assertThat(commandLine(container)).contains("--port " + port).doesNotContain("horse");
            assertThat(run(export + "granary backup 127.0.0.1:" + port + " backups/first -a \"$password\" >out && find backups -perm /007"))
                    .isEmpty();
            try (Connection admin = Connection.raw(port)) {
                assertThat(admin.cli("AUTH", password)).isEqualTo("OK");
                Process cli = startContainer(export + "exec granary call -a \"$password\" \"redis://:$password@127.0.0.1:" + port
                        + "\" BLPOP horse 0");
                try {
                    await().until(() -> admin.cli("INFO", "clients").contains("blocked_clients:1"));
                    assertThat(commandLine(cli)).contains("GranaryCli call").doesNotContain("horse");
                } finally {
                    kill(cli);
                }
            }
        } finally {
            kill(container);
        }
    }

    private static String commandLine(Process process) throws IOException {
        return Files.readString(Path.of("/proc", Long.toString(process.pid()), "cmdline")).replace('\0', ' ');
    }
}
