package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * Raises the config epoch of this primary without an election, because it already owns the slots that it claims.
 *
 * <p>A primary that has been replaced without knowing it must not do this: its stale claims would override its successor's, or share an
 * epoch with them. It therefore first has a majority confirm ({@link QuorumConfirmation}) that they have not voted for a replacement. A
 * node that is elected later gets an even greater epoch. If the shard has replicas, the current epoch is raised one beyond the reserved
 * epoch, so that no replica takes the same one.
 */
public final class EpochBump {

    private final ClusterState state;
    private final Messages messages;
    private @Nullable QuorumConfirmation confirmation;
    private long reservedEpoch;
    private boolean urgent;

    /** Whether a replica may have replaced this node since the epoch was reserved, perhaps in that same epoch. */
    private boolean contested;

    public EpochBump(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Requests a greater config epoch from the voters. Only {@link #tick} retries: a reply may call this, and requests would multiply. */
    public void request() {
        requestAfterGrants();
        urgent = true;
    }

    /** Like {@link #request}, but this node keeps its epoch while a source is about to grant slots in it. */
    public void requestAfterGrants() {
        if (confirmation == null) {
            reservedEpoch = Math.max(state.currentEpoch(), state.greatestConfigEpoch()) + 1;
            boolean hasReplicas = state.nodes().stream().anyMatch(node -> node.primary == state.myself);
            state.beginEpoch(hasReplicas ? reservedEpoch + 1 : reservedEpoch);
            contested = false;
            confirmation = new QuorumConfirmation(state, messages, state.currentEpoch());
            confirmation.request();
        }
    }

    /** Cancels the request. */
    public void cancel() {
        confirmation = null;
        urgent = false;
    }

    public void onPong(Node node, BusHeader pong) {
        if (confirmation != null) {
            confirmation.onPong(node, pong);
        }
    }

    public void tick() {
        if (confirmation != null && urgent) {
            confirmation.request();
        } else if (confirmation != null) {
            confirmation.retry();
        }
    }

    /** Takes the reserved epoch once a majority has confirmed, unless the config epoch must not change now. Called after every input. */
    public void step() {
        Node me = state.myself;
        boolean contestedNow = UnresolvedElections.isContested(me, me.configEpoch());
        contested |= contestedNow;
        boolean pinned = state.handOver.epochPinned || (state.handOver.awaitsGrant && !urgent);
        if (confirmation == null || pinned || !state.data.mayChangeClaim() || contestedNow || !confirmation.step()) {
            return;
        }
        if (contested) {
            confirmation = null;
            requestAfterGrants();
            return;
        }
        cancel();
        if (me.configEpoch() < reservedEpoch) {
            state.takeConfigEpoch(reservedEpoch);
            state.verbose("configEpoch set to " + reservedEpoch + ", as a majority agrees");
        }
    }
}
