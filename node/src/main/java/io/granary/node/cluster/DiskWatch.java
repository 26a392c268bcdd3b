package io.granary.node.cluster;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.WaitProbe;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets a replica take over when the disk of this primary has hung for a node timeout. Such a primary confirms no write and gives no vote.
 * But it still answers pings, so no other node regards it as failed.
 *
 * <p>A planned failover needs no disk on the old primary, if the other primaries are a majority. It does need the event loops, and one of
 * them may hang in a write to the append-only file. Then the bus stands still for a while, too. To the other nodes this is a paused
 * process, which they replace by the usual election.
 */
public final class DiskWatch implements AutoCloseable {

    /** From this time on, a disk counts as stalled. It is as long as {@code appendfsync everysec} lets writes go on beside an fsync. */
    public static final long STALLED_MS = 2000;

    /** With fewer primaries, an election needs the vote of this one, and a vote has to be saved. */
    private static final int PRIMARIES_LEAST = 3;
    private static final long POLL_MS = 100;
    private static final long BLOCKED_LOOP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** The others notice the silence after one and a half node timeouts at most, and then hold an election. */
    private static final int SILENT_TIMEOUTS = 3;

    private final Cluster cluster;
    private final Succession succession;
    private final LongSupplier dataWaitMs;
    private final Supplier<WaitProbe> probes;
    private final LongSetting nodeTimeoutMs;
    private final NodeLog log;
    private final Thread thread;
    private volatile boolean hangs;

    /** @param dataWaitMs for how long the append-only file has been waiting for the disk */
    public DiskWatch(
            Cluster cluster, Succession succession, LongSupplier dataWaitMs, Supplier<WaitProbe> probes, LongSetting nodeTimeoutMs,
            NodeLog log, NodeThreads threads) {
        this.cluster = cluster;
        this.succession = succession;
        this.dataWaitMs = dataWaitMs;
        this.probes = probes;
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.log = log;
        thread = threads.unstarted("disk-watch", this::run);
    }

    public void start() {
        thread.start();
    }

    /** Whether the disk has hung for so long that this node should be no primary. From any thread. */
    public boolean hangs() {
        return hangs;
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(Math.clamp(leftMs(), 0, STALLED_MS));
                if (leftMs() <= 0) {
                    // if the whole process was paused, the disk is not to blame
                    Thread.sleep(POLL_MS);
                    handOverWhileItHangs();
                }
            }
        } catch (InterruptedException _) {
            // the node ends
        }
    }

    private void handOverWhileItHangs() throws InterruptedException {
        WaitProbe loops = probes.get();
        boolean stoodStill = false;
        while (leftMs() <= 0) {
            hangs = true;
            if (isReplaceable()) {
                // The log may be on the same disk. Then this line stops the bus, and the others replace this node.
                onBus(() -> log.warning("The disk has not finished a write or a sync for a node timeout"));
                loops.waitNanos();
                succession.handOver("because the disk hangs", DiskWatch::mayTakeOver);
                if (!stoodStill && isReplaceable() && loops.waitNanos() >= BLOCKED_LOOP_NANOS) {
                    stoodStill = true;
                    standStill();
                }
            }
            Thread.sleep(timeoutMs());
        }
        hangs = false;
    }

    private boolean isReplaceable() {
        return succession.leads() && cluster.view().size() >= PRIMARIES_LEAST && succession.hasCandidate(DiskWatch::mayTakeOver);
    }

    private static boolean mayTakeOver(NodeView replica) {
        return !replica.is(NodeFlag.NOFAILOVER) && !replica.is(NodeFlag.PFAIL) && !replica.is(NodeFlag.FAIL);
    }

    private void standStill() throws InterruptedException {
        log.warning("An event loop waits for the disk. This node stops answering on the bus, so that a replica is elected");
        CompletableFuture<Void> end = new CompletableFuture<>();
        onBus(end::join);
        try {
            for (long ms = 0; ms < SILENT_TIMEOUTS * timeoutMs() && leftMs() <= 0; ms += POLL_MS) {
                Thread.sleep(POLL_MS);
            }
        } finally {
            end.complete(null);
        }
    }

    private void onBus(Runnable task) {
        cluster.thread().orElseThrow().execute(task);
    }

    /** How much longer the disk may take for its oldest operation. */
    private long leftMs() {
        return timeoutMs() - Math.max(dataWaitMs.getAsLong(), cluster.diskWaitMs());
    }

    private long timeoutMs() {
        return Math.max(STALLED_MS, nodeTimeoutMs.value());
    }

    /** Call this before the bus stops. */
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(STALLED_MS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
