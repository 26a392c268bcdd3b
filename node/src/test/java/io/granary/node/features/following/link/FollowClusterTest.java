package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.SlotMoves;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.ProcessMachine;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.EachOldServer;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A cluster follows another cluster, which has other shards. */
@Tag("system")
class FollowClusterTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(300);
    private static final String[] SHARED = {"--cluster-shared", "users functions settings", "--enable-debug-command", "yes"};
    private static final String[] CLUSTERED = {"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"};
    private static final int KEYS = 300;
    private static final int ROUNDS = 2;
    private static final long PAUSE_NANOS = 50_000_000;
    /** Some of them move. */
    private static final List<Integer> SLOTS = List.of(0, 7, 300, 5000, 12_000);

    /**
     * Slots move to the other primary of the source and back, while clients write. The source copies nothing else again. Then the primary
     * fails that has these slots.
     */
    @Simulated
    void onlyTheSlotsThatMoveAreCopiedAgain() throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.startWithReplicas(2, 1, SHARED);
                EmbeddedCluster target = EmbeddedCluster.start(1, SHARED)) {
            write(source, "before");
            follow(source.node(0).port(), target);
            awaitEqual(source, target);
            List<String> links = links(target);

            try (Writers _ = new Writers(source)) {
                for (int round = 0; round < ROUNDS; round++) {
                    move(source, 0, 1);
                    move(source, 1, 0);
                }
                move(source, 0, 1);
            }
            awaitEqual(source, target);
            assertThat(links(target)).as("neither link has begun a new copy").isEqualTo(links);

            EmbeddedNode failed = source.node(1);
            EmbeddedNode replica = source.node(3);
            try (Writers _ = new Writers(source)) {
                failed.stop();
                // two primaries cannot elect another one
                try (Connection operator = Connection.to(replica.port())) {
                    assertThat(operator.ask("CLUSTER", "FAILOVER", "TAKEOVER").text()).isEqualTo("OK");
                }
                await().atMost(LONG).until(() -> replica.view().isMine(0));
            }
            failed.start();
            source.awaitOk();
            write(source, "afterwards");
            awaitEqual(source, target);
        }
    }

    /** The node that follows the source fails while slots of the source move, so that another one has to go on. */
    @Simulated
    @Tag("soak")
    void theNextRunnerGoesOnWhileSlotsMove() throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(2, SHARED);
                JvmCluster failing = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1, SHARED))) {
            EmbeddedCluster target = failing.embedded();
            write(source, "before");
            follow(source.node(0).port(), target);
            awaitEqual(source, target);
            try (Writers _ = new Writers(source)) {
                for (int round = 0; round < ROUNDS; round++) {
                    move(source, round % 2, 1 - (round % 2));
                    failing.failOver(FollowPlan.CLUSTER_HOME);
                }
            }
            awaitEqual(source, target);
        }
    }

    @Simulated
    @Tag("soak")
    void aPrimaryLosesAllSlotsAndGetsSomeBack() throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(2, "--enable-debug-command", "yes", "--cluster-allow-replica-migration", "no",
                        "--cluster-databases", "2");
                EmbeddedCluster target = EmbeddedCluster.start(1, "--enable-debug-command", "yes", "--cluster-databases", "2");
                Connection first = Connection.to(source.node(0).port()); Connection node = Connection.to(target.node(0).port())) {
            String key = "{" + new SlotTags().of(7) + "}second";
            first.ask("SELECT", "1");
            first.ask("SET", key, "value");
            write(source, "before");
            follow(source.node(0).port(), target);
            awaitEqual(source, target);
            try (Writers _ = new Writers(source)) {
                SlotMoves.move(source.node(0), source.node(1), 0, Slot.COUNT / 2 - 1);
                await().atMost(LONG).pollInterval(POLL).until(() -> links(target).size() == 1);
                move(source, 1, 0);
                await().atMost(LONG).pollInterval(POLL).until(() -> links(target).size() == 2);
            }

            awaitEqual(source, target);
            node.ask("SELECT", "1");
            await().atMost(LONG).until(() -> node.ask("GET", key).equals(Frame.Bulk.of("value")));
        }
    }

    @Test
    void keysOfAStandaloneServerDoNotBecomeKeysOfTheCluster() throws IOException {
        int port = NodePorts.next();
        try (EmbeddedCluster source = EmbeddedCluster.start(1, "--enable-debug-command", "yes", "--standalone-port",
                Integer.toString(port));
                EmbeddedCluster target = EmbeddedCluster.start(1, SHARED);
                Connection server = Connection.to(port); Connection node = Connection.to(target.node(0).port())) {
            write(source, "before");
            follow(source.node(0).port(), target);
            awaitEqual(source, target);

            assertThat(server.ask("SET", "standalone", "value").text()).isEqualTo("OK");

            await().untilAsserted(() -> assertThat(node.ask("CLUSTER", "FOLLOW", "STATUS").text()).contains("of a standalone server"));
            assertThat(node.ask("EXISTS", "standalone").text()).isEqualTo("0");
        }
    }

    private static void move(EmbeddedCluster cluster, int from, int to) throws IOException {
        SlotMoves.move(cluster.node(from), cluster.node(to), 0, 300);
    }

    /** The name and the number of keys of the copy of each link. */
    private static List<String> links(EmbeddedCluster target) throws IOException {
        try (Connection node = Connection.to(target.node(0).port())) {
            return Pattern.compile("\"link\":\"([^\"]+)\".*?\"keys\":\\d+").matcher(node.ask("CLUSTER", "FOLLOW", "STATUS").text())
                    .results().map(found -> found.group(1) + found.group().replaceAll(".*\"keys\"", "")).toList();
        }
    }

    /** Clients that append numbers to lists in slots that move and in others, until it is closed. */
    private static final class Writers implements AutoCloseable {

        private final EmbeddedCluster cluster;
        private final List<Thread> threads = new ArrayList<>();
        private volatile boolean closed;

        Writers(EmbeddedCluster cluster) {
            this.cluster = cluster;
            for (int slot : SLOTS) {
                threads.add(Thread.ofPlatform().daemon().start(() -> write("{" + new SlotTags().of(slot) + "}")));
            }
        }

        private void write(String tag) {
            for (int i = 0; !closed; i++) {
                for (EmbeddedNode node : cluster.nodes()) {
                    if (!node.isRunning() || !node.view().isMine(Slot.of(tag.getBytes(StandardCharsets.US_ASCII)))) {
                        continue;
                    }
                    try (Connection connection = Connection.to(node.port())) {
                        for (int change = 0; change < 3; change++, i++) {
                            connection.ask("RPUSH", tag + "list", Integer.toString(i));
                            connection.ask("SET", tag + "new:" + i % 50, Integer.toString(i), "PX", Integer.toString(1 + i % 7 * 300));
                            connection.ask("SMOVE", tag + "one", tag + "other", Integer.toString(i % 10));
                            connection.ask("SADD", tag + "one", Integer.toString(i % 10), Integer.toString(i % 7));
                        }
                    } catch (IOException | UncheckedIOException _) {
                        // the node has failed
                    }
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }

        @Override
        public void close() {
            closed = true;
            for (Thread thread : threads) {
                try {
                    thread.join();
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    private static void follow(int port, EmbeddedCluster target) throws IOException {
        try (Connection node = Connection.to(target.node(0).port())) {
            Frame answer = node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(port));
            assertThat(answer.isError()).as("%s", answer).isFalse();
        }
    }

    /** These servers move slots with all their data, and each of them tells its replicas of the move in its own way. */
    @ParameterizedTest
    @EnumSource
    void aClusterOfNewerServersMovesItsSlots(NewerServer program) throws IOException {
        try (RedisServer one = program.start(CLUSTERED); RedisServer other = program.start(CLUSTERED);
                EmbeddedCluster target = EmbeddedCluster.start(1, SHARED)) {
            List<RedisServer> source = form(one, other);
            write(source, "before");
            follow(one.port(), target);
            awaitEqual(source, target);
            Frame begun = program == NewerServer.REDIS
                    ? other.ask("CLUSTER", "MIGRATION", "IMPORT", "0", "5000")
                    : one.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "5000", "NODE", other.ask("CLUSTER", "MYID").text());
            assertThat(begun.isError()).as("%s", begun).isFalse();
            await().atMost(LONG).until(() -> {
                write(source, "meanwhile");
                return !other.ask("EXISTS", "{" + new SlotTags().of(0) + "}").isError();
            });
            write(source, "behind");
            awaitEqual(source, target);
        }
    }

    /** The process that writes the snapshot stands still meanwhile. Each new reading of the snapshot would connect to the owner again. */
    @EachOldServer
    @Tag("soak")
    void slotsThatMoveDuringTheFirstCopyDoNotRepeatIt(FollowedProgram program) throws IOException, InterruptedException {
        try (RedisServer one = program.start(CLUSTERED); RedisServer other = program.start(CLUSTERED);
                EmbeddedCluster target = EmbeddedCluster.start(1, SHARED); Connection node = Connection.to(target.node(0).port())) {
            List<RedisServer> source = form(one, other);
            write(source, "before");
            List<String> keys = one.ask("KEYS", "*").items().stream().map(Frame::text).toList();
            one.ask("CONFIG", "SET", "rdb-key-save-delay", "20000");
            follow(one.port(), target);
            long server = Long.parseLong(fact(one.connection(), "process_id"));
            ProcessHandle writer = await().until(
                    () -> ProcessHandle.of(server).orElseThrow().children().findFirst(), Optional::isPresent).orElseThrow();
            ProcessMachine.signal(writer.pid(), "STOP");
            try {
                keys.forEach(key -> moveSlotOf(key, one, other));
                await().atMost(LONG).until(() -> digests(target).size() == KEYS);
            } finally {
                ProcessMachine.signal(writer.pid(), "CONT");
            }
            long before = Long.parseLong(fact(node, "total_connections_received"));

            await().atMost(LONG).until(() -> !node.ask("CLUSTER", "FOLLOW", "STATUS").text().contains("copying"));

            assertThat(Long.parseLong(fact(node, "total_connections_received")) - before).isLessThan(keys.size() / 10);
            awaitEqual(source, target);
        }
    }

    /** The slot is larger than the part of the heap that a reply of the source may take. */
    @EachOldServer
    @Tag("soak")
    void aLargeSlotThatMovesIsCopiedAlone(FollowedProgram program) throws IOException {
        long megabytes = (Runtime.getRuntime().maxMemory() >> 20) / 8 + 10;
        try (RedisServer one = program.start(CLUSTERED); RedisServer other = program.start(CLUSTERED);
                EmbeddedCluster target = EmbeddedCluster.start(1, SHARED); Connection node = Connection.to(target.node(0).port())) {
            List<RedisServer> source = form(one, other);
            write(source, "before");
            follow(one.port(), target);
            awaitEqual(source, target);
            for (RedisServer each : source) {
                each.ask("CONFIG", "SET", "rdbcompression", "no", "client-output-buffer-limit", "replica 0 0 0");
            }
            for (int i = 0; i < KEYS; i++) {
                one.ask("SETRANGE", "{b}" + i, Long.toString((megabytes << 20) / KEYS), "end" + i);
            }
            one.ask("PEXPIREAT", "{b}0", "32503680000000");

            moveSlotOf("{b}", one, other);
            assertThat(other.ask("APPEND", "{b}1", "later").isError()).isFalse();
            other.ask("SET", "{b}last", "value");

            await().atMost(LONG).until(() -> node.ask("EXISTS", "{b}last").text().equals("1"));
            awaitEqual(source, target);
            assertThat(fact(other.connection(), "sync_full")).isEqualTo("1");
        }
    }

    private static String fact(Connection server, String name) {
        return UpstreamServers.parseInfo(server.ask("INFO").text()).get(name);
    }

    /** Moves the slot with all its keys, unless it has moved already. */
    private static void moveSlotOf(String key, RedisServer from, RedisServer to) {
        String slot = from.ask("CLUSTER", "KEYSLOT", key).text();
        String id = to.ask("CLUSTER", "MYID").text();
        to.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", from.ask("CLUSTER", "MYID").text());
        from.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", id);
        for (Frame each : from.ask("CLUSTER", "GETKEYSINSLOT", slot, Integer.toString(KEYS)).items()) {
            from.ask("MIGRATE", "127.0.0.1", Integer.toString(to.port()), each.text(), "0", "30000");
        }
        to.ask("CLUSTER", "SETSLOT", slot, "NODE", id);
        from.ask("CLUSTER", "SETSLOT", slot, "NODE", id);
    }

    /** Makes a cluster in which each server has half of the slots. */
    private static List<RedisServer> form(RedisServer one, RedisServer other) {
        one.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
        other.ask("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
        one.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()));
        List<RedisServer> both = List.of(one, other);
        for (RedisServer each : both) {
            await().until(() -> each.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
        }
        return both;
    }

    private static void awaitEqual(List<RedisServer> source, EmbeddedCluster target) throws IOException {
        try (Connection node = Connection.to(target.node(0).port())) {
            await().atMost(LONG).untilAsserted(() -> {
                Map<String, String> expected = new TreeMap<>();
                source.forEach(each -> expected.putAll(SampleValues.digests(each.connection())));
                assertThat(digests(target)).as("%s", node.ask("CLUSTER", "FOLLOW", "STATUS").text()).isEqualTo(expected).isNotEmpty();
            });
        }
    }

    /** Writes each key at its owner. The other one refuses it. */
    private static void write(List<RedisServer> source, String value) {
        for (int i = 0; i < KEYS; i++) {
            for (RedisServer each : source) {
                each.ask("RPUSH", "key:" + i, value);
            }
        }
    }

    private static void write(EmbeddedCluster cluster, String value) throws IOException {
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.to(node.port())) {
                for (int i = 0; i < KEYS; i++) {
                    String key = "key:" + i;
                    if (node.view().isMine(Slot.of(key.getBytes(StandardCharsets.US_ASCII)))) {
                        connection.ask("RPUSH", key, value);
                    }
                }
            }
        }
    }

    /** Waits until the digests of all keys are equal. */
    private static void awaitEqual(EmbeddedCluster source, EmbeddedCluster target) throws IOException {
        try (Connection node = Connection.to(target.node(0).port())) {
            await().atMost(LONG).pollInterval(POLL).untilAsserted(() -> {
                Map<String, String> missing = digests(source);
                Map<String, String> wrong = digests(target);
                Map<String, String> equal = new TreeMap<>(missing);
                equal.entrySet().retainAll(wrong.entrySet());
                missing.entrySet().removeAll(equal.entrySet());
                wrong.entrySet().removeAll(equal.entrySet());
                assertThat(wrong).as("%s", node.ask("CLUSTER", "FOLLOW", "STATUS").text()).isEqualTo(missing);
            });
        }
    }

    private static Map<String, String> digests(EmbeddedCluster cluster) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        for (EmbeddedNode node : cluster.nodes().stream().filter(each -> each.view().myself().isPrimary()).toList()) {
            try (Connection connection = Connection.to(node.port())) {
                digests.putAll(SampleValues.digests(connection));
            }
        }
        return digests;
    }
}
