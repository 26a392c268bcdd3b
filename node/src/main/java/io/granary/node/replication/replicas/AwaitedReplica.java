package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the log for a replica that has the data up to an offset and has not connected yet. Clients may write more than the backlog holds
 * before it does. The log is kept for a minute at most, and within the output limit of replicas and the memory of the node.
 */
public final class AwaitedReplica {

    private static final long WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ReplicationLog history;
    private final Backlog backlog;
    private final ReplicaSettings settings;
    private final Clock clock;

    @GuardedBy("this")
    private @Nullable LogReader place;

    @GuardedBy("this")
    private long sinceNanos;

    AwaitedReplica(ReplicationLog history, Backlog backlog, ReplicaSettings settings, Clock clock) {
        this.history = history;
        this.backlog = backlog;
        this.settings = settings;
        this.clock = clock;
    }

    /**
     * Keeps the log from its end on, and returns this offset. The next change names its database. This node is a primary, and the locks of
     * all slots are held.
     */
    public synchronized long expect() {
        release();
        backlog.prepare();
        long offset = history.offset();
        place = history.reader(offset);
        sinceNanos = clock.nanos();
        return offset;
    }

    /** A replica continues after an offset, and keeps the log itself. */
    synchronized void arrived(long offset) {
        if (place != null && place.offset() == offset) {
            release();
        }
    }

    /** Gives the log up if a limit is reached. */
    synchronized void tick(MemoryBudget budget) {
        long bytesMax = settings.output().hard();
        if (place != null && (clock.nanos() - sinceNanos > WAIT_NANOS || (bytesMax > 0 && place.behind() > bytesMax)
                || budget.mustGiveWay(MemoryPart.LOG, place.behind() - settings.backlogBytes()))) {
            release();
        }
    }

    /** No longer keeps the log. */
    public synchronized void release() {
        if (place != null) {
            place.close();
            place = null;
        }
    }
}
