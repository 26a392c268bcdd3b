package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.JedisClients;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;

/** An operator edits the files of nodes that share their users and settings, and restarts them. */
@Timeout(120)
@Tag("system")
class FileEditsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    @TempDir
    Path folder;

    private static <T> T on(EmbeddedNode node, String password, Function<Jedis, T> action) {
        try (Jedis client = JedisClients.connection(node.port())) {
            if (password != null) {
                client.auth(password);
            }
            return action.apply(client);
        }
    }

    private static boolean accepts(EmbeddedNode node, String user, String password) {
        try {
            return on(node, null, client -> client.auth(user, password)).equals("OK");
        } catch (JedisDataException refused) {
            assertThat(refused).hasMessageContaining("WRONGPASS");
            return false;
        }
    }

    private static String setting(EmbeddedNode node, String password, String name) {
        return on(node, password, client -> client.configGet(name).get(name));
    }

    private static void awaitAgreement(EmbeddedCluster cluster, String password) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> assertThat(cluster.nodes().stream()
                .map(node -> on(node, password, client -> (byte[]) client.sendCommand(Protocol.Command.CLUSTER, "SHARED")))
                .map(document -> new String(document, StandardCharsets.ISO_8859_1)).distinct())
                .singleElement().asString().contains("formed"));
    }

    private static void restart(EmbeddedNode node) {
        node.stop();
        node.start();
    }

    private String write(String... lines) throws IOException {
        return Files.writeString(folder.resolve("edited"), String.join("\n", lines) + "\n").toString();
    }

    private static Path fingerprints(EmbeddedCluster cluster) {
        return cluster.directory().resolve(Integer.toString(cluster.node(0).port())).resolve("nodes.conf.shared.files");
    }

    @Test
    void anEditOfTheAclFileReachesAllNodes() throws IOException {
        String file = write("user alice on >old", "user bob on >b", "user carol on >revoked");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--aclfile", file)) {
            on(cluster.node(0), null, Jedis::aclLoad);
            on(cluster.node(0), null, client -> client.aclSetUser("carol", "resetpass", ">c"));
            on(cluster.node(0), null, client -> client.aclSetUser("dave", "on", ">d"));
            awaitAgreement(cluster, null);
            write("role reader +get ~*", "user alice on >new role=reader", "user carol on >revoked");
            restart(cluster.node(0));
            awaitAgreement(cluster, null);
            for (EmbeddedNode node : cluster.nodes()) {
                await().atMost(PATIENCE).untilAsserted(() -> {
                    assertThat(on(node, null, Jedis::aclUsers)).containsExactly("alice", "carol", "dave", "default");
                    assertThat(on(node, null, Jedis::aclList)).anyMatch(line -> line.startsWith("role reader") && line.contains("+get"));
                });
                assertThat(accepts(node, "alice", "new")).isTrue();
                assertThat(accepts(node, "alice", "old")).isFalse();
                assertThat(accepts(node, "carol", "revoked")).isFalse();
            }
        }
    }

    @Test
    void aSavedUserCanBeRemovedFromTheFile() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--aclfile", write())) {
            EmbeddedNode node = cluster.node(0);
            on(node, null, client -> client.aclSetUser("bob", "on", ">b"));
            on(node, null, Jedis::aclSave);
            write();
            restart(node);
            assertThat(accepts(node, "bob", "b")).isFalse();
        }
    }

    @Test
    void whatAnotherNodeHasSavedDoesNotUndoALaterChange() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--aclfile", write("user alice on >first"))) {
            on(cluster.node(0), null, client -> client.aclSetUser("alice", "resetpass", ">second"));
            on(cluster.node(0), null, Jedis::aclSave);
            awaitAgreement(cluster, null);
            on(cluster.node(0), null, client -> client.aclSetUser("alice", "resetpass", ">third"));
            awaitAgreement(cluster, null);
            restart(cluster.node(1));
            assertThat(accepts(cluster.node(1), "alice", "third")).isTrue();
        }
    }

    @Test
    void anEditLosesAgainstALaterChangeThatTheNodeHasMissed() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--include", write("timeout 100"))) {
            on(cluster.node(0), null, client -> client.configSet("timeout", "200"));
            awaitAgreement(cluster, null);
            cluster.node(1).stop();
            Instant edited = Files.getLastModifiedTime(Path.of(write("timeout 300"))).toInstant();
            await().until(() -> Instant.now().isAfter(edited.plusMillis(1)));
            on(cluster.node(0), null, client -> client.configSet("timeout", "400"));
            cluster.node(1).start();
            awaitAgreement(cluster, null);
            await().atMost(PATIENCE).until(() -> setting(cluster.node(1), null, "timeout"), "400"::equals);
        }
    }

    @Test
    void anEditedPasswordReachesNodesWithTheOldOne() throws IOException {
        String file = write("requirepass first", "masterauth first", "timeout 100");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--include", file)) {
            on(cluster.node(0), "first", client -> client.configSet("requirepass", "second", "masterauth", "second", "timeout", "200"));
            awaitAgreement(cluster, "second");
            write("requirepass third", "masterauth third", "timeout 100");
            restart(cluster.node(0));
            awaitAgreement(cluster, "third");
            for (EmbeddedNode node : cluster.nodes()) {
                assertThat(accepts(node, "default", "second")).isFalse();
                assertThat(setting(node, "third", "masterauth")).isEqualTo("third");
                assertThat(setting(node, "third", "timeout")).isEqualTo("200");
            }
            assertThat(Files.readString(fingerprints(cluster))).doesNotContain("third");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(fingerprints(cluster)))).isEqualTo("rw-------");
        }
    }

    /** The other nodes would refuse the previous password before they are restarted with it. */
    @Test
    void aRotationKeepsTheSharedPasswordWhileItIsThePreviousOne() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--include", write("requirepass first"))) {
            EmbeddedNode node = cluster.node(0);
            on(node, "first", client -> client.configSet("requirepass", "second"));
            awaitAgreement(cluster, "second");
            write("requirepass third", "previous-password second");
            restart(node);
            assertThat(setting(node, "second", "requirepass")).isEqualTo("second");
            write("requirepass third");
            restart(node);
            assertThat(accepts(node, "default", "second")).isFalse();
            assertThat(accepts(node, "default", "third")).isTrue();
        }
    }

    @Test
    void withoutFingerprintsTheSharedValueStaysAndIsLogged() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--include", write("timeout 100"), "--logfile", "log")) {
            EmbeddedNode node = cluster.node(0);
            on(node, null, client -> client.configSet("timeout", "200"));
            node.stop();
            Files.delete(fingerprints(cluster));
            write("timeout 300");
            node.start();
            assertThat(setting(node, null, "timeout")).isEqualTo("200");
            assertThat(fingerprints(cluster).resolveSibling("log")).content().contains("overrides the setting \"timeout\"");
            // a file may arrive with an old modification time
            Files.setLastModifiedTime(Path.of(write("timeout 400")), FileTime.fromMillis(0));
            restart(node);
            assertThat(setting(node, null, "timeout")).isEqualTo("400");
        }
    }
}
