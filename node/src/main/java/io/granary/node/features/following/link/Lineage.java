package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.features.following.link.UpstreamServers.Primary;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The history of the keys that the cluster has from one link. It decides whether the data of a primary may replace them.
 *
 * <p>A server that restarts without its data offers a snapshot like any other. The cluster may then have the only copy. So a new copy
 * begins by itself only if the primary knows the replication ID of the current one, and has enough of its changes. Otherwise the link is
 * <i>held</i> until such a primary appears, or the operator allows the new copy.
 *
 * <pre>
 * the primary of                       may lack
 * a migration into the cluster         the changes of the last minute. That much may be lost in a failover
 * an active site                       no change
 * an active site with a write quorum   the changes of the last minute that it has not reported as confirmed
 * </pre>
 *
 * <p>A primary sends its log before the quorum has it. So each failover may lose changes that the standby has, and that were acknowledged
 * to no client. They must not hold the link.
 */
public final class Lineage {

    private static final long TOLERATED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The end of the received log at one time, and that of its last change. */
    private record Sample(long nanos, long offset, long changesEnd) {}

    /** Whether the cluster is a standby. */
    private final boolean standby;

    /** The copy that the owners have or are getting; null if this runner has not worked with it. */
    @GuardedBy("this")
    private @Nullable Copy copy;

    /** The replication ID as long as there is no {@link #copy}; empty if the cluster has no keys from this link. */
    @GuardedBy("this")
    private String storedId = "";

    /** Each primary must have the history up to this offset. */
    @GuardedBy("this")
    private long floor;

    /** The offset of the last change that the owners have from earlier runners; empty until the owners were queried. */
    @GuardedBy("this")
    private OptionalLong atOwners = OptionalLong.empty();

    @GuardedBy("this")
    private final Deque<Sample> lastMinute = new ArrayDeque<>();

    /** The replication ID of a primary whose copy may start, although it has not replaced the keys yet; empty for none. */
    @GuardedBy("this")
    private String admittedId = "";

    /** The replication ID of the primary because of which the link is held; empty if it is not held. */
    @GuardedBy("this")
    private String refusedId = "";

    /** When an accepted primary was last polled. */
    @GuardedBy("this")
    private OptionalLong seenNanos = OptionalLong.empty();

    Lineage(boolean standby) {
        this.standby = standby;
    }

    /** Adopts what an earlier runner has stored. A runner of release 0.2.0 stores only its checkpoint. */
    synchronized void inherit(LinkState state) {
        String[] words = state.lineage().split(" ");
        if (words.length == 2 && (!state.isContinuable() || words[0].equals(state.id()))) {
            storedId = words[0];
            floor = Long.parseLong(words[1]);
        } else {
            storedId = state.id();
            floor = state.offset();
        }
    }

    /** For {@link LinkState#lineage}. */
    public synchronized String text() {
        return isEmpty() ? "" : text(id(), floor);
    }

    /** The same for keys that are those of a history at an offset. */
    public static String text(String id, long offset) {
        return id + " " + offset;
    }

    /** Whether the cluster has no keys from this link. */
    synchronized boolean isEmpty() {
        return id().isEmpty();
    }

    @GuardedBy("this")
    private String id() {
        return copy == null ? storedId : copy.id();
    }

    /** Called when the owners start to get this copy, which continues their keys or replaces them. */
    synchronized void adopt(Copy next) {
        copy = next;
        if (next.snapshot() != null) {
            floor = next.start().offset();
            lastMinute.clear();
            atOwners = OptionalLong.empty();
            admittedId = "";
        }
    }

    /**
     * Records how much of the log has arrived. Called once per second. The last minute ends with the last change, however long ago that
     * was.
     */
    synchronized void sample(long nowNanos) {
        if (copy != null && (lastMinute.isEmpty() || lastMinute.getLast().offset() < copy.log().end())) {
            lastMinute.add(new Sample(nowNanos, copy.log().end(), copy.log().changesEnd()));
            while (nowNanos - lastMinute.getFirst().nanos() > TOLERATED_NANOS) {
                floor = Math.max(floor, lastMinute.removeFirst().changesEnd());
            }
        }
    }

    /** Whether the link may take its data from a primary. */
    synchronized boolean accepts(Primary primary) {
        return isEmpty() || isAdmitted(primary) || primary.endOf(id()) >= required(primary);
    }

    /** The offset up to which a primary must have the history. */
    @GuardedBy("this")
    private long required(Primary primary) {
        return copy != null && needsAllChanges(primary) ? Math.max(floor, Math.max(copy.log().changesEnd(), atOwners.orElse(0))) : floor;
    }

    /** A primary with the ID of the copy has lost nothing. Its reply may only be older than the log that has arrived since. */
    @GuardedBy("this")
    private boolean needsAllChanges(Primary primary) {
        return standby && !primary.hasQuorum() && !primary.id().equals(id());
    }

    /** Whether only the owners can show if a primary lacks changes, because they may have more than this runner has received. */
    synchronized boolean needsOwners(Primary primary) {
        return copy != null && !copy.hasAllSent() && atOwners.isEmpty() && needsAllChanges(primary);
    }

    /** Records the offset at which the last change at the owners ends. */
    synchronized void ownersHave(long offset) {
        atOwners = OptionalLong.of(offset);
    }

    /** Records the reply of a primary to a request that was sent at this time. */
    synchronized void saw(Primary primary, long askedNanos) {
        if (accepts(primary)) {
            seenNanos = OptionalLong.of(askedNanos);
        }
        if (standby && copy != null && primary.id().equals(copy.id())) {
            floor = Math.max(floor, Math.min(primary.number(Primary.CONFIRMED_OFFSET), copy.log().changesEnd()));
        }
    }

    /** Whether a primary had the history at a time, or later. */
    synchronized boolean wasSeenSince(long nanos) {
        return seenNanos.isPresent() && seenNanos.getAsLong() - nanos >= 0;
    }

    @GuardedBy("this")
    private boolean isAdmitted(Primary primary) {
        return !admittedId.isEmpty() && admittedId.equals(primary.id());
    }

    /** Holds the link unless it {@linkplain #accepts accepts} the primary. */
    synchronized void require(Primary primary) throws IOException {
        refusedId = accepts(primary) ? "" : primary.id();
        if (!refusedId.isEmpty()) {
            throw new IOException(primary.server() + (primary.endOf(id()) < 0
                    ? " no longer has the history that the cluster has copied, and may have lost its data"
                    : " has lost changes that the cluster has"));
        }
    }

    /**
     * Called when an accepted primary has started a snapshot.
     *
     * @param snapshotId differs from the primary's previous ID if it has restarted since, or has created a backlog for this replica
     */
    synchronized void admit(Primary primary, String snapshotId) throws IOException {
        if (!isEmpty() && !isAdmitted(primary) && !snapshotId.equals(primary.id())) {
            throw new IOException(primary.server() + " has just changed its replication ID");
        }
        admittedId = snapshotId;
    }

    synchronized boolean isHeld() {
        return !refusedId.isEmpty();
    }

    /** Allows a new copy from the primary because of which the link is held, at the operator's request. Returns false if it is not held. */
    synchronized boolean release() {
        if (!isHeld()) {
            return false;
        }
        admittedId = refusedId;
        refusedId = "";
        return true;
    }
}
