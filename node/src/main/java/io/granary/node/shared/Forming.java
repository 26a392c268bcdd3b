package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.shared.SharedNodes.Standing;
import io.granary.node.system.Clock;
import io.granary.slots.Slot;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Decides when the document of this node becomes the document of a cluster: when all slots have owners, and the nodes that know each
 * other have the same document. So nothing is lost that was done on one of them before. One thread uses this.
 */
final class Forming {

    /** After this time, nodes that have not told a version count as nodes that share nothing. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final SharedState state;
    private final Supplier<ClusterView> view;
    private final Clock clock;
    private boolean silent;
    private long silentSinceNanos;

    Forming(SharedState state, Supplier<ClusterView> view, Clock clock) {
        this.state = state;
        this.view = view;
        this.clock = clock;
    }

    /** @param standing of this document, which the node had a moment ago */
    void look(SharedDocument document, Standing standing) {
        if (document.isOfCluster()) {
            return;
        }
        ClusterView now = view.get();
        // nodes that cannot be reached may have later changes, so their silence does not count
        boolean stillSilent = standing == Standing.UNKNOWN && reachesOthers(now);
        if (!silent || !stillSilent) {
            silentSinceNanos = clock.nanos();
        }
        silent = stillSilent;
        if (standing == Standing.SAME || (standing == Standing.UNKNOWN && state.isAlone() && now.nodes().size() == 1)
                || (silent && clock.nanos() - silentSinceNanos >= SILENCE_NANOS)) {
            state.agreed(document, isComplete(now));
        }
    }

    private static boolean reachesOthers(ClusterView now) {
        return now.nodes().stream().anyMatch(node -> node.linked() && !node.id().equals(now.myself().id()));
    }

    /** Whether all slots have owners, and no node is being met. */
    static boolean isComplete(ClusterView now) {
        return now.nodes().stream().noneMatch(node -> node.is(NodeFlag.HANDSHAKE))
                && IntStream.range(0, Slot.COUNT).noneMatch(slot -> now.owner(slot) == null);
    }
}
