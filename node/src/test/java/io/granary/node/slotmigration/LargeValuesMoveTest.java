package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.CliText;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;

/** Moves values that are larger than the limit of what may wait for a replica or for the target of a move. */
@Tag("system")
class LargeValuesMoveTest {

    private static final int VALUE_BYTES = 3 << 20;
    private static final int LIMIT_BYTES = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Two shards. The source owns slot 0, and the target has a replica and an append-only file. */
    private static final class Move implements AutoCloseable {

        final EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, "--enable-debug-command", "yes",
                "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16kb", "--auto-aof-rewrite-percentage", "0",
                "--appendonly", "yes", "--cluster-shared", "");
        final EmbeddedNode replicaNode = cluster.node(3);
        final Connection source = Connection.to(cluster.node(0).port());
        final Connection replica = Connection.to(replicaNode.port());
        Connection target = Connection.to(cluster.node(1).port());

        Move() throws IOException {
            await().atMost(TIMEOUT).until(replicaNode::isInSync);
            cluster.node(2).stop();
            replica.ask("READONLY");
            source.configure("appendonly", "no");
            List.of(source, target).forEach(node -> node.configure("client-output-buffer-limit", "replica " + LIMIT_BYTES + " 0 0"));
        }

        void restartTarget() throws IOException {
            target.close();
            cluster.node(1).stop();
            cluster.node(1).start();
            target = Connection.to(cluster.node(1).port());
            await().atMost(TIMEOUT).until(() -> target.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
        }

        void awaitRewrite() {
            await().atMost(TIMEOUT).until(() -> info(target, "aof_rewrite_in_progress") + info(target, "aof_rewrite_scheduled") == 0);
        }

        void begin(EmbeddedNode to) {
            assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", to.id().hex()).text()).isEqualTo("OK");
        }

        String state() {
            return CliText.of(source.ask("CLUSTER", "GETSLOTMIGRATIONS"));
        }

        String awaitEnd() {
            return await().atMost(TIMEOUT).until(this::state, state -> state.contains("success") || state.contains("failed"));
        }

        /** Lets the replica hang for two seconds. Returns when the target has received a part of the data. */
        CompletableFuture<Void> beginWithHangingReplica() {
            long before = info(target, "master_repl_offset");
            CompletableFuture<Void> hanging = CompletableFuture.runAsync(() -> replica.ask("DEBUG", "SLEEP", "2"));
            begin(cluster.node(1));
            await().atMost(TIMEOUT).until(() -> info(target, "master_repl_offset") > before + LIMIT_BYTES / 8);
            return hanging;
        }

        void assertAllCopiesHave(Map<String, String> expected) {
            assertThat(SampleValues.digests(target)).as("the target").isEqualTo(expected);
            await().atMost(TIMEOUT).until(() -> target.ask("DBSIZE").equals(replica.ask("DBSIZE")));
            assertThat(SampleValues.digests(replica)).as("the replica").isEqualTo(expected);
            assertThat(target.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            assertThat(SampleValues.digests(target)).as("the append-only file").isEqualTo(expected);
        }

        @Override
        public void close() {
            List.of(source, target, replica).forEach(Connection::close);
            cluster.close();
        }
    }

    private static long info(Connection node, String field) {
        return node.ask("INFO", "everything").text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    private static String key(LargeValue value) {
        return "{06S}" + value;
    }

    /** The replica hangs at first, so clients change all values while the source reads the first one. */
    @Simulated
    void eachTypeMovesWhileItChangesAndTheTargetKeepsItsReplica() throws IOException {
        Set<LargeValue> values = EnumSet.allOf(LargeValue.class);
        try (Move move = new Move()) {
            values.forEach(value -> value.create(move.source, key(value), LIMIT_BYTES * 5 / 4));
            move.source.ask("BLESS", "SET", key(LargeValue.STRING), "NO-EVICT");
            move.source.ask("BLESS", "SET", key(LargeValue.JSON), "NO-EVICT");
            CompletableFuture<Void> hanging = move.beginWithHangingReplica();
            for (int number = 1; number <= 5; number++) {
                for (LargeValue value : values) {
                    assertThat(value.change(move.source, key(value), number).isError()).as("%s", value).isFalse();
                }
                LockSupport.parkNanos(WRITE_NANOS);
            }
            Map<String, String> expected = SampleValues.digests(move.source);
            assertThat(move.state()).contains("snapshotting");
            assertThat(info(move.target, "mem_total_replication_buffers")).isLessThan(LIMIT_BYTES);
            hanging.join();

            assertThat(move.awaitEnd()).contains("success");
            assertThat(info(move.target, "sync_full")).isOne();
            assertThat(info(move.target, "client_output_buffer_limit_disconnections")).isZero();
            move.assertAllCopiesHave(expected);
        }
    }

    @Simulated
    void snapshotsInTheMiddleOfAStringContainItsBeginning() throws IOException {
        takeSnapshotsInTheMiddleOf(LargeValue.STRING);
    }

    @Simulated
    void snapshotsInTheMiddleOfADocumentContainItsBeginning() throws IOException {
        takeSnapshotsInTheMiddleOf(LargeValue.JSON);
    }

    /** A full sync and a rewrite of the append-only file. */
    private static void takeSnapshotsInTheMiddleOf(LargeValue value) throws IOException {
        try (Move move = new Move()) {
            value.create(move.source, key(value), VALUE_BYTES);
            Map<String, String> expected = SampleValues.digests(move.source);
            CompletableFuture<Void> hanging = move.beginWithHangingReplica();
            move.target.ask("BGREWRITEAOF");
            move.awaitRewrite();
            move.target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            move.target.ask("DEBUG", "CHANGE-REPL-ID");
            move.target.ask("CLIENT", "KILL", "TYPE", "REPLICA");
            hanging.join();
            await().atMost(TIMEOUT).until(() -> info(move.target, "sync_full") == 2 && move.replicaNode.isInSync());
            assertThat(move.state()).doesNotContain("success");
            move.target.ask("CLIENT", "UNPAUSE");

            assertThat(move.awaitEnd()).contains("success");
            move.assertAllCopiesHave(expected);
        }
    }

    /** The target has the beginning of the value with the old expiry, and hears of PERSIST only after the last part. */
    @Simulated
    void aValueDoesNotExpireAtTheTargetWhileItArrives() throws IOException {
        try (Move move = new Move()) {
            String key = key(LargeValue.STRING);
            LargeValue.STRING.create(move.source, key, VALUE_BYTES);
            move.source.ask("PEXPIRE", key, "1000");
            CompletableFuture<Void> hanging = move.beginWithHangingReplica();
            assertThat(move.source.ask("PERSIST", key).text()).isEqualTo("1");
            Map<String, String> expected = SampleValues.digests(move.source);
            hanging.join();
            assertThat(move.awaitEnd()).contains("success");
            move.assertAllCopiesHave(expected);
        }
    }

    @Simulated
    void aFailoverInTheMiddleOfAStringLeavesNoPartOfIt() throws IOException {
        failOverInTheMiddleOf(LargeValue.STRING);
    }

    @Simulated
    void aFailoverInTheMiddleOfASketchLeavesNoPartOfIt() throws IOException {
        failOverInTheMiddleOf(LargeValue.COUNT_MIN);
    }

    /** The replica of the target takes over. A second move then brings the whole value to the new primary. */
    private static void failOverInTheMiddleOf(LargeValue value) throws IOException {
        try (Move move = new Move()) {
            value.create(move.source, key(value), VALUE_BYTES);
            CompletableFuture<Void> hanging = move.beginWithHangingReplica();
            move.target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            value.change(move.source, key(value), 1);
            Map<String, String> expected = SampleValues.digests(move.source);
            hanging.join();
            await().atMost(TIMEOUT).until(() -> keysOfSlot(move.replica) == 1);
            move.replica.ask("CLUSTER", "FAILOVER", "TAKEOVER");
            assertThat(move.awaitEnd()).contains("failed");
            move.target.ask("CLIENT", "UNPAUSE");
            await().atMost(TIMEOUT).until(() -> move.cluster.node(1).isInSync() && keysOfSlot(move.replica) + keysOfSlot(move.target) == 0);
            assertThat(SampleValues.digests(move.source)).isEqualTo(expected);

            move.begin(move.replicaNode);
            move.target.ask("READONLY");
            await().atMost(TIMEOUT).until(() -> move.state().contains("success") && move.target.ask("DBSIZE").text().equals("1"));
            move.assertAllCopiesHave(expected);
        }
    }

    @Simulated
    void aRestartInTheMiddleOfAStringLeavesNoPartOfIt() throws IOException {
        restartInTheMiddleOf(LargeValue.STRING);
    }

    @Simulated
    void aRestartInTheMiddleOfASketchLeavesNoPartOfIt() throws IOException {
        restartInTheMiddleOf(LargeValue.TOP_K);
    }

    /** The append-only file of the target ends within the value. After a second move, it contains that beginning and the whole value. */
    private static void restartInTheMiddleOf(LargeValue value) throws IOException {
        try (Move move = new Move()) {
            value.create(move.source, key(value), VALUE_BYTES);
            Map<String, String> expected = SampleValues.digests(move.source);
            move.target.ask("SET", "own", "value");
            CompletableFuture<Void> hanging = move.beginWithHangingReplica();
            move.target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            hanging.join();
            assertThat(info(move.target, "aof_current_size")).isBetween(LIMIT_BYTES / 8L, VALUE_BYTES / 2L);
            move.restartTarget();
            assertThat(move.awaitEnd()).contains("failed");
            await().atMost(TIMEOUT).until(() -> move.replicaNode.isInSync() && keysOfSlot(move.replica) + keysOfSlot(move.target) == 0);
            assertThat(move.target.ask("DEL", "own").text()).as("a key from the file").isEqualTo("1");

            move.begin(move.cluster.node(1));
            await().atMost(TIMEOUT).until(() -> move.state().contains("success"));
            move.assertAllCopiesHave(expected);
        }
    }

    /** Also counts keys that clients do not see. */
    private static long keysOfSlot(Connection node) {
        return Long.parseLong(node.ask("CLUSTER", "COUNTKEYSINSLOT", "0").text());
    }

    @Simulated
    void aStringThatDoesNotFitEvictsNothing() throws IOException {
        try (Move move = new Move()) {
            LargeValue.STRING.create(move.source, key(LargeValue.STRING), VALUE_BYTES);
            move.target.ask("SET", "own", "value");
            move.target.configure("maxmemory-policy", "allkeys-lru");
            move.target.configure("maxmemory", Long.toString(info(move.target, "used_memory") + VALUE_BYTES / 2));
            move.begin(move.cluster.node(1));
            assertThat(move.awaitEnd()).contains("failed", "do not fit into maxmemory");
            assertThat(info(move.target, "evicted_keys")).isZero();
        }
    }

    @Simulated
    void aFullCacheEvictsForAStringBeforeItAllocatesIt() throws IOException {
        try (Move move = new Move()) {
            LargeValue.STRING.create(move.source, key(LargeValue.STRING), VALUE_BYTES);
            String digest = move.source.cli("DEBUG", "DIGEST-VALUE", key(LargeValue.STRING));
            long limitBytes = 3L * VALUE_BYTES;
            move.target.configure("memory-limit", Long.toString(limitBytes));
            move.target.configure("maxmemory-policy", "allkeys-lru");
            move.target.configure("maxmemory", Long.toString(limitBytes / 4 * 3));
            for (int i = 0; i < 10_000 && info(move.target, "evicted_keys") == 0; i++) {
                assertThat(move.target.cli("SET", "{a}" + i, "x".repeat(30_000))).isEqualTo("OK");
            }
            move.begin(move.cluster.node(1));
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                assertThat(info(move.target, "memory_limit_used")).isLessThan(limitBytes);
                return move.state().contains("success") || move.state().contains("failed");
            });
            assertThat(move.state()).contains("success");
            assertThat(move.target.cli("DEBUG", "DIGEST-VALUE", key(LargeValue.STRING))).isEqualTo(digest);
            String all = move.target.cli("DEBUG", "DIGEST");
            await().atMost(TIMEOUT).until(() -> move.replica.cli("DEBUG", "DIGEST").equals(all));
        }
    }
}
