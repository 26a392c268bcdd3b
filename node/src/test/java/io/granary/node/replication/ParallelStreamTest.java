package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node that applies its primary's stream or its own file on several threads looks like one that applies it in order. */
class ParallelStreamTest {

    private static final int COUNTERS = 24;

    /** Looks like requests to a worker that begins in the middle of it. */
    private static final String MISLEADING = "\r\n*2\r\n$4\r\nINCR\r\n$2\r\nc0".repeat(9);

    private static final class Shard implements AutoCloseable {

        final EmbeddedCluster cluster;
        Connection primary;
        Connection replica;
        private final SplittableRandom random = new SplittableRandom(1);

        Shard(String parallelBytes, String... directives) {
            Stream<String> usual = Stream.of("--io-threads", "4", "--parallel-apply-bytes", parallelBytes, "--cluster-databases", "2",
                    "--enable-debug-command", "yes", "--repl-backlog-size", "64mb");
            cluster = EmbeddedCluster.startWithReplicas(1, 1, Stream.concat(usual, Stream.of(directives)).toArray(String[]::new));
            primary = Connection.raw(cluster.node(0).port());
            replica = Connection.raw(cluster.node(1).port());
            replica.ask("READONLY");
        }

        /** Each pass raises all counters in their order, between writes whose result depends on their order. */
        void write(int passes) {
            List<String> requests = new ArrayList<>();
            for (int i = 0; i < passes * COUNTERS; i++) {
                requests.add("INCR c" + i % COUNTERS);
                requests.addAll(List.of(anyUnit().replace("#", "{" + random.nextInt(40) + "}").replace("%", "" + i).split(";")));
            }
            primary.askAll(requests.stream()
                    .map(line -> Stream.of(line.split(" ")).map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList()).toList());
        }

        private String anyUnit() {
            List<String> units = random.nextInt(100) == 0
                    ? List.of("SELECT 1;" + "APPEND s# %;".repeat(20) + "SELECT 0", "SELECT 1;FLUSHDB;SELECT 0",
                            "MULTI;" + "RPUSH l# %;".repeat(80) + "EXEC",
                            "MULTI;INCR n#;SELECT 1;" + "APPEND s# %;".repeat(20) + "SELECT 0;EXEC")
                    : List.of("APPEND s# %", "RPUSH l# %", "LMOVE l# m# LEFT RIGHT", "SET v# " + MISLEADING, "ZINCRBY z# % member",
                            "MULTI;INCR {t}a;INCR {t}b;EXEC");
            return units.get(random.nextInt(units.size()));
        }

        CompletableFuture<Void> writeMeanwhile(int pipelines) {
            return CompletableFuture.runAsync(() -> IntStream.range(0, pipelines).forEach(_ -> write(20)), Thread.ofVirtual()::start);
        }

        void assertEqual(int fullSyncs) {
            primary.ask("INCR", "end");
            assertThat(primary.ask("WAIT", "1", "20000").text()).isEqualTo("1");
            assertThat(replica.ask("DEBUG", "DIGEST").text()).hasSize(40).isEqualTo(primary.ask("DEBUG", "DIGEST").text());
            assertThat(number(primary, "sync_full:")).isEqualTo(fullSyncs);
        }

        @Override
        public void close() {
            primary.close();
            replica.close();
            cluster.close();
        }
    }

    private static long number(Connection client, String prefix) {
        return Long.parseLong(client.ask("INFO", "everything").text().replaceFirst("(?s).*\n" + prefix + "(\\d+).*", "$1"));
    }

    private static void readWhileWriting(Shard shard) {
        shard.write(2);
        shard.assertEqual(1);
        CompletableFuture<Void> writer = shard.writeMeanwhile(8);
        for (int i = 0; !writer.isDone(); i = (i + 1) % (COUNTERS - 1)) {
            long later = Long.parseLong(shard.replica.ask("GET", "c" + (i + 1)).text());
            assertThat(Long.parseLong(shard.replica.ask("GET", "c" + i).text())).isGreaterThanOrEqualTo(later);
            List<Frame> pair = shard.replica.ask("MGET", "{t}a", "{t}b").items();
            assertThat(pair.getFirst().text()).isEqualTo(pair.getLast().text());
        }
        writer.join();
        shard.assertEqual(1);
        for (String calls : List.of("cmdstat_incr:calls=", "cmdstat_exec:calls=")) {
            assertThat(number(shard.replica, calls)).as(calls).isEqualTo(number(shard.primary, calls));
        }
    }

    @Simulated
    @Tag("system")
    void readersSeeTheOrderOfTheStream() {
        try (Shard shard = new Shard("200")) {
            readWhileWriting(shard);
            assertThat(number(shard.replica, "repl_assisted_commands:")).isPositive();
        }
    }

    @Test
    @Tag("system")
    void readersSeeTheOrderOfTheStreamWithRealThreads() {
        try (Shard shard = new Shard("200")) {
            readWhileWriting(shard);
            assertThat(number(shard.replica, "repl_parallel_usec:")).isPositive();
        }
    }

    @Simulated
    @Tag("system")
    void theDirectiveKeepsTheStreamOnOneEventLoop() {
        try (Shard shard = new Shard("0")) {
            readWhileWriting(shard);
            assertThat(number(shard.replica, "repl_parallel_usec:")).isZero();
        }
    }

    @Simulated
    @Tag("system")
    void aSnapshotHasTheDataOfItsOffset() {
        for (String parallelBytes : List.of("200", "0")) {
            try (Shard shard = new Shard(parallelBytes)) {
                CompletableFuture<Void> writer = shard.writeMeanwhile(4);
                await().pollInterval(Duration.ofNanos(10_000)).until(() -> shard.replica.ask("EXISTS", "c0").text().equals("1"));
                assertThat(shard.replica.ask("SAVE").text()).isEqualTo("OK");
                writer.join();
                shard.replica.close();
                shard.cluster.node(1).stop();
                shard.cluster.node(1).start();
                shard.replica = Connection.raw(shard.cluster.node(1).port());
                shard.assertEqual(1);
            }
        }
    }

    @Test
    @Tag("system")
    void aLongAppendOnlyFileRestoresTheDataAndTheLog() {
        try (Shard shard = new Shard("200", "--appendonly", "yes")) {
            shard.write(100);
            shard.cluster.node(1).stop();
            shard.replica.close();
            // these exceed a chunk: a batch of short commands, a command, and a transaction
            shard.write(600);
            shard.primary.ask("SET", "long", "x".repeat(1 << 20));
            shard.primary.ask("EVAL", "for i = 1, 30000 do redis.call('RPUSH', KEYS[1], i) end", "1", "list");
            IntStream.range(0, 20).forEach(_ -> shard.write(1));
            String digest = shard.primary.ask("DEBUG", "DIGEST").text();
            shard.primary.close();
            shard.cluster.node(0).stop();

            shard.cluster.nodes().forEach(EmbeddedNode::start);
            shard.cluster.awaitOk();
            shard.primary = Connection.raw(shard.cluster.node(0).port());
            shard.replica = Connection.raw(shard.cluster.node(1).port());
            assertThat(shard.primary.ask("DEBUG", "DIGEST").text()).isEqualTo(digest);
            shard.assertEqual(0);
        }
    }

    @Simulated
    void aWriteThatFailsInARoundLeadsToAFullSync() {
        try (Shard shard = new Shard("1")) {
            assertThat(shard.replica.ask("DEBUG", "POPULATE", "1").text()).isEqualTo("OK");
            shard.primary.send("INCR a\r\nINCR key:0\r\nINCR b\r\n");
            IntStream.range(0, 3).forEach(_ -> assertThat(shard.primary.frame().text()).isEqualTo("1"));
            shard.assertEqual(2);
            assertThat(number(shard.primary, "sync_partial_ok:")).isZero();
        }
    }

    @Simulated
    void blockedReadersGetWholeTransactions() {
        try (Shard shard = new Shard("1")) {
            assertThat(shard.replica.request("XREAD", "BLOCK", "0", "STREAMS", "s", "0").isSilent(500)).isTrue();
            shard.primary.send("MULTI\r\nXADD s 1-1 f first\r\nXADD s 2-1 f second\r\nEXEC\r\nDEL s\r\n");
            assertThat(shard.replica.reply()).contains("first", "second");
        }
    }
}
