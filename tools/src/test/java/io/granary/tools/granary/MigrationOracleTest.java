package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.following.OldServer;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves a dataset with each type and each kind of side state through each tool, while an application writes. The application then keeps
 * writing in the cluster, and must get the replies of a server that never moved. Otherwise the tool has to refuse before its first change.
 *
 * <p>With {@code -Dgranary.timeseries-module=FILE}, the old server and the reference are Redis 8 with this module.
 */
@Tag("system")
class MigrationOracleTest {

    private static final String MODULE = System.getProperty("granary.timeseries-module", "");
    private static final boolean GRANARY = MODULE.isEmpty();
    private static final long RETENTION_MS = 86_400_000;
    private static final String SAMPLES = "sample:";
    /** The application stops earlier if the tool does. */
    private static final int STEPS_MAX = 40;
    private static final String IF_PRESENT = "return redis.call('EXISTS', KEYS[1]) == 1 and redis.call(unpack(ARGV))";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private Path folder;
    private EmbeddedCluster cluster;
    private ClusterConnection<Integer> slots;
    private Connection reference;
    private Connection old;
    private int oldPort;
    private String any;
    private SideStateApplication application;
    private Map<String, String> samples;

    private <T extends AutoCloseable> T closedLater(T resource) {
        resources.push(resource);
        return resource;
    }

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        folder = temporary;
        cluster = closedLater(EmbeddedCluster.start(2, "--enable-debug-command", "yes"));
        slots = closedLater(ClusterConnection.to(cluster));
        any = cluster.node(0).address();
        reference = closedLater(Connection.to(startServer("reference")));
        oldPort = startServer("old");
        old = closedLater(Connection.to(oldPort));
        SampleValues.fill(old, SAMPLES);
        if (GRANARY) {
            SampleValues.fillTypesOfRedis8(old, SAMPLES);
            SampleValues.fillSketches(old, SAMPLES);
            createIndex(reference);
            createIndex(old);
        }
        samples = samples(List.of(old));
        application = new SideStateApplication(reference::ask, "shop", GRANARY);
        application.create(old::ask);
    }

    private int startServer(String name) throws IOException {
        if (GRANARY) {
            return closedLater(TestNode.start("--dir", Files.createDirectory(folder.resolve(name)).toString(), "--appendonly", "no",
                    "--repl-diskless-sync-delay", "0", "--ts-retention-policy", Long.toString(RETENTION_MS))).port();
        }
        TrialNode server = OldServer.REDIS_8.start(
                folder.resolve(name), "--loadmodule", MODULE, "RETENTION_POLICY", Long.toString(RETENTION_MS));
        resources.push(server::kill);
        return server.address().port();
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    private static void createIndex(Connection server) {
        SideStateApplication.index().forEach(request -> assertThat(server.cli(request.split(" ", -1))).isEqualTo("OK"));
    }

    private Frame inCluster(String... request) throws IOException {
        return slots.call(request[request[0].equals("BLESS") ? 2 : 1], request);
    }

    private List<Connection> nodes() throws IOException {
        List<Connection> nodes = new ArrayList<>();
        for (EmbeddedNode node : cluster.nodes()) {
            nodes.add(closedLater(Connection.to(node.port())));
        }
        return nodes;
    }

    /** An import measures the lifetime of a key on its way. */
    private static Map<String, String> samples(List<Connection> servers) {
        Map<String, String> digests = new TreeMap<>();
        for (Connection server : servers) {
            server.ask("KEYS", SAMPLES + "*").items().forEach(key -> digests.put(
                    key.text(), SampleValues.digest(server, key.text()).replaceAll("325036(7|8)\\d{7}", "expires")));
        }
        return digests;
    }

    /** Runs a tool while the data have a rule across slots, and the cluster has other settings. Then corrects both. */
    private String refusal(String... command) throws IOException {
        for (String request : List.of("TS.CREATE raw", "TS.CREATE sums", "TS.CREATERULE raw sums AGGREGATION sum 10", "SAVE")) {
            assertThat(old.cli(request.split(" ", -1))).isEqualTo("OK");
        }
        Frame keys = old.ask("DBSIZE");
        String refusal = Run.expecting(1, command).err();
        assertThat(refusal).contains("raw -> sums");
        assertThat(old.ask("DBSIZE")).isEqualTo(keys);
        for (Connection node : nodes()) {
            assertThat(node.ask("DBSIZE").text()).isEqualTo("0");
            assertThat(node.ask("FT._LIST").items()).isEmpty();
            node.configure("ts-retention-policy", Long.toString(RETENTION_MS));
        }
        old.ask("DEL", "raw", "sums");
        return refusal;
    }

    /** Runs a tool, while an application writes. */
    private static Run whileWriting(SideStateApplication writer, SideStateApplication.Server server, String... command) throws Exception {
        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            Future<Run> run = thread.submit(() -> Run.of(command));
            for (int i = 0; i < STEPS_MAX && !run.isDone(); i++) {
                writer.step(server);
            }
            return run.get();
        }
    }

    private void requireEqual() throws IOException {
        for (int i = 0; i < 10; i++) {
            application.step(this::inCluster);
        }
        application.finish(this::inCluster);
        assertThat(samples(nodes())).isEqualTo(samples).hasSizeGreaterThan(10);
    }

    /** The application writes each key where it is. */
    @Test
    void importEndsWithTheSameResults() throws Exception {
        String from = GRANARY ? closedLater(new RedisStackFront(oldPort, RETENTION_MS)).address() : "127.0.0.1:" + oldPort;
        String[] command = {"import", any, "--from", from, "--pipeline", "4"};
        assertThat(refusal(command)).contains("ts-retention-policy is '86400000'", "--leave-out rules,settings");

        Run run = whileWriting(application, request -> {
            Frame reply = old.ask(Stream.concat(Stream.of("EVAL", IF_PRESENT, "1", request[1]), Stream.of(request)).toArray(String[]::new));
            return reply instanceof Frame.Null ? inCluster(request) : reply;
        }, command);
        if (run.code() != 0) {
            assertThat(run.err()).contains("clients of the server change it all the time");
            Run.expecting(0, command);
        }

        assertThat(old.ask("KEYS", "*").items()).isEmpty();
        requireEqual();
    }

    /** DUMP lacks the open bucket, and its expired samples cannot be counted again. */
    @Test
    void importRefusesAnAverageThatItCannotContinue() throws IOException {
        String from = GRANARY ? closedLater(new RedisStackFront(oldPort, RETENTION_MS)).address() : "127.0.0.1:" + oldPort;
        for (String request : List.of("TS.CREATE {m}raw RETENTION 10", "TS.CREATE {m}avg",
                "TS.CREATERULE {m}raw {m}avg AGGREGATION avg 1000", "TS.ADD {m}raw 1 100", "TS.ADD {m}raw 500 2")) {
            assertThat(old.ask(request.split(" ", -1)).isError()).isFalse();
        }
        Frame keys = old.ask("DBSIZE");

        assertThat(Run.expecting(1, "import", any, "--from", from, "--leave-out", "settings").err())
                .contains("open bucket of the rule {m}raw -> {m}avg", "--leave-out rules");
        assertThat(old.ask("DBSIZE")).isEqualTo(keys);

        assertThat(Run.expecting(0, "import", any, "--from", from, "--leave-out", "settings,rules", "--copy").err()).contains("left out: ");
        assertThat(Run.expecting(0, "import", any, "--from", from, "--leave-out", "settings,rules", "--copy").out()).contains("copied");
        nodes().forEach(node -> node.configure("ts-retention-policy", Long.toString(RETENTION_MS)));
        requireEqual();
    }

    /** A file is of one moment, so another application writes meanwhile. */
    @Test
    void restoreEndsWithTheSameResults() throws Exception {
        String file = old.ask("CONFIG", "GET", "dir").items().getLast().text() + "/dump.rdb";
        String refusal = refusal("restore", any, file);
        if (GRANARY) {
            assertThat(refusal).contains("lacks these search indexes", "books", "--leave-out rules,indexes");
            createIndex(nodes().getFirst());
        }
        assertThat(old.cli("SAVE")).isEqualTo("OK");
        SideStateApplication other = new SideStateApplication(reference::ask, "other", GRANARY);
        other.create(this::inCluster);

        Run run = whileWriting(other, this::inCluster, "restore", any, file, "--replace");

        assertThat(run.code()).as(run.err()).isZero();
        requireEqual();
        other.finish(this::inCluster);
    }

    @Test
    void followEndsWithTheSameResults() throws Exception {
        String[] command = {"follow", "127.0.0.1:" + oldPort, any};
        assertThat(refusal(command)).contains("ts-retention-policy is '86400000'", "--leave-out rules,settings");

        Run run = whileWriting(application, old::ask, command);
        assertThat(run.code()).as(run.err()).isZero();
        application.step(old::ask);
        Run.expecting(0, "take-over", any, "--yes");

        requireEqual();
    }
}
