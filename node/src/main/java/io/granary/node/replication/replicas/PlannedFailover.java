package io.granary.node.replication.replicas;

import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.OwnChanges;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.HandOver;
import io.granary.node.replication.Replication;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * FAILOVER: a primary hands over to one of its replicas without losing a write.
 *
 * <ol>
 * <li>Writes are paused. After the last running write has ended, the offset no longer changes.
 * <li>A replica acknowledges this offset.
 * <li>This node becomes the replica of that replica, and asks it with PSYNC ... FAILOVER to become the primary.
 * <li>The other node accepts. The clients continue, and learn that this node is a replica.
 * </ol>
 * If a step fails, this node remains the primary. Source: failoverCommand and updateFailoverStatus in replication.c of Redis 7.4.
 */
public final class PlannedFailover {

    private static final long LOOK_MS = 5;

    private final Replicas replicas;
    private final Replication replication;
    private final NodeCondition condition;
    private final PauseBarrier barrier;
    private final OwnChanges changes;
    private final Clock clock;
    private final NodeLog log;

    private volatile Stage stage = Stage.NONE;
    /** The replica that shall take over; null for the first one that has all writes. */
    private @Nullable Target target;
    private boolean force;
    private long endNanos;
    private boolean ends;
    /**
     * The offset that a replica needs. It includes all writes, but not the question for the offsets, because some replicas count
     * that only after their answer.
     */
    private long written;
    /** The number of the current attempt. */
    private long attempt;

    public enum Stage {
        /** There is no failover. */
        NONE("no-failover"),
        /** The node waits until a replica has all writes. */
        WAITING("waiting-for-sync"),
        /** A replica was asked to become the primary. */
        IN_PROGRESS("failover-in-progress");

        private final String text;

        Stage(String text) {
            this.text = text;
        }

        /** The name in INFO. */
        public String text() {
            return text;
        }
    }

    /** A replica as the arguments of FAILOVER name it. The port may be invalid. */
    record Target(String host, long port) {}

    public PlannedFailover(
            Replicas replicas, Replication replication, NodeCondition condition, PauseBarrier barrier,
            OwnChanges changes, Clock clock, NodeLog log) {
        this.replicas = replicas;
        this.replication = replication;
        this.condition = condition;
        this.barrier = barrier;
        this.changes = changes;
        this.clock = clock;
        this.log = log;
    }

    public Stage stage() {
        return stage;
    }

    /**
     * Begins a failover. Returns false if there is one already.
     *
     * @param wanted the replica that shall take over, or null for the first replica that has all writes
     * @param timeoutMs the time until the failover is cancelled; with {@code force}, the wanted replica then takes over with the
     *     data that it has. 0 for no limit
     */
    synchronized boolean begin(@Nullable Target wanted, boolean force, long timeoutMs) {
        if (stage != Stage.NONE) {
            return false;
        }
        log.notice("FAILOVER requested to " + (wanted == null ? "any replica." : wanted.host() + ":" + wanted.port() + "."));
        target = wanted;
        this.force = force;
        ends = timeoutMs > 0;
        endNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        stage = Stage.WAITING;
        long begun = ++attempt;
        condition.delays().pause(PausePurpose.FAILOVER, false, Long.MAX_VALUE);
        replication.after(0, () -> settle(begun));
        return true;
    }

    /**
     * Waits for the last write, and for keys that are on their way to another server. Then asks the replicas for their offsets.
     */
    private void settle(long begun) {
        barrier.await();
        changes.settle();
        barrier.settlePops();
        synchronized (this) {
            if (stage == Stage.WAITING && attempt == begun) {
                if (barrier.transferring() && !(late() && force)) {
                    waitOn(() -> settle(begun));
                    return;
                }
                // from here on, the log contains nothing new except the question for the offsets
                replicas.failingOver(true);
                written = replicas.history().offset();
                replicas.acknowledgements().askLast();
            }
        }
        look(begun);
    }

    /** Checks whether a replica has all writes, and repeats the check until the time is over. */
    private void look(long begun) {
        Target ready;
        synchronized (this) {
            if (stage != Stage.WAITING || attempt != begun) {
                return;
            }
            boolean late = late();
            ready = late && force ? target : complete();
            if (ready == null) {
                waitOn(() -> look(begun));
                return;
            }
            log.notice("Failover target " + ready.host() + ":" + ready.port()
                    + (late ? " time out exceeded, failing over." : " is synced, failing over."));
            target = ready;
            stage = Stage.IN_PROGRESS;
        }
        replication.handOver(ready.host(), (int) ready.port(), new Outcome(begun));
    }

    private boolean late() {
        return ends && clock.nanos() - endNanos >= 0;
    }

    /** Schedules the next check, or cancels the failover if the time is over. */
    private void waitOn(Runnable next) {
        if (late()) {
            abort("Replica never caught up before timeout");
        } else {
            replication.after(LOOK_MS, next);
        }
    }

    /** A replica that has all writes and is allowed to take over, or null. */
    private @Nullable Target complete() {
        for (ReplicaLink link : replicas.links()) {
            Target each = new Target(link.address(), link.port());
            boolean wanted = target == null || target.host().equalsIgnoreCase(each.host()) && target.port() == each.port();
            if (wanted && link.isOnline() && link.ackedOffset() >= written) {
                return each;
            }
        }
        return null;
    }

    /** Handles the answer to one attempt. */
    private final class Outcome implements HandOver {

        private final long mine;

        Outcome(long mine) {
            this.mine = mine;
        }

        @Override
        public void done() {
            synchronized (PlannedFailover.this) {
                if (attempt == mine) {
                    clear();
                }
            }
        }

        @Override
        public void rejected() {
            synchronized (PlannedFailover.this) {
                if (attempt == mine) {
                    abort("Failover target rejected psync request");
                }
            }
        }
    }

    /** Cancels the failover, so that this node remains the primary. Returns false if there is none. */
    synchronized boolean abort(String reason) {
        if (stage == Stage.NONE) {
            return false;
        }
        log.notice("FAILOVER to " + (target == null ? "any replica" : target.host() + ":" + target.port()) + " aborted: "
                + reason);
        boolean leads = stage == Stage.WAITING;
        if (leads) {
            clear();
        } else {
            long aborted = attempt;
            replication.after(0, () -> {
                replication.lead();
                synchronized (this) {
                    if (attempt == aborted) {
                        clear();
                    }
                }
            });
        }
        return true;
    }

    private void clear() {
        stage = Stage.NONE;
        target = null;
        attempt++;
        replicas.failingOver(false);
        condition.delays().resume(PausePurpose.FAILOVER);
    }
}
