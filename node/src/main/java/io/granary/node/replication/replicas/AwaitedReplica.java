package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Retains the log for a replica that has the data up to an offset and has not connected yet. Clients may write more than the backlog holds
 * before it connects. The log is retained for at most a minute, and within the output limit of replicas and the memory of the node.
 */
public final class AwaitedReplica {

    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ReplicationLog history;
    private final Backlog backlog;
    private final ReplicaSettings settings;
    private final Clock clock;

    @GuardedBy("this")
    private @Nullable LogReader reader;

    @GuardedBy("this")
    private long sinceNanos;

    AwaitedReplica(ReplicationLog history, Backlog backlog, ReplicaSettings settings, Clock clock) {
        this.history = history;
        this.backlog = backlog;
        this.settings = settings;
        this.clock = clock;
    }

    /**
     * Retains the log from its current end, and returns that offset. The next change selects its database. This node must be a primary, and
     * the locks of all slots must be held.
     */
    public synchronized long expect() {
        release();
        backlog.prepare();
        long offset = history.offset();
        reader = history.reader(offset);
        sinceNanos = clock.nanos();
        return offset;
    }

    /** Called when a replica resumes after an offset, and so retains the log itself. */
    synchronized void arrived(long offset) {
        if (reader != null && reader.offset() == offset) {
            release();
        }
    }

    /** Releases the log if a limit is reached. */
    synchronized void tick(MemoryBudget budget) {
        long bytesMax = settings.output().hard();
        if (reader != null && (clock.nanos() - sinceNanos > TIMEOUT_NANOS || (bytesMax > 0 && reader.behind() > bytesMax)
                || budget.request(MemoryPart.LOG, reader.behind() - settings.backlogBytes()) == Grant.NEVER)) {
            release();
        }
    }

    /** Releases the retained log. */
    public synchronized void release() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }
}
