package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The operator commands that change roles: CLUSTER REPLICATE, CLUSTER FAILOVER, and the part of CLUSTER RESET that ends
 * replication.
 */
public final class FailoverCommands {

    private final ClusterState state;
    private final OwnRole role;
    private final ManualFailover manual;
    private final Epochs epochs;

    public FailoverCommands(ClusterState state, OwnRole role, ManualFailover manual, Epochs epochs) {
        this.state = state;
        this.role = role;
        this.manual = manual;
        this.epochs = epochs;
    }

    /** Executes CLUSTER REPLICATE. Returns the reason for a refusal, or null. */
    public @Nullable String replicate(OperatorRequest.Replicate request) {
        Node node = state.node(request.id());
        if (node == null) {
            return "Unknown node " + request.id();
        }
        if (node == state.myself) {
            return "Can't replicate myself";
        }
        if (state.myself.witness || node.witness) {
            return (node.witness ? node : state.myself).refusalOfData();
        }
        if (node.isReplica()) {
            return "I can only replicate a master, not a replica.";
        }
        if (state.myself.isPrimary() && (state.myself.slotCount() > 0 || request.keysHeld())) {
            return "To set a master the node must be empty and without assigned slots.";
        }
        role.follow(node);
        return null;
    }

    /** Executes CLUSTER FAILOVER. Returns the reason for a refusal, or null. */
    public @Nullable String failover(OperatorRequest.FailoverKind kind) {
        Node primary = state.myself.primary;
        if (state.myself.isPrimary()) {
            return "You should send CLUSTER FAILOVER to a replica";
        }
        if (primary == null) {
            return "I'm a replica but my master is unknown to me";
        }
        boolean reachable = !primary.is(NodeFlag.FAIL) && primary.openLink() != null;
        switch (kind) {
            case AGREED -> {
                if (!reachable) {
                    return "Master is down or failed, please use CLUSTER FAILOVER FORCE";
                }
                manual.begin();
            }
            case FORCE -> {
                if (!state.data.replication().synced()) {
                    return "This replica has never synchronized with its master and has none of its data. "
                            + "Use CLUSTER FAILOVER TAKEOVER to promote it anyway";
                }
                manual.force();
                warnOfLoss(kind, primary);
            }
            case TAKEOVER -> {
                state.notice("Taking over the master (user request).");
                warnOfLoss(kind, primary);
                epochs.bumpForTakeover();
                state.failover.forced = true;
                state.failover.tookOver = true;
                role.replace(primary, primary.slots());
            }
        }
        return null;
    }

    /** These commands bypass the write quorum. The offsets of the other nodes are those of their last messages. */
    private void warnOfLoss(OperatorRequest.FailoverKind kind, Node primary) {
        if (state.settings.replicas().writeQuorum()) {
            Node best = state.nodes().stream().filter(node -> node != state.myself && node.shard().equals(primary.shard()))
                    .max(Comparator.comparingLong(node -> node.offset)).orElse(primary);
            state.warning("CLUSTER FAILOVER " + kind + " discards the acknowledged writes after my offset " + state.myself.offset
                    + ". Node " + best + " last reported offset " + best.offset);
        }
    }

    /**
     * CLUSTER RESET and CLUSTER REPLICATE NO ONE turn a replica into a primary in a new shard of its own. Returns true if this node
     * was a replica: then the caller deletes its data.
     */
    public boolean leaveShard() {
        manual.reset();
        boolean replica = state.myself.isReplica();
        if (replica) {
            role.becomePrimary();
            state.myself.shard(NodeId.randomHex(state.random));
            // Other nodes know a replica by the config epoch of its primary, and would not confirm a claim in a lower one.
            epochs.bump();
        }
        return replica;
    }
}
