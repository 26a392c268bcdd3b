package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Finds the counted replicas that have stopped to confirm writes, for {@code cluster-replica-exclusion}. The bus cannot tell this: a replica
 * may answer pings while its link to the primary hangs or its disk is full.
 *
 * <p>A replica is silent after three quarters of the node timeout. So the exclusion ends before waiting writes are refused. Its new epoch
 * also does not disturb the election for a primary that was lost with the same machine.
 */
final class SilentReplicas {

    private static final class Progress {
        private long offset;
        private boolean stopped;
        /** When the replica was first found to have stopped. */
        private long stoppedNanos;
        private boolean silent;
    }

    private final LongSetting nodeTimeoutMs;
    private final Clock clock;
    private final Map<NodeId, Progress> replicas = new HashMap<>();

    SilentReplicas(LongSetting nodeTimeoutMs, Clock clock) {
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.clock = clock;
    }

    /**
     * Notes the state of a replica, and returns whether it is silent.
     *
     * @param offset what the replica has confirmed; 0 if it is not connected
     * @param idle whether the replica has the whole log, and has said so lately
     */
    boolean isSilent(NodeId replica, long offset, boolean idle) {
        Progress progress = replicas.computeIfAbsent(replica, _ -> new Progress());
        long nowNanos = clock.nanos();
        if (!progress.stopped) {
            progress.stoppedNanos = nowNanos;
        }
        progress.stopped = !idle && offset <= progress.offset;
        progress.offset = Math.max(progress.offset, offset);
        progress.silent = progress.stopped && nowNanos - progress.stoppedNanos > TimeUnit.MILLISECONDS.toNanos(nodeTimeoutMs.value()) / 4 * 3;
        return progress.silent;
    }

    /** Forgets the replicas that count no more, and returns those of them that were silent. */
    List<NodeId> takeUncounted(Predicate<NodeId> counts) {
        List<NodeId> excluded = replicas.entrySet().stream().filter(each -> each.getValue().silent && !counts.test(each.getKey()))
                .map(Map.Entry::getKey).toList();
        replicas.keySet().removeIf(counts.negate());
        return excluded;
    }

    /** The time so far does not count against any replica. */
    void forget() {
        replicas.clear();
    }
}
