package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.node.cluster.Succession.Candidate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.WaitProbe;
import io.granary.node.replication.replicas.ReplicaFitness;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.system.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Triggers a failover when the disk of this primary has hung for a node timeout. Such a primary confirms no writes and grants no votes, but
 * it still replies to pings, so no other node marks it as failed.
 *
 * <p>The disk may recover at any moment, so only a replica without an objection takes over ({@link ReplicaFitness}). For this assessment,
 * each node remembers the longest recent stall of its own disk. The backoff between two attempts doubles until the node forgets its stalls.
 *
 * <p>A manual failover needs no disk on the old primary, if the other voters are a majority. It does need the event loops, and one of them
 * may hang in a write to the append-only file. The bus is then suspended for a while, too. To the other nodes this looks like a paused
 * process, which they replace by a normal election.
 */
public final class DiskWatch implements AutoCloseable {

    /**
     * A disk counts as stalled after this time, which equals how long {@code appendfsync everysec} lets writes continue during an fsync.
     */
    public static final long STALLED_MS = 2000;

    private static final long POLL_MS = 100;
    private static final long BLOCKED_LOOP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** The other nodes detect the silence after at most one and a half node timeouts, and then hold an election. */
    private static final int SILENT_TIMEOUTS = 3;
    /** A stall is remembered for this many node timeouts. */
    private static final int REMEMBERED_TIMEOUTS = 10;
    private static final int DOUBLINGS_MAX = 4;

    private final Cluster cluster;
    private final Succession succession;
    private final LongSupplier dataWaitMs;
    private final Supplier<WaitProbe> probes;
    private final LongSetting nodeTimeoutMs;
    private final NodeCondition condition;
    private final Clock clock;
    private final NodeLog log;
    private final Thread thread;
    private volatile boolean hangs;
    // only for the thread of this class
    private long longestStallMs;
    private long forgetAtMs;
    private int attempts;
    private long nextAttemptMs = Long.MIN_VALUE;

    /** @param dataWaitMs for how long the append-only file has been waiting for the disk */
    public DiskWatch(
            Cluster cluster, Succession succession, LongSupplier dataWaitMs, Supplier<WaitProbe> probes, LongSetting nodeTimeoutMs,
            NodeCondition condition, Clock clock, NodeLog log, NodeThreads threads) {
        this.cluster = cluster;
        this.succession = succession;
        this.dataWaitMs = dataWaitMs;
        this.probes = probes;
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.condition = condition;
        this.clock = clock;
        this.log = log;
        thread = threads.unstarted("disk-watch", this::run);
    }

    public void start() {
        thread.start();
    }

    /** Whether the disk has hung for so long that this node should not be a primary. Thread-safe. */
    public boolean hangs() {
        return hangs;
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(Math.max(0, STALLED_MS - waitMs()));
                if (waitMs() >= STALLED_MS) {
                    // if the whole process was paused, the disk is not to blame
                    Thread.sleep(POLL_MS);
                    watchStall();
                }
                remember(0);
            }
        } catch (InterruptedException _) {
            // the node shuts down
        }
    }

    private void watchStall() throws InterruptedException {
        WaitProbe loops = probes.get();
        boolean suspended = false;
        for (long ms = waitMs(); ms >= STALLED_MS; ms = waitMs()) {
            remember(ms);
            hangs = ms >= timeoutMs();
            if (hangs && nowMs() >= nextAttemptMs && !successors().isEmpty()) {
                // The log may be on the same disk. This line then blocks the bus, and the other nodes replace this one.
                onBus(() -> log.warning("The disk has not finished a write or a sync for a node timeout"));
                loops.waitNanos();
                succession.handOver("because the disk hangs", successors());
                if (!suspended && electionHelps() && loops.waitNanos() >= BLOCKED_LOOP_NANOS) {
                    suspended = true;
                    suspendBus();
                }
                nextAttemptMs = nowMs() + (timeoutMs() << Math.min(attempts++, DOUBLINGS_MAX));
            }
            Thread.sleep(POLL_MS);
        }
        hangs = false;
    }

    private void remember(long stallMs) {
        if (nowMs() >= forgetAtMs) {
            longestStallMs = 0;
            attempts = 0;
        }
        // short stalls do not prolong the memory of a long one
        if (stallMs > longestStallMs / 2) {
            longestStallMs = Math.max(longestStallMs, stallMs);
            forgetAtMs = nowMs() + REMEMBERED_TIMEOUTS * timeoutMs();
        }
        condition.diskStallMs(longestStallMs);
    }

    private List<Candidate> successors() {
        // a vote of this node would have to be saved
        ClusterView view = cluster.view();
        return !succession.leads() || !view.voters().isMajority(id -> !id.equals(view.myself().id())) ? List.of()
                : succession.candidates(waitMs()).stream().filter(each -> each.objection() == Objection.NONE).toList();
    }

    /** This node cannot choose the winner of an election, and a small replica would evict keys. */
    private boolean electionHelps() {
        return !successors().isEmpty() && succession.candidates(waitMs()).stream()
                .noneMatch(each -> each.objection() == Objection.TOO_SMALL && each.fitness().isElectable());
    }

    private void suspendBus() throws InterruptedException {
        log.warning("An event loop waits for the disk. This node stops answering on the bus, so that a replica is elected");
        CompletableFuture<Void> end = new CompletableFuture<>();
        onBus(end::join);
        try {
            for (long ms = 0; ms < SILENT_TIMEOUTS * timeoutMs() && waitMs() >= timeoutMs(); ms += POLL_MS) {
                Thread.sleep(POLL_MS);
            }
        } finally {
            end.complete(null);
        }
    }

    private void onBus(Runnable task) {
        cluster.thread().orElseThrow().execute(task);
    }

    /** How long the oldest operation has been waiting for the disk. */
    private long waitMs() {
        return Math.max(dataWaitMs.getAsLong(), cluster.diskWaitMs());
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }

    private long timeoutMs() {
        return Math.max(STALLED_MS, nodeTimeoutMs.value());
    }

    /** Call this before the bus stops. */
    @Override
    public void close() {
        thread.interrupt();
        NodeThreads.join(thread, STALLED_MS);
    }
}
