package io.granary.gossip.failover;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import org.jspecify.annotations.Nullable;

/**
 * The role of this node: a primary, or the replica of a specific primary. Every role change happens here.
 *
 * <p>After every input, this class determines which primary the node should follow, and outputs a change if that differs from its last
 * output. A new primary, a primary with a new address and a start from the nodes file are therefore the same case, and code that changes
 * the state does not have to notify replication.
 *
 * <p>The order of the outputs matters. A promoted node accepts writes before the view shows its new role, because clients that follow the
 * view would otherwise reach a node that rejects writes. A demoted node shows its new role in the view before it follows the new primary,
 * so that its clients are redirected. Writes that were paused for a failover resume after that.
 */
public final class OwnRole {

    private final ClusterState state;
    private final Messages messages;
    private final ManualFailover manual;

    /** The last output that made replication follow a primary; null while this node is a primary, as at the start. */
    private Output.@Nullable Follow published;

    /** Replication may follow the new primary only when the save of this generation is on disk. */
    private long storedFrom;

    /**
     * The offset of the new primary when this node began to follow it. This node's data beyond that offset has diverged, so it does not
     * count when replicas compare their offsets.
     */
    private long forkOffset = Long.MAX_VALUE;

    /**
     * Whether {@link #forkOffset} is certain. This node may learn of its new primary from other nodes, and then knows only an earlier
     * offset that the primary reported as a replica. If this node advertised so little data, a primary that has lost its own data would not
     * wait for it. The offset is also uncertain after a start, because the files of a replica may predate its last full sync.
     */
    private boolean forkKnown;

    public OwnRole(ClusterState state, Messages messages, ManualFailover manual) {
        this.state = state;
        this.messages = messages;
        this.manual = manual;
    }

    /**
     * Makes this node, which must not own slots, a replica of the given primary. It keeps the keys of slots that it has just lost:
     * replication decides whether they are a prefix of the primary's history.
     */
    void follow(Node primary) {
        Node me = state.myself;
        if (primary == me || me.ownsSlots()) {
            throw new IllegalStateException(me + " with " + me.slotCount() + " slots can't follow " + primary);
        }
        // The new primary sends its open slots after the sync. Until then, this node must remember that keys have left its shard.
        state.open.importing.clear();
        if (!me.shard().equals(primary.shard())) {
            state.open.migrating.clear();
            state.data.becomeNewcomer();
        }
        storedFrom = state.data.isNewcomer() ? state.out.nextGeneration() : storedFrom;
        if (me.primary != primary) {
            boolean handedOver = state.failover.successor == primary && state.failover.pausedOffset >= 0;
            forkKnown = handedOver || revealsFork(primary);
            forkOffset = handedOver ? state.failover.pausedOffset : forkOf(primary);
            state.data.primaryChanged();
        }
        if (me.isPrimary()) {
            state.failover.demotedFrom = state.out.nextGeneration();
        }
        state.setRole(me, NodeFlag.REPLICA);
        state.attach(me, primary);
        if (state.data.isNewcomer()) {
            replicated(ReplicationStatus.UNLINKED);
        }
        state.failover.replacedPrimary = null;
        state.cancelKeyDrops();
        manual.reset();
        state.changedDurably();
        messages.broadcastPong();
    }

    /** The offset of a primary that has lost data says nothing about the history that it wrote. */
    private static boolean revealsFork(Node primary) {
        return primary.offsetOfPrimary && !primary.behind;
    }

    private long forkOf(Node primary) {
        return !forkKnown || primary.offset == 0 ? Long.MAX_VALUE : primary.offset;
    }

    /** Records the replication status, and the offset up to which this node's data belongs to the history of its shard. */
    public void replicated(ReplicationStatus status) {
        Node me = state.myself;
        boolean inSync = followsPrimary() && status.synced() && status.linked();
        if (inSync && me.primary != null) {
            // all data is now the primary's, even if the primary returns at another address and has no link yet
            forkKnown = true;
            forkOffset = Long.MAX_VALUE;
        } else if (!forkKnown && me.primary != null && revealsFork(me.primary)) {
            forkKnown = true;
            forkOffset = forkOf(me.primary);
        }
        if (state.data.isNewcomer() && (me.isReplica() ? inSync : state.data.mayServe())) {
            state.data.arrive();
            state.changedDurably();
        }
        state.data.replicated(status, inSync ? Long.MAX_VALUE : forkOffset);
    }

    /**
     * Caps the advertised offset of a replica that is not in sync yet, or of a primary that is behind, below that of each node of its shard
     * with a later history. Its own offset may be higher, but only through divergent writes. Called after every input, before an election
     * can start.
     */
    public void capDivergentOffset() {
        Node me = state.myself;
        if (me.isReplica() ? !state.data.replication().linked() : state.data.isBehind()) {
            for (Node node : state.nodes()) {
                if (me.hasEarlierHistoryThan(node) && node.shard().equals(me.shard())) {
                    state.data.capOffsetBelow(node);
                }
            }
        }
    }

    /** Whether replication already follows this node's current primary. If not, its status may describe the previous one. */
    private boolean followsPrimary() {
        Node primary = state.myself.primary;
        return primary == null || (published != null && published.primary().equals(primary.id));
    }

    /** Follows the node that has taken the last slot of this node or of its primary. This is logged, because it costs a primary. */
    public void followSuccessor(Node successor) {
        state.notice("Configuration change detected. Reconfiguring myself as a replica of " + successor);
        follow(successor);
    }

    /**
     * Replaces the primary. This node already has its new config epoch, and takes the primary's slots that were in its vote request. It
     * announces this when the change is on disk (see {@link Epochs#saved}). Until then, its messages describe it as a replica.
     */
    void replace(Node predecessor, SlotSet requested) {
        Node me = state.myself;
        becomePrimary();
        state.release(predecessor.slots().minus(requested));
        state.assign(predecessor.slots(), me);
        state.failover.elected = true;
        state.failover.wonTerm = me.configEpoch();
        // The old primary may have crashed before it announced the end of these migrations.
        state.open.importing.keySet().removeIf(slot -> state.owner(slot) == me);
        manual.reset();
        if (me.configEpoch() == state.storedConfigEpoch) {
            messages.broadcastPong();
        } else {
            state.failover.replacedPrimary = predecessor;
        }
        state.changedDurably();
    }

    /** Makes this node a primary without slots. */
    void becomePrimary() {
        Node me = state.myself;
        me.shard(me.shard());
        state.attach(me, null);
        state.setRole(me, NodeFlag.PRIMARY);
        state.changedDurably();
    }

    /**
     * If this node's primary has become a replica itself, follows the new primary directly. Otherwise a primary that loses its last slot
     * would leave its replicas chained to another replica. Two simultaneous takeovers can create a cycle of replicas, which an operator
     * must resolve.
     */
    public void leaveDemotedPrimary() {
        Node primary = state.myself.primary;
        Node next = primary == null ? null : primary.primary;
        if (next != null && next != state.myself && next.isPrimary()) {
            state.notice("I'm a sub-replica! Reconfiguring myself as a replica of grandmaster " + next);
            follow(next);
        }
    }

    /**
     * Makes a primary that has only slots of open hand-overs follow the node that leads its shard in a later epoch. The primary may not
     * have seen its successor take its last slot, if the successor had already given that slot away or left it to the source. If it kept
     * slots, the shard would have two primaries, and one of them would stay contested.
     *
     * <p>A replica does the same on behalf of a failed primary. Otherwise it would be elected for the remaining slots, next to the
     * successor. The shard loses no data. The successor was elected with each imported slot whose claim a majority has confirmed, and the
     * source keeps the keys of the others. The successor has also inherited each open grant, and keeps its keys until the target accepts
     * it. A replica that has no message from the successor itself stays with its primary, but does not campaign ({@link Election}).
     *
     * <p>A primary, too, must have a message from the successor, or have lost slots to it. Otherwise it might discard its data for a
     * replica that has left the shard.
     */
    public void followLeaderOfShard() {
        Node me = state.myself;
        Node former = me.primary != null && me.primary.isFailing() ? me.primary : me;
        Node successor = successorExceptHandOvers(former);
        // An UPDATE carries the epoch of a node, but not its shard ID.
        boolean lostSlots = former == me && me.succeededEpoch > me.configEpoch();
        if (successor != null && (successor.shardEpoch > former.configEpoch() || lostSlots)) {
            state.release(former.slots());
            followSuccessor(successor);
        }
    }

    /** The node that appears to have replaced a primary of this shard which has only slots of open hand-overs left; otherwise null. */
    @Nullable Node successorExceptHandOvers(Node former) {
        boolean onlyHandOverSlots = former.isPrimary() && state.handOver.claimed.plus(state.handOver.kept).containsAll(former.slots());
        if (onlyHandOverSlots && !former.ownsSlots() && state.open.mayHaveKeys()) {
            // the shard has only keys of slots that migrate key by key, so the successor has no slots either
            return state.nodes().stream().filter(node -> node != former && node.isPrimary() && node.configEpoch() > former.configEpoch()
                    && node.shard().equals(former.shard())).findFirst().orElse(null);
        }
        return onlyHandOverSlots ? state.successorOf(former, former.configEpoch() + 1) : null;
    }

    /**
     * Outputs a promotion of this node. Called before the view is updated. A primary that was a replica in its nodes file waits until it
     * may serve, because a promotion makes its data the latest history.
     */
    public void publishPromotion() {
        if (published != null && state.myself.isPrimary() && !state.data.isBehind()) {
            published = null;
            if (state.failover.forced) {
                state.data.forced();
            }
            state.out.add(new Output.Promote(state.myself.configEpoch()));
        }
    }

    /**
     * Outputs the primary that this node must follow. Called after the view was updated. A node that joins another shard loads that shard's
     * data only when its new membership is on disk. Otherwise, after a crash, it would mistake the data for that of its old shard.
     */
    public void publishDemotion() {
        Node primary = state.myself.primary;
        if (primary == null || primary.ip.isEmpty()) {
            return;
        }
        Output.Follow wanted = new Output.Follow(
                primary.id, primary.ip, state.settings.tlsReplication() ? primary.tlsPort : primary.port);
        if ((published == null || !wanted.isAs(published)) && state.out.isStored(storedFrom)) {
            published = wanted;
            state.out.add(wanted);
        }
    }
}
