package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Finds the counted replicas that the primary wants to exclude. This only begins an exclusion: other replicas or the voters complete it.
 *
 * <p>A replica is silent at once if it is not connected and its host refuses connections. With {@code cluster-replica-exclusion}, it is
 * also silent when it has confirmed no write for three quarters of the node timeout. The bus cannot tell this: a replica may answer pings
 * while its link to the primary hangs or its disk is full. So the exclusion ends before waiting writes are refused. Its new epoch also does
 * not disturb the election for a primary that was lost with the same machine.
 */
final class SilentReplicas {

    private static final class Progress {
        private long offset;
        private boolean stopped;
        /** When the replica was first found to have stopped. */
        private long stoppedNanos;
        /** This lasts until the replica is connected, so that no write waits while its next process loads the data. */
        private boolean refused;
        private boolean silent;
    }

    private final LongSetting nodeTimeoutMs;
    private final BooleanSetting exclusion;
    private final Clock clock;
    private final Set<NodeId> refusing = new HashSet<>();
    private final Map<NodeId, Progress> replicas = new HashMap<>();

    SilentReplicas(LongSetting nodeTimeoutMs, BooleanSetting exclusion, Clock clock) {
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.exclusion = exclusion;
        this.clock = clock;
    }

    /** The host of a node has begun or ceased to refuse connections. */
    void refuses(NodeId node, boolean on) {
        if (on) {
            refusing.add(node);
        } else {
            refusing.remove(node);
        }
    }

    /**
     * Notes the state of a replica, and returns whether it is silent.
     *
     * @param offset what the replica has confirmed; 0 if it is not connected
     * @param idle whether the replica has the whole log, and has said so lately
     */
    boolean isSilent(NodeId replica, boolean connected, long offset, boolean idle) {
        Progress progress = replicas.computeIfAbsent(replica, _ -> new Progress());
        long nowNanos = clock.nanos();
        if (!progress.stopped) {
            progress.stoppedNanos = nowNanos;
        }
        progress.stopped = exclusion.value() && !idle && offset <= progress.offset;
        progress.offset = Math.max(progress.offset, offset);
        progress.refused = !connected && (progress.refused || refusing.contains(replica));
        progress.silent = progress.refused
                || (progress.stopped && nowNanos - progress.stoppedNanos > TimeUnit.MILLISECONDS.toNanos(nodeTimeoutMs.value()) / 4 * 3);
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
