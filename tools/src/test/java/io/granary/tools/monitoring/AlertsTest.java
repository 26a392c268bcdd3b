package io.granary.tools.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.Scrape;
import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.node.process.MemoryMeter.Pauses;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.system.Clock;
import io.granary.node.tls.TestCertificates;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each alert fires for its cause, and none during planned work. The rules keep their durations, and the nodes keep their default timeouts,
 * because the minutes pass in the simulator. A play cannot start a process. So each story leaves its metrics and the expected alerts in
 * {@code target/alerts}, and promtool checks all of them at the end.
 */
@Tag("system")
class AlertsTest {

    private static final Path STORIES = Path.of("target", "alerts");
    private static final String CONTROL_GROUP = "granary.control-group";
    /** Enough for a node timeout and the longest {@code for} of the rules. */
    private static final int LONG_SECONDS = 375;

    @TempDir
    private Path folder;

    private final List<SimulatedServer> servers = new ArrayList<>();
    private final List<Integer> targets = new CopyOnWriteArrayList<>();

    private interface Story {
        void play() throws IOException, InterruptedException;
    }

    @BeforeAll
    static void deleteEarlierStories() throws IOException {
        for (Path story : stories()) {
            Files.delete(story);
        }
    }

    @AfterAll
    static void promtoolFindsTheExpectedAlerts() throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(Programs.find("promtool").toString(), "test", "rules"));
        stories().forEach(story -> command.add(story.toString()));
        Process promtool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String printed = new String(promtool.getInputStream().readAllBytes(), UTF_8);
        assertThat(promtool.waitFor()).as("%s", printed).isZero();
    }

    private static List<Path> stories() throws IOException {
        try (Stream<Path> files = Files.list(Files.createDirectories(STORIES))) {
            return files.sorted().toList();
        }
    }

    @AfterEach
    void killNodes() {
        servers.forEach(server -> server.kill(false));
    }

    @Simulated
    void plannedWorkRaisesNoAlert() throws Exception {
        plannedWork("planned-work");
    }

    @Simulated
    @Tag("soak")
    void plannedWorkRaisesNoAlertWithoutThePromise() throws Exception {
        plannedWork("planned-work-without-promise", "--cluster-promise", "off");
    }

    private void plannedWork(String name, String... directives) throws Exception {
        SimulatedServer primary = shard(directives);
        SimulatedServer replica = servers.getLast();
        for (int i = 0; i < 20; i++) {
            assertThat(ask(primary, "SET", "key" + i, "value")).isEqualTo("OK");
        }
        expect(name, () -> {
            for (int i = 0; i < 5; i++) {
                pass(Recording.INTERVAL_SECONDS);
                Run.expecting(0, "backup", primary.address(), folder.resolve("backup" + i).toString());
            }
            // the steps of granary upgrade
            for (SimulatedServer next : List.of(replica, primary)) {
                restart(next, 30);
                awaitSync(next);
                Run.expecting(0, "failover", next.address(), next.address());
            }
            SimulatedServer added = node(directives);
            pass(60);
            Run.expecting(0, "add-node", added.address(), primary.address());
            addReplica(added, directives);
            Run.expecting(0, "rebalance", primary.address(), "--use-empty-primaries");
            assertThat(ask(added, "DBSIZE")).isNotEqualTo("0");
            pass(LONG_SECONDS);
        });
    }

    @Simulated
    void aSilentReplica() throws Exception {
        shard();
        expect("silent-replica", () -> {
            servers.getLast().host().pause();
            pass(60 + LONG_SECONDS);
        }, "ReplicaLags", "NodeDown", "NodeAtRisk", "PrimaryWithoutReplica", "PromiseLost");
    }

    @Simulated
    void aReplicaThatLosesItsDataAgainAndAgain() throws Exception {
        shard("--appendonly", "no");
        SimulatedServer replica = servers.getLast();
        expect("full-syncs", () -> {
            for (int i = 0; i < 4; i++) {
                replica.kill(false);
                Files.deleteIfExists(replica.folder().resolve("dump.rdb"));
                replica.start();
                awaitSync(replica);
                pass(Recording.INTERVAL_SECONDS);
            }
        }, "RepeatedFullSyncs");
    }

    @Simulated
    void slotsWithoutAnOwner() throws Exception {
        SimulatedServer primary = primary();
        expect("unowned-slot", () -> {
            ask(primary, "CLUSTER", "DELSLOTS", "1");
            pass(60);
        }, "SlotsNotServed");
    }

    @Simulated
    void onlyNodesWithoutACluster() throws Exception {
        node();
        expect("no-cluster", () -> pass(60), "SlotsNotServed");
    }

    @Simulated
    void aFullNode() throws Exception {
        SimulatedServer primary = primary("--maxmemory", "20mb");
        expect("full-node", () -> {
            for (int i = 0; i < 40 + LONG_SECONDS / 10; i++) {
                ask(primary, "SETRANGE", "key" + i, "1000000", "x");
                pass(i < 40 ? 0 : 10);
            }
        }, "MemoryNearlyFull", "WritesRefused", "RequestsRefused");
    }

    /** A simulated process has 200 MB. */
    @Simulated
    void aSmallContainer() throws Exception {
        Files.writeString(folder.resolve("memory.max"), Long.toString(220L << 20));
        System.setProperty(CONTROL_GROUP, folder.toString());
        try {
            primary();
            expect("small-container", () -> pass(90), "ProcessMemoryHigh");
        } finally {
            System.clearProperty(CONTROL_GROUP);
        }
    }

    @Simulated
    void tooManyClients() throws Exception {
        SimulatedServer primary = primary();
        expect("many-clients", () -> {
            try (Connection only = Connection.to(primary.port())) {
                only.ask("CONFIG", "SET", "maxclients", "1");
                try (Socket refused = new Socket(InetAddress.getLoopbackAddress(), primary.port())) {
                    assertThat(refused.getInputStream().read()).isEqualTo('-');
                }
            }
            pass(30);
        }, "ClientsRefused");
    }

    @Simulated
    void aClusterWithoutReplicasRaisesNoAlert() throws Exception {
        primary();
        expect("no-replicas", () -> pass(LONG_SECONDS));
    }

    @Simulated
    void aMaxmemoryThatTheMachineLacks() throws Exception {
        primary("--maxmemory", "100000gb");
        expect("notice", () -> pass(LONG_SECONDS), "NodeNotice");
    }

    @Simulated
    void aStandbyThatIsCutOff() throws Exception {
        SimulatedServer active = primary();
        SimulatedServer standby = primary();
        Run.expecting(0, "follow", active.address(), standby.address(), "--standby");
        expect("idle-standby", () -> pass(180));
        expect("cut-standby", () -> {
            active.host().cutTowards(standby.host());
            standby.host().cutTowards(active.host());
            pass(180);
        }, "StandbyBehind");
    }

    /** The node forgets the time of the backup before that is two days old. */
    @Simulated
    void anOldBackupAndARestart() throws Exception {
        SimulatedServer primary = primary();
        Run.expecting(0, "backup", primary.address(), folder.resolve("backup").toString());
        long madeSeconds = InfoText.parse(ask(primary, "INFO", "persistence")).number("last_backup_time");
        ask(primary, "CONFIG", "SET", "last-backup", Long.toString(madeSeconds - TimeUnit.DAYS.toSeconds(2) + 60));
        expect("old-backup", () -> {
            restart(primary, 1);
            pass(90);
        }, "BackupTooOld");
    }

    @Simulated
    void targetsThatVanish() throws Exception {
        shard();
        expect("one-target-vanishes", () -> {
            targets.removeLast();
            pass(LONG_SECONDS);
        }, "NodesVanished");
        expect("all-targets-vanish", () -> {
            targets.clear();
            pass(180);
        }, "NoNodes");
    }

    /** A simulated node has no JVM of its own, so this is a real node whose JVM reports such pauses. */
    @Test
    void aLongGcPause() throws IOException {
        expectAfterPause(400);
        expectAfterPause(600, "LongGcPause");
    }

    private record PausedProcess(List<Pauses> pauses) implements MemoryMeter {

        @Override
        public long limitBytes() {
            return Long.MAX_VALUE;
        }

        @Override
        public long usedBytes(long limitBytes) {
            return 0;
        }

        @Override
        public void release(long worthwhileBytes) {
            // it has no limit
        }
    }

    private static void expectAfterPause(long ms, String... alerts) throws IOException {
        MemoryMeter process = new PausedProcess(List.of(new Pauses(1000, 2000), new Pauses(1, ms)));
        try (TestNode node = TestNode.startMeasured(process); Connection client = node.connect()) {
            await().until(() -> client.cli("INFO", "jvm").contains("jvm_gc_recent_max_pause_ms:" + ms));
            Recording recording = new Recording();
            recording.scrape(List.of(Scrape.open(client)));
            Files.writeString(STORIES.resolve("gc-pause-" + ms + ".yml"), recording.expecting(alerts));
        }
    }

    /** The simulator has no TLS, so this is a real node with a wrong clock. */
    @Test
    void aCertificateThatEnds() throws IOException, CertificateException {
        TestCertificates certificates = TestCertificates.in(folder);
        long endMs;
        try (InputStream file = Files.newInputStream(certificates.file("node.crt"))) {
            endMs = ((X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file)).getNotAfter()
                    .toInstant().toEpochMilli();
        }
        expectAt("certificate-ends-soon", certificates, endMs - TimeUnit.DAYS.toMillis(2), "CertificateExpires");
        expectAt("certificate-has-ended", certificates, endMs + TimeUnit.MINUTES.toMillis(1), "CertificateExpired");
    }

    private static void expectAt(String name, TestCertificates certificates, long unixMs, String alert) throws IOException {
        AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
        Clock clock = new Clock() {
            @Override
            public long unixMs() {
                return nowMs.get();
            }

            @Override
            public long nanos() {
                return System.nanoTime();
            }
        };
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-port", Integer.toString(NodePorts.next())));
        try (TestNode node = TestNode.startAt(clock, directives.toArray(String[]::new)); Connection client = node.connect()) {
            nowMs.set(unixMs);
            await().until(() -> client.cli("PROBLEMS").contains("certificate-expires"));
            Recording recording = new Recording();
            recording.scrape(List.of(Scrape.open(client)));
            Files.writeString(STORIES.resolve(name + ".yml"), recording.expecting(alert));
        }
    }

    /** Records the metrics during a story, in which exactly these alerts have to fire. */
    private void expect(String name, Story story, String... alerts) throws Exception {
        Recording recording = new Recording();
        try (ScheduledExecutorService prometheus = Executors.newSingleThreadScheduledExecutor()) {
            Future<?> scrapes =
                    prometheus.scheduleAtFixedRate(() -> recording.scrape(targets), 0, Recording.INTERVAL_SECONDS, TimeUnit.SECONDS);
            pass(Recording.INTERVAL_SECONDS + 1);
            story.play();
            if (scrapes.isDone()) {
                scrapes.get();
            }
        }
        Files.writeString(STORIES.resolve(name + "-" + Simulation.seed() + ".yml"), recording.expecting(alerts));
    }

    private SimulatedServer node(String... directives) throws IOException {
        int metricsPort = NodePorts.next();
        SimulatedServer server = new SimulatedServer(folder, Stream.concat(
                Stream.of("--cluster-enabled", "yes", "--metrics-port", Integer.toString(metricsPort)), Stream.of(directives)).toList());
        server.start();
        servers.add(server);
        targets.add(metricsPort);
        return server;
    }

    private SimulatedServer primary(String... directives) throws IOException {
        SimulatedServer primary = node(directives);
        ask(primary, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        awaitReply(primary, "cluster_state:ok", "CLUSTER", "INFO");
        return primary;
    }

    /** Starts a primary with a replica, and returns the primary. */
    private SimulatedServer shard(String... directives) throws IOException {
        SimulatedServer primary = primary(directives);
        addReplica(primary, directives);
        return primary;
    }

    private void addReplica(SimulatedServer primary, String... directives) throws IOException {
        SimulatedServer replica = node(directives);
        ask(replica, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary.port()));
        awaitReply(replica, "OK", "CLUSTER", "REPLICATE", ask(primary, "CLUSTER", "MYID"));
        awaitSync(replica);
    }

    private static void restart(SimulatedServer server, int downSeconds) throws InterruptedException {
        server.terminate();
        await().atMost(Duration.ofMinutes(1)).until(() -> !server.isRunning());
        pass(downSeconds);
        server.start();
    }

    private static void awaitSync(SimulatedServer replica) {
        awaitReply(replica, "master_link_status:up", "INFO", "replication");
    }

    private static void awaitReply(SimulatedServer server, String part, String... request) {
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofSeconds(1)).until(() -> ask(server, request).contains(part));
    }

    private static String ask(SimulatedServer server, String... request) throws IOException {
        try (Connection connection = Connection.to(server.port())) {
            return connection.ask(request).text();
        }
    }

    private static void pass(int seconds) throws InterruptedException {
        TimeUnit.SECONDS.sleep(seconds);
    }
}
