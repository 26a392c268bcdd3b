package io.granary.gossip.members;

import io.granary.gossip.Electorate;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/**
 * The cluster state of this node. It is ok if every slot has an owner that has not failed (if full coverage is required), and a majority of
 * the voters is reachable.
 *
 * <p>A primary whose claims may be outdated must not serve, even if everything looks healthy. It may have been replaced while it was down,
 * partitioned or paused, and would accept writes that are lost a moment later. Redis makes such a primary wait for a fixed time (2 s after
 * a start, 0.5 to 5 s after a partition), which may be too short for the update to arrive. Here it waits for two events. First, a majority
 * of the voters replies to a ping that was sent after the claims became uncertain, so they have seen the claims. Then it waits for their
 * objections, because Redis sends an UPDATE on a different connection than the pong. A new cluster has no uncertain claims, and does not
 * wait.
 */
public final class ClusterHealth {

    /** The time for objections to arrive: Redis reconnects within 100 ms, and sends an UPDATE after the first heartbeat. */
    private static final long OBJECTIONS_MS = 500;

    private final ClusterState state;
    private long unconfirmedSinceMs = -1;
    private long majoritySinceMs = -1;

    public ClusterHealth(ClusterState state) {
        this.state = state;
    }

    /** Marks the claims of this node as possibly outdated. */
    public void requireConfirmation() {
        unconfirmedSinceMs = state.nowMs;
        majoritySinceMs = -1;
    }

    /** Whether this node still waits for the voters to confirm its claims. */
    public boolean confirming() {
        return unconfirmedSinceMs >= 0;
    }

    /** Called after every change, and with every tick. */
    public void update() {
        String minority = minority();
        if (!minority.isEmpty() && state.myself.ownsSlots()) {
            requireConfirmation();
        } else if (confirming()) {
            confirm();
        }
        String reason = state.ownerCount() == 0 ? "no slot has an owner" : minority.isEmpty() ? ownDownReason() : minority;
        if (reason.isEmpty() && state.settings.requireFullCoverage()) {
            reason = uncovered();
        }
        if (reason.equals(state.downReason)) {
            return;
        }
        boolean changes = reason.isEmpty() != state.downReason.isEmpty();
        state.downReason = reason;
        state.changed();
        if (changes && reason.isEmpty()) {
            state.notice("Cluster state changed: ok");
        } else if (changes) {
            state.warning("Cluster state changed: fail");
            state.warning("The cluster is down for this node: " + reason);
        }
    }

    /** A primary that waits for its replicas is marked as failed, but it still votes. */
    private boolean isReachable(Node node) {
        return !node.isFailing() || (node.behind && state.nowMs - node.dataReceivedMs <= state.settings.nodeTimeoutMs());
    }

    /** Describes how few voters are reachable; empty if they are a majority. */
    private String minority() {
        for (Electorate<Node> each : state.voters.electorates()) {
            int reachable = each.count(this::isReachable);
            if (reachable < each.quorum()) {
                return "only " + reachable + " of " + each.seats() + (each.owners() ? " masters" : " voters") + " can be reached";
            }
        }
        return "";
    }

    /** Why this node must not serve its slots yet; empty if it may. */
    private String ownDownReason() {
        if (state.data.isBehind()) {
            return "this master has restarted, and a replica may have more data";
        }
        String voters = state.voters.list().isNamed() ? "voters" : "masters";
        return confirming() ? "a majority of the " + voters + " has not confirmed the slots of this one yet" : "";
    }

    private void confirm() {
        if (!state.myself.ownsSlots()) {
            unconfirmedSinceMs = -1;
        } else if (state.voters.isMajority(node -> node == state.myself || node.answeredPingSentMs >= unconfirmedSinceMs)) {
            majoritySinceMs = majoritySinceMs < 0 ? state.nowMs : majoritySinceMs;
            // named voters run Granary, which sends its UPDATE before its pong
            if (state.ownerCount() == 1 || state.voters.list().isNamed()
                    || state.nowMs - majoritySinceMs >= OBJECTIONS_MS + state.voters.roundTripMs()) {
                unconfirmedSinceMs = -1;
            }
        }
    }

    /** Why not every slot is served; empty if all are. */
    private String uncovered() {
        if (!state.allOwned()) {
            return "not every slot has an owner";
        }
        for (Node node : state.nodes()) {
            if (node.is(NodeFlag.FAIL) && node.slotCount() > 0 && !hasSuccessor(node)) {
                return "node " + node + " has failed with " + node.slotCount() + " slot(s), and no replica takes over";
            }
        }
        return "";
    }

    /**
     * Whether a replica can still be expected to replace a failed primary. Redis stops serving all slots while one shard holds
     * its election. Here the other shards continue to serve for as long as an election may last.
     */
    private boolean hasSuccessor(Node failed) {
        if (state.nowMs - failed.failedMs > state.settings.electionMs()) {
            return false;
        }
        for (Node node : state.nodes()) {
            if (node.primary == failed && !node.isFailing()) {
                return true;
            }
        }
        return false;
    }
}
