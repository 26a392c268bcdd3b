package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Tracks how promptly the replicas of this primary acknowledge its log. The in-sync policy admits a replica that has caught up, and
 * excludes an unresponsive one.
 *
 * <p>A replica has <em>caught up</em> if it has acknowledged the log as it was a second ago. It is <em>unresponsive</em> from one of these
 * moments until it acknowledges something new:
 * <ul>
 * <li>It is not connected, and its host refuses connections. Or it has announced its shutdown.
 * <li>An acknowledgement is outstanding, and the replica is silent on the bus.
 * <li>An acknowledgement has been outstanding for a second, for example because the replica runs a long script or its disk hangs. Only the
 *     time counts in which this primary holds its lease. An outage of its own extends the limit by its length, because TCP's retransmission
 *     backoff can delay the connection for as long again.
 * </ul>
 *
 * <p>Each of these seconds is extended by the round trip to a distant replica.
 */
final class ReplicaConfirmations {

    private static final long LAG_MS_MAX = 1000;
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A longer time between two updates was a stall of this process. A shorter wait is no reason to renew the lease of an idle primary. */
    private static final long STEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    interface Lease {
        boolean isHeld(boolean renewIfIdle);
    }

    private record Sample(long nanos, long offset) {}

    private static final class Progress {
        private long offset;
        private long confirmedNanos;
        private boolean outstanding;
        private long outstandingSinceNanos;
        /** Negative after an outage of this primary. */
        private long outstandingNanos;
        private boolean unresponsive;
        private boolean counted;

        Progress(long nowNanos) {
            confirmedNanos = nowNanos;
        }
    }

    private final LongSetting nodeTimeoutMs;
    private final Lease lease;
    private final Clock clock;
    private final Map<NodeId, Progress> replicas = new HashMap<>();
    /** The end of the log at some moments of the last second. */
    private final Deque<Sample> samples = new ArrayDeque<>();
    private long updatedNanos;
    private long stepNanos;
    private long lagNanosMax;

    ReplicaConfirmations(LongSetting nodeTimeoutMs, Lease lease, Clock clock) {
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.lease = lease;
        this.clock = clock;
    }

    /** Begins an update, with the end of the log, the other nodes of the shard, and the longest round trip to them. */
    void begin(long offset, Set<NodeId> shardNodes, long roundTripMs) {
        lagNanosMax = TimeUnit.MILLISECONDS.toNanos(LAG_MS_MAX + roundTripMs);
        long nowNanos = clock.nanos();
        stepNanos = Math.min(nowNanos - updatedNanos, STEP_NANOS_MAX);
        updatedNanos = nowNanos;
        samples.removeIf(sample -> nowNanos - sample.nanos > lagNanosMax || sample.offset > offset);
        if (samples.isEmpty() || nowNanos - samples.getLast().nanos >= SAMPLE_NANOS) {
            samples.add(new Sample(nowNanos, offset));
        }
        replicas.keySet().retainAll(shardNodes);
    }

    /**
     * Records the state of a replica.
     *
     * @param offset the offset that the replica has acknowledged; 0 if it is not connected
     * @param outstanding false if the replica has recently acknowledged the whole log
     * @param gone whether its process has ended, or is about to
     * @param silent whether it is unreachable on the bus
     */
    void update(NodeId replica, long offset, boolean outstanding, boolean gone, boolean silent) {
        Progress progress = replicas.computeIfAbsent(replica, _ -> new Progress(updatedNanos));
        if (!outstanding || offset > progress.offset) {
            progress.offset = offset;
            progress.confirmedNanos = updatedNanos;
            progress.outstanding = false;
            progress.outstandingNanos = 0;
            progress.unresponsive = false;
        } else if (!progress.unresponsive) {
            if (!progress.outstanding) {
                progress.outstandingSinceNanos = updatedNanos;
            } else {
                countWait(progress);
            }
            progress.outstanding = true;
            boolean unreachable = silent && updatedNanos - progress.confirmedNanos > SAMPLE_NANOS;
            progress.unresponsive = gone || unreachable || progress.outstandingNanos >= lagNanosMax;
        }
    }

    private void countWait(Progress progress) {
        boolean renews = updatedNanos - progress.outstandingSinceNanos > STEP_NANOS_MAX;
        if (lease.isHeld(renews)) {
            progress.outstandingNanos += stepNanos;
        } else if (renews) {
            long leastNanos = -TimeUnit.MILLISECONDS.toNanos(nodeTimeoutMs.value());
            progress.outstandingNanos = Math.max(leastNanos, Math.min(0, progress.outstandingNanos) - stepNanos);
        }
    }

    /** Called when this node is no longer a primary with a write quorum. */
    void clear() {
        replicas.clear();
        samples.clear();
    }

    boolean isUnresponsive(NodeId replica) {
        Progress progress = replicas.get(replica);
        return progress != null && progress.unresponsive;
    }

    boolean isCaughtUp(NodeId replica, long offset) {
        return !samples.isEmpty() && offset >= samples.getFirst().offset && !isUnresponsive(replica);
    }

    /** The unresponsive replicas that have left the in-sync set since the last call. */
    List<NodeId> takeExcluded(Predicate<NodeId> counts) {
        List<NodeId> excluded = replicas.entrySet().stream()
                .filter(each -> each.getValue().unresponsive && each.getValue().counted && !counts.test(each.getKey()))
                .map(Map.Entry::getKey).toList();
        replicas.forEach((node, progress) -> progress.counted = counts.test(node));
        return excluded;
    }
}
