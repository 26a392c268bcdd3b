package io.granary.gossip.members;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/**
 * Whether the cluster is calm, so that ticks can be rare. A node of an idle cluster then wakes up once a second instead of ten
 * times.
 *
 * <p>The cluster is calm if nothing has happened for a while, all nodes are connected and healthy, and no client writes to this
 * node. Only heartbeats are expected then. Anything else ends the calm at once. So does a ping without an answer, so that a node is
 * suspected as soon as without a rest.
 */
public final class Calm {

    /** The cluster is calm after this time without an event. Within this time, ticks continue what an event has begun. */
    private static final long CALM_MS = 5000;

    /** The longest time without a tick, in milliseconds and as a share of the node timeout. */
    private static final long REST_MS_MAX = 1000;

    private static final int REST_SHARE = 10;

    private final ClusterState state;
    private final Pinging pinging;
    private boolean healthy;

    public Calm(ClusterState state, Pinging pinging) {
        this.state = state;
        this.pinging = pinging;
    }

    /** Whether an input is more than a part of the usual exchange of heartbeats. */
    public static boolean endsWith(Input input) {
        return switch (input) {
            case Input.Tick _, Input.Replicated _, Input.Saved _ -> false;
            case Input.Received received -> !(received.message() instanceof BusMessage.Heartbeat);
            case Input.LeaseDemand demand -> demand.needed();
            default -> true;
        };
    }

    /** To be called at the end of each tick. */
    public void ticked() {
        healthy = state.downReason.isEmpty()
                && state.contested().isEmpty()
                && state.failover.pausedOffset < 0
                && !state.data.isBehind()
                && !state.handOver.epochBound
                && state.out.failure() == null
                && !pinging.renewsLease()
                && state.nodes().stream().allMatch(node -> node == state.myself || isWell(node));
    }

    private boolean isWell(Node node) {
        return node.openLink() != null
                && !node.isFailing()
                && !node.is(NodeFlag.HANDSHAKE)
                && !node.meeting
                && !(node.renewsLease && node.askedMs <= node.pingReceivedMs)
                && (node.pingSentMs == 0 || (node.pingSentMs == state.nowMs && !mayCallTheRoll()));
    }

    /** A rest right after a ping would delay the {@link RollCall} of a large cluster, and so its failovers. */
    private boolean mayCallTheRoll() {
        return state.ownerCount() > Pinging.SMALL && state.voters.includesAsOwner(state.myself);
    }

    /** How long no tick is needed; 0 if the cluster is not calm. */
    public long restMs() {
        boolean calm = healthy && state.nowMs - state.busyMs() > CALM_MS;
        return calm ? Math.min(REST_MS_MAX, state.settings.nodeTimeoutMs() / REST_SHARE) : 0;
    }
}
