package io.granary.testing;

import io.granary.node.embedded.EmbeddedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Faults by chance, one at a time, while the application works. Each fault lasts up to a second. The next one begins when the cluster
 * has recovered, so that no shard loses all its nodes. The seed alone decides on the faults and their order. The speed of the machine
 * decides how many of them fit into the time.
 */
public final class Chaos implements AutoCloseable {

    private static final int FAULT_MS_MIN = 50;
    private static final int FAULT_MS_MAX = 1000;

    private final TestCluster cluster;
    private final SplittableRandom random;
    private final long endNanos;
    private final List<Fault> kinds = new ArrayList<>();
    private final int shards;
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final Thread thread;
    private volatile boolean closed;
    private volatile @Nullable RuntimeException failure;

    /** A kind of fault. A shard is named by a key in the first slot that it had at the start. */
    private enum Fault {
        KILL, PAUSE, ISOLATE, FAILOVER, MOVE
    }

    Chaos(TestCluster cluster, long seed, Duration time) {
        this.cluster = cluster;
        random = new SplittableRandom(seed);
        endNanos = System.nanoTime() + time.toNanos();
        shards = cluster.shards();
        if (cluster.hasReplicas()) {
            kinds.addAll(List.of(Fault.KILL, Fault.PAUSE, Fault.ISOLATE, Fault.FAILOVER));
        } else {
            kinds.add(Fault.PAUSE);
        }
        if (shards > 1) {
            kinds.add(Fault.MOVE);
        }
        thread = Thread.ofPlatform().daemon().name("chaos").start(this::run);
    }

    /** What has happened so far, in order: {@code "kill the primary of shard 1 for 300 ms"}. */
    public List<String> faults() {
        return List.copyOf(faults);
    }

    /** Waits until the last fault is over and the cluster has recovered. Throws the reason if the cluster did not recover. */
    public void await() {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException _) {
                interrupted = true;
                closed = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (failure != null) {
            throw new IllegalStateException("the cluster did not recover from its faults: " + faults, failure);
        }
    }

    /** Ends the faults early, and waits until the running one is over. */
    @Override
    public void close() {
        closed = true;
        await();
    }

    private void run() {
        try {
            while (!closed && System.nanoTime() - endNanos < 0) {
                Fault fault = kinds.get(random.nextInt(kinds.size()));
                int shard = random.nextInt(shards);
                int lastsMs = random.nextInt(FAULT_MS_MIN, FAULT_MS_MAX);
                cause(fault, shard, lastsMs);
                cluster.awaitAllOk();
            }
        } catch (RuntimeException reason) {
            failure = reason;
        }
    }

    private void cause(Fault fault, int shard, int lastsMs) {
        EmbeddedNode primary = cluster.primaryOfShard(shard);
        switch (fault) {
            case KILL -> {
                faults.add("kill the primary of shard " + shard + " for " + lastsMs + " ms");
                cluster.kill(primary);
                last(lastsMs);
                cluster.restart(primary);
            }
            case PAUSE -> {
                faults.add("pause the primary of shard " + shard + " for " + lastsMs + " ms");
                cluster.pause(primary);
                last(lastsMs);
                cluster.resume(primary);
            }
            case ISOLATE -> {
                faults.add("isolate the primary of shard " + shard + " for " + lastsMs + " ms");
                cluster.isolate(primary);
                last(lastsMs);
                cluster.heal();
            }
            case FAILOVER -> {
                faults.add("fail over shard " + shard);
                cluster.failover(cluster.replicasOf(primary).getFirst());
            }
            case MOVE -> {
                int target = (shard + 1) % shards;
                faults.add("move a slot of shard " + shard + " to shard " + target);
                cluster.moveSlot(cluster.lastSlotOf(primary), cluster.primaryOfShard(target));
            }
        }
    }

    /** Waits for the given time, or until the faults are to end. */
    private void last(int ms) {
        long end = System.nanoTime() + Duration.ofMillis(ms).toNanos();
        TestCluster.await(() -> closed || System.nanoTime() - end > 0, "the fault has not ended");
    }
}
