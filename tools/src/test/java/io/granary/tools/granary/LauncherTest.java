package io.granary.tools.granary;

import static io.granary.tools.client.OneCall.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.util.concurrent.Futures;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code bin/granary} as a program calls it. */
@Tag("system")
class LauncherTest {

    private static final int TIMEOUT_MS = 60_000;
    private static final String KEY_OF_SLOT_0 = "06S";

    private static final Map<String, String> ENVIRONMENT =
            Map.of("JAVA25_HOME", System.getProperty("java.home"), "GRANARY_NO_BUILD", "1", "JAVA_OPTS", TestLauncher.SHORT_LIFE);
    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();

    private Path folder;
    private Path bin;
    private Path errors;

    @BeforeEach
    void layOut(@TempDir Path files) throws IOException {
        folder = files;
        errors = folder.resolve("errors");
        bin = TestDistribution.checkoutOr(folder, REPOSITORY);
    }

    /** JUnit warns of a link to another folder. */
    @AfterEach
    void removeLink() throws IOException {
        Files.deleteIfExists(folder.resolve("target/dist"));
    }

    private String printed(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(words));
        command.addFirst(bin.resolve("granary").toString());
        ProcessBuilder granary = new ProcessBuilder(command).redirectError(errors.toFile());
        granary.environment().putAll(ENVIRONMENT);
        return new String(granary.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private JsonNode json(String... words) throws IOException {
        return new ObjectMapper().readTree(
                printed(Stream.concat(Stream.of(words), Stream.of("--json")).toArray(String[]::new)));
    }

    @Test
    void aNewClusterHasEachWriteOnDiskAndSaysWhatItSurvives() throws IOException {
        int port = NodePorts.next(4) + 1;
        try {
            assertThat(printed("up", "--nodes", "3", "--witness", "--port", Integer.toString(port)))
                    .contains(":" + (port + 2) + " (witness)", "survives  the loss of any one node",
                            "promise   linearizable; each write is on two nodes, on disk");
            assertThat(tell(port, "INFO", "persistence")).contains("aof_enabled:1");
        } finally {
            assertThat(json("down").path("stopped").asInt()).isEqualTo(3);
        }
    }

    @Test
    void aClusterIsStartedShownRebalancedAndStopped() throws IOException {
        int port = NodePorts.next(6);
        String first = "127.0.0.1:" + port;
        try {
            JsonNode up = json("up", "--port", Integer.toString(port));
            assertThat(up.path("ok").asBoolean()).as(up + Files.readString(errors)).isTrue();
            assertThat(up.path("nodes").get(0).asText()).isEqualTo(first);
            assertThat(up.path("started").asInt()).isEqualTo(6);
            assertThat(tell(port, "SET", KEY_OF_SLOT_0, "value")).isEqualTo("OK");
            assertThat(printed("status")).contains("The cluster is ok", first);
            assertThat(up.path("promise").path("switch").asText()).isEqualTo("on");
            assertThat(printed("up", "--promise", "off")).contains("promise   none").doesNotContain("survives");
            assertThat(printed("up", "--promise")).contains("promise   linearizable; each write is on two nodes, on disk");

            String report = printed("rebalance", "--weight", first + "=0", "--yes");

            Address owner = Survey.spreadingFrom(List.of(Address.local(port)), Access.within(TIMEOUT_MS)).primaries().stream()
                    .filter(primary -> primary.slots().contains(0)).findFirst().orElseThrow().address();
            assertThat(owner).as(report + Files.readString(errors)).isNotEqualTo(Address.local(port));
            assertThat(tell(owner.port(), "GET", KEY_OF_SLOT_0)).isEqualTo("value");
        } finally {
            assertThat(json("down").path("stopped").asInt()).isEqualTo(6);
        }
    }

    @Test
    void aDirectoryOfTheLastReleaseStartsWithItsDataAndGetsTheDefaults() throws IOException {
        int port = NodePorts.next(3) + 1;
        ProcessBuilder released = new ProcessBuilder(TestLauncher.ofLastRelease(folder).toString(), "granary.conf").inheritIO();
        Path node = Files.createDirectories(folder.resolve("data/" + port));
        Files.writeString(node.resolve("granary.conf"),
                "port " + port + "\nbind 127.0.0.1\nlogfile granary.log\ncluster-enabled yes\ncluster-shared users functions settings\n");
        Process process = released.directory(node.toFile()).start();
        try {
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).ignoreExceptions().until(() -> tell(port, "PING").equals("PONG"));
            tell(port, "CLUSTER", "ADDSLOTSRANGE", 0, 16383);
            await().ignoreExceptions().until(() -> tell(port, "SET", KEY_OF_SLOT_0, "value").equals("OK"));
            process.destroy();
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> !process.isAlive());

            assertThat(printed("up")).contains("promise   linearizable; each write is on one node, on disk");
            assertThat(tell(port, "GET", KEY_OF_SLOT_0)).isEqualTo("value");
        } finally {
            process.destroyForcibly();
            json("down");
        }
    }

    @Test
    void newNodesGetDirectivesAndOthersMustHaveThem() throws IOException {
        int port = NodePorts.next();
        int sentinel = NodePorts.next();
        int metrics = NodePorts.next();
        String policy = "maxmemory-policy allkeys-lru";
        try {
            JsonNode up = json("up", "--nodes", "1", "--port", Integer.toString(port), "--directive", policy,
                    "--directive", "cluster-promise off", "--sentinel-port", Integer.toString(sentinel),
                    "--metrics-port", Integer.toString(metrics));
            assertThat(up.path("ok").asBoolean()).as(up + Files.readString(errors)).isTrue();
            assertThat(up.path("promise").path("switch").asText()).isEqualTo("off");
            assertThat(up.path("sentinels").get(0).asText()).isEqualTo("127.0.0.1:" + sentinel);
            assertThat(tell(sentinel, "INFO", "sentinel")).contains("address=127.0.0.1:" + up.path("standalonePort").asInt());
            assertThat(shell("curl -fs http://" + up.path("metrics").get(0).asText() + "/readyz")).isEqualTo("ok\n");

            JsonNode again = json("up", "--directive", policy);
            assertThat(again.path("ok").asBoolean()).isTrue();
            assertThat(again.path("sentinels")).isEqualTo(up.path("sentinels"));
            assertThat(again.path("metrics")).isEqualTo(up.path("metrics"));
            assertThat(json("up", "--directive", "cluster-databases 4").path("problem").asText()).contains("without 'cluster-databases 4'");
        } finally {
            json("down");
        }
    }

    @Test
    void newNodesThatLockOutTheToolAreStoppedAndLeaveOnlyTheirLogs() throws IOException {
        String port = Integer.toString(NodePorts.next());
        try {
            assertThat(printed("up", "--port", port, "--directive", "requirepass secret") + Files.readString(errors))
                    .contains("--password");
            assertThat(folder.resolve("data")).doesNotExist();

            JsonNode locked = json("up", "--nodes", "1", "--port", port, "--directive", "user default on >secret ~* +@all");

            assertThat(locked.path("problem").asText()).contains("are stopped again", "asks for a password", "--directive");
            assertThatThrownBy(() -> tell(Integer.parseInt(port), "PING")).isInstanceOf(ConnectException.class);
            assertThat(folder.resolve("data/" + port).toFile().list()).containsExactlyInAnyOrder("granary.log", "output.log");
        } finally {
            json("down");
        }
    }

    @Test
    @Tag("soak")
    void aStartedReplicaGoesOnIfItsPrimaryDiesMeanwhile() throws IOException {
        int primary = NodePorts.next(2);
        try {
            assertThat(json("up", "--nodes", "2", "--replicas", "1", "--port", Integer.toString(primary)).path("ok").asBoolean()).isTrue();
            // the replica waits for its copy, and the command waits for the replica
            tell(primary, "CONFIG", "SET", "repl-diskless-sync-delay", 600);
            Path configuration = Path.of(InfoText.parse(tell(primary + 1, "INFO", "server")).text("config_file"));
            kill(primary + 1);
            Files.deleteIfExists(configuration.resolveSibling("dump.rdb"));
            FutureTask<JsonNode> up = new FutureTask<>(() -> json("up"));
            Thread.startVirtualThread(up);
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> tell(primary, "INFO", "replication").contains("state=wait_bgsave"));
            kill(primary);

            assertThat(Futures.getUnchecked(up).path("problem").asText()).contains("127.0.0.1:" + primary, "The other nodes run");
            assertThat(tell(primary + 1, "PING")).isEqualTo("PONG");
        } finally {
            json("down");
        }
    }

    private static void kill(int port) throws IOException {
        ProcessHandle process = ProcessHandle.of(InfoText.parse(tell(port, "INFO", "server")).number("process_id")).orElseThrow();
        process.destroyForcibly();
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> !process.isAlive());
    }

    @Test
    void shutdownHasNoReplyIfItWorks() throws IOException {
        int port = NodePorts.next();
        try {
            json("up", "--nodes", "1", "--port", Integer.toString(port));
            JsonNode reply = json("call", "127.0.0.1:" + port, "SHUTDOWN", "NOSAVE").path("replies").path(0);
            assertThat(reply.has("error")).as(reply.toString()).isFalse();
            assertThat(reply.path("reply").isNull()).isTrue();
        } finally {
            json("down");
        }
    }

    @Test
    @Tag("soak")
    void aClusterWithAPasswordIsStartedToo() throws IOException {
        int port = NodePorts.next();
        Path configuration = folder.resolve("data/" + port + "/granary.conf");
        Files.createDirectories(configuration.getParent());
        Files.writeString(configuration, "port " + port + "\nbind 127.0.0.1\ncluster-enabled yes\nrequirepass secret\n");
        try {
            JsonNode up = json("up", "--password", "secret");
            assertThat(up.path("ok").asBoolean()).as(up + Files.readString(errors)).isTrue();
        } finally {
            json("down");
        }
    }

    @Test
    void newNodesGetTheUserAndThePasswordAndOthersMustHaveOne() throws IOException {
        int port = NodePorts.next(2);
        String password = "pass \"word\" é";
        try {
            JsonNode up = json("up", "--nodes", "2", "--port", Integer.toString(port), "--user", "ops", "-a", password);
            assertThat(up.path("ok").asBoolean()).as(Files.readString(errors)).isTrue();
            try (Connection stranger = Connection.open(Address.local(port), TIMEOUT_MS)) {
                assertThatThrownBy(() -> stranger.text("PING")).hasMessageStartingWith("NOAUTH");
                assertThat(stranger.text("AUTH", password)).isEqualTo("OK");
                assertThat(stranger.text("AUTH", "ops", password)).isEqualTo("OK");
                assertThat(stranger.call("CONFIG", "GET", "masterauth").items().getLast())
                        .isEqualTo(stranger.call("ECHO", password));
            }
            Path configuration = folder.resolve("data/" + port + "/granary.conf");
            assertThat(Files.getPosixFilePermissions(configuration)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        } finally {
            json("down", "--wipe");
        }
        try {
            assertThat(json("up", "--nodes", "1", "--port", Integer.toString(port)).path("ok").asBoolean()).isTrue();
            assertThat(json("up", "-a", password).path("problem").asText()).contains("without a password", "requirepass");
        } finally {
            json("down");
        }
    }

    @Test
    void aRuleThatLocksOutTheToolsIsNamedAndCanBeChanged() throws IOException {
        int port = NodePorts.next();
        try {
            json("up", "--nodes", "1", "--port", Integer.toString(port));
            json("call", "127.0.0.1:" + port, "ACL", "SETUSER", "default", "-@all", "+get", "+shutdown");
            assertThat(json("down").path("stopped").asInt()).isEqualTo(1);

            String problem = json("up").path("problem").asText();

            assertThat(problem).contains("the nodes run, but refuse this tool", "NOPERM", "user default on nopass", "-@all +get",
                    "up --rescue");
            // the tool may not ask whether the node has loaded its data, so it has not waited for that
            assertThat(Deadline.inSeconds(30).await(() -> servesKeys(port))).as("the node serves its clients").isTrue();
            assertThat(json("up", "--rescue").path("ok").asBoolean()).as(Files.readString(errors)).isTrue();
            json("down");
            assertThat(json("up").path("ok").asBoolean()).as("the user keeps its rights").isTrue();
        } finally {
            json("down");
        }
    }

    private static boolean servesKeys(int port) throws IOException {
        try (Connection client = Connection.open(Address.local(port), TIMEOUT_MS)) {
            return client.call("GET", "key") instanceof Frame.Null;
        } catch (ErrorReply refusal) {
            assertThat(refusal).hasMessageStartingWith("LOADING");
            return false;
        }
    }

    @Test
    @Tag("soak")
    void theLineOfTheFileIsNamedThatLocksOutTheTools() throws IOException {
        int port = NodePorts.next();
        try {
            json("up", "--nodes", "1", "--port", Integer.toString(port));
            json("down");
            Path configuration = folder.resolve("data/" + port + "/granary.conf");
            Files.writeString(configuration, "user default on >secret ~* +get +ping\n", StandardOpenOption.APPEND);
            long lines = Files.readAllLines(configuration).size();

            assertThat(json("up", "-a", "secret").path("problem").asText())
                    .contains(configuration + ", line " + lines + ": user default on >... ~* +get +ping", "change the line");
        } finally {
            json("down");
        }
    }

    @Test
    void aCopyOfARunningClusterHasItsData() throws IOException {
        int port = NodePorts.next();
        String copy = folder.resolve("copy-of-data").toString();
        try {
            json("up", "--nodes", "1", "--port", Integer.toString(port));
            json("call", "127.0.0.1:" + port, "SET", "key", "value");
            int other = NodePorts.next();
            JsonNode up = json("up", "--from", "127.0.0.1:" + port, "--data", copy, "--nodes", "1", "--port", Integer.toString(other));
            assertThat(up.path("copiedKeys").asInt()).as(up + Files.readString(errors)).isEqualTo(1);
            assertThat(tell(other, "GET", "key")).isEqualTo("value");
            assertThat(json("up", "--from", "127.0.0.1:" + port, "--data", copy).path("problem").asText())
                    .contains("has a cluster already");
        } finally {
            json("down", "--data", copy);
            json("down");
        }
    }

    /** The shell runs them as they are printed, in the same folder, here one without {@code bin}. */
    @Test
    void theSuggestedCommandsRun() throws IOException {
        String port = Integer.toString(NodePorts.next());
        Path data = folder.resolve("else where");
        String up = printed("up", "--nodes", "1", "--port", port, "--data", data.toString(), "--password", "secret");
        Matcher look = Pattern.compile("  look +(.*) --askpass").matcher(up);
        Matcher stop = Pattern.compile("  stop +(.*)").matcher(up);
        try {
            assertThat(look.find()).as(up + Files.readString(errors)).isTrue();
            assertThat(shell(look.group(1) + " --password secret")).contains("The cluster is ok");
        } finally {
            assertThat(stop.find() ? shell(stop.group(1)) : printed("down", "--data", data.toString())).contains("1 node stopped");
        }
    }

    private String shell(String command) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).redirectError(errors.toFile());
        shell.environment().putAll(ENVIRONMENT);
        return new String(shell.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void theToolIsCalledByItsNameIfTheShellFindsIt() {
        Map<String, String> path = Map.of("PATH", folder + ":" + bin);
        assertThat(Suggestion.name(bin + "/granary", path)).isEqualTo("granary");
        assertThat(Suggestion.name("bin/granary", path)).isEqualTo("bin/granary");
        assertThat(Suggestion.name(bin + "/granary", Map.of("PATH", "/nowhere"))).isEqualTo(bin + "/granary");
        assertThat(Suggestion.word("it's")).isEqualTo("'it'\\''s'");
    }

    @Test
    void anAotCacheThatDoesNotFitIsNoWordInTheDocument() throws IOException {
        Path other = folder.resolve("other");
        bin = TestDistribution.in(other, REPOSITORY);
        Files.copy(Path.of(System.getProperty("java.home"), "release"), other.resolve("lib/aot.release"));
        Files.writeString(other.resolve("lib/granary.aot"), "of another machine");
        assertThat(json("down").path("stopped").asInt(-1)).isZero();
        assertThat(errors).isEmptyFile();
    }
}
