package io.granary.gossip.members;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/**
 * Detects an idle cluster, in which ticks can be rare: a node then wakes up once per second instead of ten times.
 *
 * <p>The cluster is idle if nothing has happened for a while, all nodes are connected and healthy, and no client writes to this node. Only
 * heartbeats are expected then, and any other input ends the idle state at once. So does an unanswered ping, so that failure detection is
 * not delayed.
 */
public final class IdleDetector {

    /** The cluster is idle after this time without an event. Until then, ticks continue the work that an event has started. */
    private static final long IDLE_AFTER_MS = 5000;

    /** The longest interval between ticks, in milliseconds and as a divisor of the node timeout. */
    private static final long MAX_INTERVAL_MS = 1000;

    private static final int INTERVAL_DIVISOR = 10;

    private final ClusterState state;
    private final PingScheduler pings;
    private boolean healthy;

    public IdleDetector(ClusterState state, PingScheduler pings) {
        this.state = state;
        this.pings = pings;
    }

    /** Whether an input is anything other than the routine exchange of heartbeats. */
    public static boolean isActivity(Input input) {
        return switch (input) {
            case Input.Tick _, Input.Replicated _, Input.Saved _ -> false;
            case Input.Received received -> !(received.message() instanceof BusMessage.Heartbeat);
            case Input.LeaseDemand demand -> demand.needed();
            default -> true;
        };
    }

    /** Called at the end of each tick. */
    public void ticked() {
        healthy = state.downReason.isEmpty()
                && state.contested().isEmpty()
                && state.failover.pausedOffset < 0
                && !state.data.isBehind()
                && !state.handOver.epochPinned
                && state.out.failure() == null
                && !pings.renewsLease()
                && state.nodes().stream().allMatch(node -> node == state.myself || isHealthy(node));
    }

    private boolean isHealthy(Node node) {
        return node.openLink() != null
                && !node.isFailing()
                && !node.is(NodeFlag.HANDSHAKE)
                && !node.meeting
                && !(node.renewsLease && node.lastPingMs <= node.pingReceivedMs)
                && (node.pingSentMs == 0 || (node.pingSentMs == state.nowMs && !mayProbeVoters()));
    }

    /** A long interval right after a ping would delay the {@link VoterProbe} of a large cluster, and with it any failover. */
    private boolean mayProbeVoters() {
        return state.ownerCount() > PingScheduler.SMALL_CLUSTER && state.voters.includesAsOwner(state.myself);
    }

    /** How long no tick is needed; 0 if the cluster is not idle. */
    public long idleIntervalMs() {
        boolean idle = healthy && state.nowMs - state.busyMs() > IDLE_AFTER_MS;
        return idle ? Math.min(MAX_INTERVAL_MS, state.settings.nodeTimeoutMs() / INTERVAL_DIVISOR) : 0;
    }
}
