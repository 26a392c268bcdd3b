package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.Slot;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.granary.Run;
import io.granary.tools.move.MigrationJob;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A primary and its replica at their {@code maxmemory}, and the events that need more memory. Two empty primaries are their voters. */
final class FullShard {

    static final int NODES = 4;
    /** The memory alone decides the result, so a slow machine must not cause a failover. */
    static final int NODE_TIMEOUT_MS = 60_000;

    private static final int SHORT_NODE_TIMEOUT_MS = 2000;
    private static final int MB = 1 << 20;
    private static final long GB = 1L << 30;
    private static final int BYTES_A_SECOND = 5 * MB;
    private static final int SLOTS = Slot.COUNT - 2;

    interface Event {
        void run() throws Exception;
    }

    private final TrialCluster cluster;
    private final TrialNode target;
    private final boolean promise;
    private final boolean evicts;
    private final long maxmemory;
    private final Duration timeout;
    private final FillingWriter writer;
    private volatile TrialNode primary;
    private TrialNode replica;
    /** The slots below this one belong to {@link #target}. */
    private int firstSlot;

    /** @param cluster its nodes do not know each other yet */
    FullShard(TrialCluster cluster, boolean promise, int valueBytes) throws IOException {
        this.cluster = cluster;
        this.promise = promise;
        primary = cluster.nodes().get(0);
        replica = cluster.nodes().get(1);
        target = cluster.nodes().get(2);
        evicts = !primary.info("memory").text("maxmemory_policy").equals("noeviction");
        maxmemory = primary.info("memory").number("maxmemory");
        timeout = Duration.ofMinutes(3 + maxmemory / GB);
        writer = new FillingWriter(valueBytes);
        form();
    }

    private void form() throws IOException {
        for (int i = 0; i < NODES; i++) {
            cluster.nodes().get(i).ask("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
        }
        primary.addSlots(0, SLOTS);
        target.addSlots(SLOTS, SLOTS + 1);
        cluster.nodes().getLast().addSlots(SLOTS + 1, Slot.COUNT);
        cluster.nodes().forEach(cluster::join);
        cluster.follow(replica, primary);
        awaitWrites();
        awaitReplica();
    }

    private long dataMb() throws IOException {
        return primary.info("memory").number("used_memory_dataset") / MB;
    }

    /** The largest parts of the primary's budget. */
    String partsMb() throws IOException {
        InfoText info = primary.info("memory");
        return Stream.of("data", "gaps", "runtime").map(part -> part + " " + info.number("mem_budget_" + part) / MB + " MB")
                .collect(Collectors.joining(", "));
    }

    // ---- the events ----

    void fill() throws IOException {
        pour(1.05);
        assertThat(dataMb() * MB).isGreaterThan(maxmemory * 8 / 10);
    }

    void steady() throws IOException {
        pour(0.1);
    }

    void save() throws Exception {
        underWrites(() -> {
            askBoth("BGSAVE");
            awaitFiles("rdb_bgsave_in_progress", "rdb_last_bgsave_status");
        });
    }

    void rewrite() throws Exception {
        underWrites(() -> {
            askBoth("CONFIG", "SET", "appendonly", "yes");
            awaitFiles("aof_rewrite_scheduled", "aof_last_bgrewrite_status");
            awaitFiles("aof_rewrite_in_progress", "aof_last_bgrewrite_status");
        });
        askBoth("CONFIG", "SET", "appendonly", "no");
    }

    private void awaitFiles(String running, String result) throws IOException {
        for (TrialNode node : List.of(primary, replica)) {
            awaitUntil(running + " is 0", () -> node.info("persistence").number(running) == 0);
            assertThat(node.info("persistence").text(result)).isEqualTo("ok");
        }
    }

    /** From 1 GB on, there are 5,000. */
    void manyClients() throws Exception {
        underWrites(() -> {
            try (Crowd crowd = new Crowd(primary, (int) Math.min(5000, 7 * maxmemory / MB))) {
                crowd.send("SET crowd " + "x".repeat(1000) + "\r\nGET crowd\r\n");
                crowd.requireReplies();
            }
        });
    }

    void fullSync() throws Exception {
        long before = primary.info("stats").number("sync_full");
        underWrites(() -> {
            primary.ask("DEBUG", "CHANGE-REPL-ID");
            primary.ask("CLIENT", "KILL", "TYPE", "replica");
            awaitUntil("the sync begins", () -> primary.info("stats").number("sync_full") > before);
            awaitReplica();
        });
        assertThat(primary.info("stats").number("sync_full") - before).as("attempts").isOne();
    }

    /** With the promise, the primary first has to exclude the replica. */
    void stalledReplica() throws IOException {
        long syncs = primary.info("stats").number("sync_full");
        replica.pause();
        if (promise) {
            nodeTimeout(SHORT_NODE_TIMEOUT_MS);
            awaitWrites();
            nodeTimeout(NODE_TIMEOUT_MS);
        }
        pour(1.0 / 3);
        replica.resume();
        awaitReplica();
        if (!promise) {
            assertThat(primary.info("stats").number("sync_full")).as("the log has waited on the disk").isEqualTo(syncs);
        }
    }

    void largerValues() throws IOException {
        writer.enlargeValues(6);
        pour(1);
    }

    /** Each of 50 clients asks for 20 MB, and does not read. They must not cost the node its keys. */
    void slowReaders() throws IOException {
        awaitUntil("there is room for a page", () -> {
            pour(0.001);
            return primary.ask("SET", "page", new byte[8000]).equals("OK");
        });
        long before = dataMb();
        try (Crowd crowd = new Crowd(primary, 50)) {
            crowd.send("GET page\r\n".repeat(2600));
            pour(0.1);
            assertThat(dataMb()).isGreaterThan(before * 9 / 10);
        }
    }

    /** Each of 150 clients sends the first 3 MB of a value. */
    void largeRequests() throws IOException {
        try (Crowd crowd = new Crowd(primary, 150)) {
            crowd.send("*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n$" + 4 * MB + "\r\n");
            for (int i = 0; i < 12; i++) {
                crowd.send("x".repeat(MB / 4));
            }
        }
    }

    void flushAndFill() throws IOException {
        requireAcknowledgedWrites();
        primary.ask("FLUSHALL", "ASYNC");
        writer.forgetKeys();
        fill();
    }

    void backup() throws Exception {
        underWrites(() -> Run.expecting(0, "backup", primary.address().toString(), target.folder().resolve("backup").toString()));
    }

    /** The target of a slot move hangs. The source may slow its writers down, or give the move up. */
    void stalledTarget() throws IOException {
        primary.ask("CONFIG", "SET", "rdb-key-save-delay", 2000);
        long before = target.info("memory").number("used_memory");
        beginMove(SLOTS / 2);
        awaitUntil("keys arrive", () -> target.info("memory").number("used_memory") > before + MB);
        target.pause();
        primary.ask("CONFIG", "SET", "rdb-key-save-delay", 0);
        pour(0.5);
        try (Connection connection = primary.connect()) {
            // an error says that the move has ended already
            connection.queue("CLUSTER", "CANCELSLOTMIGRATIONS");
            connection.answers(1);
        }
        target.resume();
        for (TrialNode node : List.of(primary, target)) {
            try (Connection connection = node.connect()) {
                awaitUntil("the move has ended",
                        () -> MovingSlots.jobs(connection).stream().map(MigrationJob::new).noneMatch(MigrationJob::isRunning));
            }
        }
    }

    void plannedFailover() throws Exception {
        underWrites(() -> {
            replica.ask("CLUSTER", "FAILOVER");
            awaitPromotion();
        });
    }

    /** Only the promise protects the writes just before a crash. The killed node returns as a replica. */
    void crash() throws Exception {
        Event failover = () -> {
            primary.kill();
            awaitPromotion();
        };
        if (promise) {
            underWrites(failover);
        } else {
            failover.run();
        }
        replica.start();
        underWrites(this::awaitReplica);
    }

    /** Moves most of the data, but at most a gigabyte, so that the machine needs no memory for a third large node. */
    void slotMove() throws Exception {
        int count = (int) Math.min(SLOTS * 9L / 10, SLOTS * GB / maxmemory);
        underWrites(() -> {
            beginMove(count);
            awaitUntil("the slots have moved",
                    () -> TrialCluster.view(target).stream().anyMatch(each -> each.myself() && each.slotCount() > count));
        });
        firstSlot = count;
    }

    /** The replica loads its own snapshot file, and the primary stays. */
    void restart() throws IOException {
        replica.ask("BGSAVE");
        awaitFiles("rdb_bgsave_in_progress", "rdb_last_bgsave_status");
        replica.kill();
        replica.start();
    }

    // ---- their parts ----

    void requireAcknowledgedWrites() throws IOException {
        if (evicts) {
            return;
        }
        writer.requireAt(primary, slot -> slot >= firstSlot);
        writer.requireAt(replica, slot -> slot >= firstSlot);
        if (firstSlot > 0) {
            writer.requireAt(target, slot -> slot < firstSlot);
        }
    }

    void awaitReplica() throws IOException {
        awaitUntil("the replica is linked", () -> replica.info("replication").text("master_link_status").equals("up"));
        if (promise) {
            awaitUntil("the replica counts", () -> primary.info("replication").number("write_quorum_replicas") == 1);
        }
        long offset = primary.info("replication").number("master_repl_offset");
        awaitUntil("the replica has caught up", () -> replica.info("replication").number("slave_repl_offset") >= offset);
    }

    private void awaitPromotion() {
        TrialNode successor = replica;
        await("the promotion").atMost(timeout).until(() -> successor.info("replication").text("role").equals("master"));
        replica = primary;
        primary = successor;
    }

    private void beginMove(int slots) throws IOException {
        primary.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, slots - 1, "NODE", target.ask("CLUSTER", "MYID"));
    }

    private void nodeTimeout(int ms) throws IOException {
        for (TrialNode node : cluster.nodes()) {
            if (node != replica) {
                node.ask("CONFIG", "SET", "cluster-node-timeout", ms);
            }
        }
    }

    private void askBoth(Object... words) throws IOException {
        primary.ask(words);
        replica.ask(words);
    }

    private void awaitWrites() {
        awaitUntil("the primary takes writes", () -> writeOnce() > 0);
    }

    private long writeOnce() {
        try (Connection connection = connect()) {
            return writer.write(connection);
        } catch (IOException _) {
            // nothing is acknowledged
            return 0;
        }
    }

    /** Writes a share of {@code maxmemory} as fast as the primary takes it. */
    private void pour(double share) throws IOException {
        long endNanos = System.nanoTime() + timeout.toNanos();
        try (Connection connection = connect()) {
            for (long written = 0; (double) written < share * (double) maxmemory; written += writer.write(connection)) {
                assertThat(endNanos - System.nanoTime()).as("time left after %d MB", written / MB).isPositive();
            }
        }
    }

    private void underWrites(Event event) throws Exception {
        AtomicBoolean over = new AtomicBoolean();
        FutureTask<Void> writes = new FutureTask<>(() -> {
            while (!over.get()) {
                long begunNanos = System.nanoTime();
                long bytes = Math.max(writeOnce(), FillingWriter.BATCH_BYTES / 2);
                LockSupport.parkNanos(begunNanos + TimeUnit.SECONDS.toNanos(bytes) / BYTES_A_SECOND - System.nanoTime());
            }
        }, null);
        Thread.ofPlatform().daemon().start(writes);
        try {
            event.run();
        } finally {
            over.set(true);
        }
        writes.get();
    }

    private Connection connect() throws IOException {
        return Connection.open(primary.address(), (int) timeout.toMillis());
    }

    private void awaitUntil(String what, Callable<Boolean> done) {
        await(what).pollInSameThread().pollDelay(Duration.ZERO).atMost(timeout).ignoreExceptionsInstanceOf(IOException.class)
                .failFast("a node has ended", () -> !cluster.nodes().stream().allMatch(TrialNode::isRunning)).until(done);
    }
}
