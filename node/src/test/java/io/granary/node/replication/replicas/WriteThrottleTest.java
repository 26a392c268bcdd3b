package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.OneRequest;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Cable;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** For which replicas a primary slows its writers down. */
class WriteThrottleTest {

    private static final int MB = 1 << 20;

    /** A primary with a replica that applies a fixed number of bytes in each second. */
    private static final class Shard implements AutoCloseable {

        private static final int STEPS_IN_A_SECOND = 50;

        final LiveServer primary;
        final Connection client;
        private final TestReplica replica;
        private final AtomicLong applied = new AtomicLong();

        Shard(int bytesInASecond, boolean backup, String... directives) {
            this(Primaries.start(LiveServer.Kind.GRANARY, directives), bytesInASecond, "backup", backup ? "1" : "0");
        }

        /** The replica introduces itself with one further option of REPLCONF. */
        Shard(LiveServer primary, int bytesInASecond, String option, String value) {
            this.primary = primary;
            client = primary.connect();
            replica = TestReplica.to(primary.port()).introduced();
            replica.ask("REPLCONF", option, value);
            applied.set(Long.parseLong(replica.ask("PSYNC", "?", "-1").split(" ")[2]));
            replica.snapshot();
            Thread.ofVirtual().start(() -> apply(bytesInASecond / STEPS_IN_A_SECOND));
        }

        private void apply(int stepBytes) {
            try {
                while (true) {
                    replica.say("REPLCONF", "ACK", applied.toString());
                    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1) / STEPS_IN_A_SECOND);
                    applied.addAndGet(replica.read(stepBytes).length());
                }
            } catch (UncheckedIOException _) {
                // the test has ended
            }
        }

        void write(int seconds) {
            write(client, seconds);
        }

        /** Writes up to 16 MB in a second. */
        static void write(Connection client, int seconds) {
            String value = "x".repeat(MB / 8);
            for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds); System.nanoTime() - end < 0; ) {
                long next = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(8);
                assertThat(client.ask("SET", "key", value).text()).isEqualTo("OK");
                LockSupport.parkNanos(next - System.nanoTime());
            }
        }

        long behind() {
            return Long.parseLong(info(client, "master_repl_offset")) - applied.get();
        }

        void assertOutrun() {
            write(1);
            assertThat(behind()).isGreaterThan(4 * MB);
            assertThat(info(client, "repl_throttled_ms")).isEqualTo("0");
        }

        @Override
        public void close() {
            replica.close();
            client.close();
            primary.close();
        }
    }

    @Simulated
    @Tag("system")
    void anAdvancingReplicaIsNotOutrun() {
        try (Shard shard = new Shard(6 * MB, false)) {
            shard.write(6);
            assertThat(shard.behind()).isLessThan(4 * MB);
            assertThat(shard.applied.get()).isGreaterThan(24 * MB);
            assertThat(Long.parseLong(info(shard.client, "repl_throttled_ms"))).isBetween(1000L, 6000L);
            assertThat(Reported.by(shard.primary.port())).extracting(Reported::code).contains("writes-throttled");
            await().until(() -> Reported.by(shard.primary.port()).isEmpty());
        }
    }

    @Simulated
    void aVerySlowReplicaSlowsWritersOnlyToTheFloor() {
        try (Shard shard = new Shard(MB / 16, false)) {
            shard.write(3);
            assertThat(shard.behind()).isBetween(11L * MB, 18L * MB);
        }
    }

    @Simulated
    void aClientThatWaitsForTheThrottleOnlyGivesWay() {
        try (Shard shard = new Shard(MB / 16, false); Connection other = shard.primary.connect()) {
            shard.write(1);
            other.ask("CLIENT", "SETNAME", "other");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            other.ask("SET", "key", "x".repeat(MB));
            assertThat(other.request("INCR", "last").isSilent(20)).isTrue();
            assertThat(shard.client.ask("CLIENT", "LIST").text()).containsPattern("name=other .* flags=N ");
            other.reset();
            await().until(() -> shard.client.ask("EXISTS", "last").text().equals("1"));
        }
    }

    @Simulated
    void aReplicaThatDoesNotAdvanceSlowsNoClient() {
        try (Shard shard = new Shard(0, false)) {
            shard.assertOutrun();
        }
    }

    @Simulated
    void aBackupSlowsNoClient() {
        try (Shard shard = new Shard(2 * MB, true)) {
            shard.assertOutrun();
        }
    }

    @Simulated
    void aMemberThatIsNotMeantToTakeOverSlowsNoClient() {
        try (LiveServer member = Primaries.start(LiveServer.Kind.GRANARY, "--cluster-enabled", "yes", "--replica-priority", "0");
                Shard shard = new Shard(Primaries.start(LiveServer.Kind.GRANARY, "--cluster-enabled", "yes"), 2 * MB, "capa",
                        "node:" + OneRequest.cli(member.port(), "CLUSTER", "MYID").replace("\"", "") + ":" + "a".repeat(40))) {
            shard.client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            shard.client.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(member.port()));
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(5));
            shard.assertOutrun();
        }
    }

    @Simulated
    void outsideAClusterAReplicaWithPriorityZeroSlowsNoClient(@TempDir Path folders) throws IOException {
        List<String> directives = List.of("--save", "", "--repl-diskless-sync-delay", "0");
        try (SimulatedServer primary = new SimulatedServer(folders, directives);
                SimulatedServer replica = new SimulatedServer(folders, directives)) {
            primary.start();
            replica.startWith("--replica-priority", "0", "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
            Cable line = new Cable();
            line.bytesPerSecond(2 * MB);
            primary.host().route(replica.host(), line);
            try (Connection client = primary.connect()) {
                assertThat(client.ask("WAIT", "1", "5000").text()).isEqualTo("1");
                Shard.write(client, 1);
                assertThat(info(client, "repl_throttled_ms")).isEqualTo("0");

                OneRequest.cli(replica.port(), "CONFIG", "SET", "replica-priority", "1");
                Shard.write(client, 2);
                assertThat(info(client, "repl_throttled_ms")).isNotEqualTo("0");
            }
        }
    }

    @Simulated
    void theDirectiveTurnsTheThrottleOff() {
        try (Shard shard = new Shard(2 * MB, false, "--repl-throttle-lag", "0")) {
            shard.assertOutrun();
        }
    }
}
