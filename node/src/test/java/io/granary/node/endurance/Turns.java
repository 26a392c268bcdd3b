package io.granary.node.endurance;

import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Most steps overlap. These turns keep steps apart where the promises of the manual hold only for one fault at a time. */
final class Turns {

    private final ReadWriteLock lock = new ReentrantReadWriteLock(true);
    private final PlayCluster cluster;

    Turns(PlayCluster cluster) {
        this.cluster = cluster;
    }

    /** Takes a step beside all others that are not {@link #alone}. */
    void together(Runnable step) {
        lock.readLock().lock();
        try {
            if (!cluster.isOver()) {
                step.run();
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Waits until all other steps have ended and the cluster has recovered from them. No other step begins during this one. */
    void alone(Runnable step) {
        lock.writeLock().lock();
        try {
            awaitCalm();
            if (!cluster.isOver()) {
                step.run();
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** For a step that is alone. Without further faults, the cluster has to recover. */
    void awaitCalm() {
        if (!cluster.await(PlayCluster.WHOLE_SECONDS, cluster::isCalm) && !cluster.isOver()) {
            throw new IllegalStateException("the cluster does not recover" + cluster.describe());
        }
    }

    /** For a step that is alone. Failovers and moves go on after their steps have ended. */
    void awaitEarlierOrders() {
        FailoverOrders.awaitEnd();
        if (!new SlotMoves(cluster).awaitEnd()) {
            throw new IllegalStateException("a slot move does not end" + cluster.describe());
        }
        awaitCalm();
    }

    /** Waits until no step is alone, or waits to be. */
    void awaitFree() {
        together(() -> { });
    }
}
