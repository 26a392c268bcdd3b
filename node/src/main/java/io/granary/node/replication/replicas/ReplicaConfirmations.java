package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.gossip.Unreachable;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * How promptly the replicas of this primary confirm its log. The in-sync policy admits a replica that has caught up, and excludes a silent
 * one.
 *
 * <p>A replica has <em>caught up</em> if it has confirmed the log as it was a second ago. It is <em>silent</em> from one of these moments
 * until it confirms something new:
 *
 * <ul>
 * <li>It is not connected, and its host refuses connections.
 * <li>With {@code cluster-replica-exclusion}: it owes a confirmation, and is silent on the bus.
 * <li>With {@code cluster-replica-exclusion}: it has owed a confirmation for three quarters of the node timeout, for example because its
 *     disk is full. Only the time counts in which this primary holds its lease.
 * </ul>
 */
final class ReplicaConfirmations {

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A longer time between two updates was a pause of this process. A shorter wait is no reason to renew the lease of an idle primary. */
    private static final long STEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    private record Sample(long nanos, long offset) {}

    private static final class Progress {
        private long offset;
        private long confirmedNanos;
        private boolean owes;
        private long owedNanos;
        private boolean silent;
        private boolean counted;

        Progress(long nowNanos) {
            confirmedNanos = nowNanos;
        }
    }

    private final LongSetting nodeTimeoutMs;
    private final BooleanSetting exclusion;
    private final BooleanSupplier holdsLease;
    private final Clock clock;
    private final Map<NodeId, Progress> replicas = new HashMap<>();
    /** The end of the log at some moments of the last second. */
    private final Deque<Sample> samples = new ArrayDeque<>();
    private long updatedNanos;
    private long stepNanos;

    ReplicaConfirmations(LongSetting nodeTimeoutMs, BooleanSetting exclusion, BooleanSupplier holdsLease, Clock clock) {
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.exclusion = exclusion;
        this.holdsLease = holdsLease;
        this.clock = clock;
    }

    /** Begins an update, with the end of the log and the other nodes of the shard. */
    void begin(long offset, Set<NodeId> present) {
        long nowNanos = clock.nanos();
        stepNanos = Math.min(nowNanos - updatedNanos, STEP_NANOS_MAX);
        updatedNanos = nowNanos;
        samples.removeIf(sample -> nowNanos - sample.nanos > RECENT_NANOS || sample.offset > offset);
        if (samples.isEmpty() || nowNanos - samples.getLast().nanos >= SAMPLE_NANOS) {
            samples.add(new Sample(nowNanos, offset));
        }
        replicas.keySet().retainAll(present);
    }

    /**
     * Notes the state of a replica.
     *
     * @param offset what the replica has confirmed; 0 if it is not connected
     * @param owes false if the replica has the whole log, and has said so lately
     */
    void update(NodeId replica, boolean connected, long offset, boolean owes, @Nullable Unreachable bus) {
        Progress progress = replicas.computeIfAbsent(replica, _ -> new Progress(updatedNanos));
        if (!owes || offset > progress.offset) {
            progress.offset = offset;
            progress.confirmedNanos = updatedNanos;
            progress.owes = false;
            progress.owedNanos = 0;
            progress.silent = false;
        } else if (!progress.silent) {
            if (progress.owes && exclusion.value() && (progress.owedNanos < STEP_NANOS_MAX || holdsLease.getAsBoolean())) {
                progress.owedNanos += stepNanos;
            }
            progress.owes = true;
            boolean unreachable = bus != null && exclusion.value() && updatedNanos - progress.confirmedNanos > SAMPLE_NANOS;
            progress.silent = (bus == Unreachable.REFUSES && !connected) || unreachable
                    || progress.owedNanos > TimeUnit.MILLISECONDS.toNanos(nodeTimeoutMs.value()) / 4 * 3;
        }
    }

    /** This node is no longer a primary with a write quorum. */
    void clear() {
        replicas.clear();
        samples.clear();
    }

    boolean isSilent(NodeId replica) {
        Progress progress = replicas.get(replica);
        return progress != null && progress.silent;
    }

    boolean isCaughtUp(NodeId replica, long offset) {
        return !samples.isEmpty() && offset >= samples.getFirst().offset && !isSilent(replica);
    }

    /** The silent replicas that have ceased to count since the last call. */
    List<NodeId> takeExcluded(Predicate<NodeId> counts) {
        List<NodeId> excluded = replicas.entrySet().stream()
                .filter(each -> each.getValue().silent && each.getValue().counted && !counts.test(each.getKey()))
                .map(Map.Entry::getKey).toList();
        replicas.forEach((node, progress) -> progress.counted = counts.test(node));
        return excluded;
    }
}
