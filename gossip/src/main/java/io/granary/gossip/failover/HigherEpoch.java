package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * A greater config epoch that this primary takes for itself, without an election, because it already owns what it claims.
 *
 * <p>A primary that has been replaced and does not know it must not do this: its old claims would beat its successor's, or
 * share an epoch with them. So it asks a majority first ({@link QuorumConfirmation}) whether they have voted for another
 * node in its place. A node that is elected later gets an even greater epoch. If the shard has replicas, the current epoch
 * is raised by one more than this primary takes, so that no replica takes the same.
 */
public final class HigherEpoch {

    private final ClusterState state;
    private final Messages messages;
    private @Nullable QuorumConfirmation confirmation;
    private long reserved;
    private boolean urgent;

    /**
     * Whether a replica may have been elected in this node's place since the epoch was reserved, perhaps in that same
     * epoch.
     */
    private boolean contested;

    public HigherEpoch(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Asks the voters for a greater config epoch. Only {@link #tick} asks again: an answer may lead here, and questions would multiply. */
    public void want() {
        wantAfterGrants();
        urgent = true;
    }

    /** As {@link #want}, but this node keeps its epoch while a source is about to grant slots in it. */
    public void wantAfterGrants() {
        if (confirmation == null) {
            reserved = Math.max(state.currentEpoch(), state.greatestConfigEpoch()) + 1;
            boolean rivals = state.nodes().stream().anyMatch(node -> node.primary == state.myself);
            state.beginEpoch(rivals ? reserved + 1 : reserved);
            contested = false;
            confirmation = new QuorumConfirmation(state, messages, state.currentEpoch());
            confirmation.ask();
        }
    }

    /** The epoch is no longer needed. */
    public void forget() {
        confirmation = null;
        urgent = false;
    }

    public void answered(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.answered(node, pong);
        }
    }

    public void tick() {
        if (confirmation != null && urgent) {
            confirmation.ask();
        } else if (confirmation != null) {
            confirmation.remind();
        }
    }

    /**
     * To be called after every input. Takes the reserved epoch when a majority agrees, unless this node's config epoch must not
     * change now.
     */
    public void step() {
        Node me = state.myself;
        boolean barred = UnresolvedElections.bars(me, me.configEpoch());
        contested |= barred;
        boolean bound = state.handOver.epochBound || (state.handOver.awaitsGrant && !urgent);
        if (confirmation == null || bound || !state.data.mayChangeClaim() || barred || !confirmation.step()) {
            return;
        }
        if (contested) {
            confirmation = null;
            wantAfterGrants();
            return;
        }
        forget();
        if (me.configEpoch() < reserved) {
            state.takeConfigEpoch(reserved);
            state.verbose("configEpoch set to " + reserved + ", as a majority agrees");
        }
    }
}
