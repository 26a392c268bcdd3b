package io.granary.tools.docs;

import static io.granary.tools.trial.Polls.awaitCalmly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.docs.Regions.Region;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays {@code disaster-recovery.md} with real nodes, TLS and passwords, over the line of {@link Regions}. Europe has two primaries,
 * America has one. The reader of the page works in America, and in Europe after its return.
 */
@Tag("system")
@EnabledOnOs(OS.LINUX)
final class SecondRegionTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    /** The ports of the page, which are free in a new namespace. */
    private static final int FIRST_PORT = 7000;
    private static final List<Integer> EUROPE = List.of(7001, 7002);
    private static final String CONFIGURATION = """
            requirepass correct-horse
            masterauth correct-horse
            port 0
            tls-cert-file ../node.crt
            tls-key-file ../node.key
            tls-ca-cert-file ../node.crt
            tls-auth-clients no
            tls-replication yes
            tls-cluster yes
            cluster-enabled yes
            cluster-shared users functions settings
            appendonly yes
            daemonize yes
            pidfile pid
            logfile granary.log
            """;

    @TempDir
    private Path folder;

    private final Regions regions = new Regions();
    private Region reader = Region.US;
    private Shell shell;

    @BeforeEach
    void openShell() throws IOException {
        List.of("bash", "setsid", "openssl", "redis-cli").forEach(Programs::find);
        shell = new Shell(folder, TestDistribution.builtOrIn(folder.resolve("distribution"), REPOSITORY), FIRST_PORT);
    }

    @AfterEach
    void close() throws IOException {
        try (regions) {
            shell.close();
        }
    }

    @Test
    void thePageIsTrue() throws IOException, InterruptedException {
        regions.create();
        startBothSites();
        for (Story.Step step : Story.of(List.of(REPOSITORY.resolve("docs/operating/disaster-recovery.md"))).getFirst().steps()) {
            shell.enter(regions.entrance(reader));
            switch (step) {
                case Story.WriteFile file -> shell.write(file.path(), file.content());
                case Story.Run run -> PrintedOutput.require(shell, run);
                case Story.Event(String name) -> cause(name);
            }
        }
    }

    private void startBothSites() throws IOException, InterruptedException {
        shell.write("node.conf", CONFIGURATION);
        run(Region.US, "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=node -keyout node.key "
                + "-out node.crt"
                + " -addext subjectAltName=IP:" + Region.EU.address + ",IP:" + Region.US.address + " && cp node.crt ca.crt");
        run(Region.US, "export REDISCLI_AUTH=correct-horse");
        start(Region.EU, EUROPE);
        start(Region.US, List.of(7001));
        run(Region.EU, cli(Region.EU, 7001, "CLUSTER ADDSLOTSRANGE 0 8191"));
        run(Region.EU, cli(Region.EU, 7002, "CLUSTER ADDSLOTSRANGE 8192 16383"));
        run(Region.EU, cli(Region.EU, 7001, "CLUSTER MEET " + Region.EU.address + " 7002"));
        run(Region.US, cli(Region.US, 7001, "CLUSTER ADDSLOTSRANGE 0 16383"));
        awaitCluster(Region.EU, EUROPE);
        awaitCluster(Region.US, List.of(7001));
    }

    private void start(Region region, List<Integer> ports) throws IOException, InterruptedException {
        for (int port : ports) {
            run(region,
                    "mkdir -p %1$s-%2$d && granary-server node.conf --dir %1$s-%2$d --tls-port %2$d --bind %3$s --cluster-announce-ip %3$s"
                    .formatted(region, port, region.address));
        }
    }

    private void awaitCluster(Region region, List<Integer> ports) {
        ports.forEach(port -> awaitReply(region, port, "CLUSTER INFO", reply -> reply.contains("cluster_state:ok")));
    }

    private void awaitReply(Region region, int port, String request, Predicate<String> wanted) {
        awaitCalmly().pollInSameThread().untilAsserted(() -> assertThat(run(region, cli(region, port, request))).matches(wanted));
    }

    private void cause(String event) throws IOException, InterruptedException {
        switch (event) {
            case "the-line-is-cut-during-a-write" -> {
                regions.cut();
                assertThat(run(Region.EU, cli(Region.EU, 7001, "SET order:1 packed"))).isEqualTo("OK");
                awaitReply(Region.US, 7001, "CLUSTER FOLLOW STATUS", reply -> !reply.contains("otherState"));
                regions.repair();
                awaitReply(Region.US, 7001, "GET order:1", "packed"::equals);
                awaitReply(Region.US, 7001, "CLUSTER FOLLOW STATUS", reply -> reply.contains("otherState"));
            }
            case "a-client-counts-in-europe" -> count(Region.EU);
            case "its-count-is-in-america" -> requireCountIn(Region.US);
            case "a-client-counts-in-america" -> count(Region.US);
            case "its-count-is-in-europe" -> requireCountIn(Region.EU);
            case "only-the-first-copy-was-made" -> {
                for (int port : EUROPE) {
                    assertThat(run(Region.EU, cli(Region.EU, port, "INFO stats"))).contains("sync_full:1\r");
                }
                assertThat(run(Region.US, cli(Region.US, 7001, "INFO stats"))).contains("sync_full:0\r");
            }
            case "europe-fails-with-an-unsent-write" -> {
                long nowMs = System.currentTimeMillis();
                awaitReply(Region.US, 7001, "INFO following",
                        reply -> InfoText.parse(reply).number("following_complete_up_to_ms") >= nowMs);
                regions.cut();
                assertThat(run(Region.EU, cli(Region.EU, 7001, "SET order:2 unsent"))).isEqualTo("OK");
                for (int port : EUROPE) {
                    kill(Region.EU + "-" + port + "/pid");
                }
            }
            case "europe-returns" -> {
                start(Region.EU, EUROPE);
                awaitCluster(Region.EU, EUROPE);
                assertThat(run(Region.EU, cli(Region.EU, 7001, "SET order:3 refused"))).startsWith("CLUSTERDOWN This site");
                regions.repair();
                EUROPE.forEach(port -> awaitReply(Region.EU, port, "INFO following", reply -> reply.contains("site_state:closed")));
                reader = Region.EU;
            }
            default -> throw new AssertionError("this test cannot cause " + event);
        }
    }

    /** Starts a client that increments a new counter all the time. */
    private void count(Region region) throws IOException, InterruptedException {
        run(region, "rm -f counts && " + cli(region, 7001, "DEL counter"));
        run(region, cli(region, 7001, "-r 100000 -i 0.01 INCR counter") + " > counts 2>&1 & echo $! > client");
        await().ignoreExceptions().until(() -> !counts().isEmpty());
    }

    /** The client has lost its connection, or was refused just before. Each increment that it was told of is at the other site, once. */
    private void requireCountIn(Region region) throws IOException, InterruptedException {
        await().untilAsserted(() -> assertThat(folder.resolve("counts")).content().containsAnyOf("Error", "READONLY"));
        kill("client");
        List<Long> counts = counts();
        assertThat(counts).isEqualTo(LongStream.rangeClosed(1, counts.size()).boxed().toList());
        assertThat(run(region, cli(region, 7001, "GET counter"))).isEqualTo(Integer.toString(counts.size()));
    }

    private List<Long> counts() throws IOException {
        return Files.readAllLines(folder.resolve("counts")).stream().filter(line -> line.matches("\\d+")).map(Long::valueOf).toList();
    }

    private void kill(String fileWithId) throws IOException {
        ProcessHandle.of(Long.parseLong(Files.readString(folder.resolve(fileWithId)).strip())).ifPresent(process -> {
            process.destroyForcibly();
            process.onExit().join();
        });
    }

    private static String cli(Region region, int port, String request) {
        return "redis-cli -c -h %s -p %d --tls --cacert ca.crt %s".formatted(region.address, port, request);
    }

    private String run(Region region, String command) throws IOException, InterruptedException {
        shell.enter(regions.entrance(region));
        Shell.Result result = shell.run(command);
        assertThat(result.status()).as("%s%n%s", command, result.printed()).isZero();
        return result.printed().strip();
    }
}
