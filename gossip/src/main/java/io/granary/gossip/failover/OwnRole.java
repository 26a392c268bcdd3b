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
 * The role of this node: a primary, or the replica of a certain primary. Every change of the role happens here.
 *
 * <p>After every input, this class determines which primary the node should follow. If replication was last told something
 * else, it reports the change. So a new primary, a primary with a new address and a start from the nodes file are all the same
 * case, and no code that changes the state has to remember to report it.
 *
 * <p>The order matters. A promoted node accepts writes before the view shows its new role, because clients that believe the view
 * would otherwise find a node that refuses writes. A demoted node shows its new role in the view before it follows the new
 * primary, so that its clients are redirected. Writes that were paused for a failover continue after that.
 */
public final class OwnRole {

    private final ClusterState state;
    private final Messages messages;
    private final ManualFailover manual;

    /** The primary that replication was last told to follow; null if this node leads, as at the start. */
    private Output.@Nullable Follow told;

    /** Replication may be told which primary to follow only when this save is on disk. */
    private long storedFrom;

    /**
     * The offset of the new primary when this node began to follow it. Data of this node beyond that offset belongs to a
     * history that does not continue. So it does not count when replicas compare how much data they have.
     */
    private long forkedAt = Long.MAX_VALUE;

    /**
     * Whether that offset is certain. This node may hear of its new primary from others, and knows only an offset that the primary has
     * told earlier, as a replica. If this node then said that it has so little data, a primary that has lost its own would not wait
     * for it. After a start it is not certain either: the files of a replica may be from before its last full sync.
     */
    private boolean forkKnown;

    public OwnRole(ClusterState state, Messages messages, ManualFailover manual) {
        this.state = state;
        this.messages = messages;
        this.manual = manual;
    }

    /**
     * Makes this node a replica of the given primary. This node must not own slots. It keeps the keys of slots that it has just
     * lost: replication decides whether they are the beginning of the primary's data.
     */
    void follow(Node primary) {
        Node me = state.myself;
        if (primary == me || me.ownsSlots()) {
            throw new IllegalStateException(me + " with " + me.slotCount() + " slots can't follow " + primary);
        }
        // The new primary tells its open slots after the sync. Until then, this node must not forget that keys have left its shard.
        state.open.importing.clear();
        if (!me.shard().equals(primary.shard())) {
            state.open.migrating.clear();
            state.data.becomeNewcomer();
        }
        storedFrom = state.data.isNewcomer() ? state.out.nextGeneration() : storedFrom;
        if (me.primary != primary) {
            boolean handedOver = state.failover.successor == primary && state.failover.pausedOffset >= 0;
            forkKnown = handedOver || tellsFork(primary);
            forkedAt = handedOver ? state.failover.pausedOffset : forkOf(primary);
            state.data.primaryChanged();
        }
        if (me.isPrimary()) {
            state.failover.demotedFrom = state.out.nextGeneration();
        }
        state.becomes(me, NodeFlag.REPLICA);
        state.attach(me, primary);
        if (state.data.isNewcomer()) {
            replicated(ReplicationStatus.UNLINKED);
        }
        state.failover.succeeded = null;
        state.keepLostKeys();
        manual.reset();
        state.changedDurably();
        messages.broadcastPong();
    }

    /** A primary that has lost data tells an offset that says nothing about the history that it led. */
    private static boolean tellsFork(Node primary) {
        return primary.offsetOfPrimary && !primary.behind;
    }

    private long forkOf(Node primary) {
        return !forkKnown || primary.offset == 0 ? Long.MAX_VALUE : primary.offset;
    }

    /** Notes the state of replication, and up to which offset the data of this node belong to the history of its shard. */
    public void replicated(ReplicationStatus status) {
        Node me = state.myself;
        boolean inStep = followsPrimary() && status.synced() && status.linked();
        if (inStep && me.primary != null) {
            // all data are the primary's now, also if it comes back at another address and there is no link to it yet
            forkKnown = true;
            forkedAt = Long.MAX_VALUE;
        } else if (!forkKnown && me.primary != null && tellsFork(me.primary)) {
            forkKnown = true;
            forkedAt = forkOf(me.primary);
        }
        if (state.data.isNewcomer() && (me.isReplica() ? inStep : state.data.mayServe())) {
            state.data.arrive();
            state.changedDurably();
        }
        state.data.replicated(status, inStep ? Long.MAX_VALUE : forkedAt);
    }

    /**
     * A replica that is not in step yet, and a primary that is behind, tell less than each node of their shard that has a later history.
     * Their own offset may be higher, with writes that the shard has given up. To be called after every input, before an election may
     * begin.
     */
    public void yieldToLaterHistories() {
        Node me = state.myself;
        if (me.isReplica() ? !state.data.replication().linked() : state.data.isBehind()) {
            for (Node node : state.nodes()) {
                if (me.hasEarlierHistoryThan(node) && node.shard().equals(me.shard())) {
                    state.data.yieldTo(node);
                }
            }
        }
    }

    /** Whether replication already follows this node's present primary. If not, its status may be about the former one. */
    private boolean followsPrimary() {
        Node primary = state.myself.primary;
        return primary == null || (told != null && told.primary().equals(primary.id));
    }

    /**
     * Follows the node that has taken the last slot of this node, or of its primary. The log says so, because an operator would
     * miss the primary.
     */
    public void followSuccessor(Node successor) {
        state.notice("Configuration change detected. Reconfiguring myself as a replica of " + successor);
        follow(successor);
    }

    /**
     * Replaces the primary. This node already has its new config epoch, and takes those of the primary's slots that it has
     * asked the voters for. Other nodes hear of it when the change is on disk (see {@link Epochs#saved}). Until then this node
     * continues to speak as a replica.
     */
    void succeed(Node predecessor, SlotSet asked) {
        Node me = state.myself;
        lead();
        state.release(predecessor.slots().minus(asked));
        state.assign(predecessor.slots(), me);
        state.failover.elected = true;
        state.failover.wonTerm = me.configEpoch();
        // The old primary may have died before it could tell that these moves are over.
        state.open.importing.keySet().removeIf(slot -> state.owner(slot) == me);
        manual.reset();
        if (me.configEpoch() == state.storedConfigEpoch) {
            messages.broadcastPong();
        } else {
            state.failover.succeeded = predecessor;
        }
        state.changedDurably();
    }

    /** Makes this node a primary without slots. */
    void lead() {
        Node me = state.myself;
        me.shard(me.shard());
        state.attach(me, null);
        state.becomes(me, NodeFlag.PRIMARY);
        state.changedDurably();
    }

    /**
     * If this node's primary has become a replica itself, this node follows the new primary directly. Otherwise, a primary that
     * has lost its last slot would leave its replicas behind a node that is itself only a replica. Two takeovers at once can
     * create a ring of replicas. An operator has to resolve it.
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
     * A primary that has no slots but those that are being handed over follows the node that leads its shard in a later
     * epoch. It may not have seen its successor take its last slot, if the successor had given that slot away before or has
     * left it to the source. If it kept slots, the shard would have two primaries, and one of them would stay contested.
     *
     * <p>A replica does the same in place of a primary that has failed. Otherwise it would be elected for the rest of the slots, beside the
     * successor. The shard loses nothing. The successor was elected with each arriving slot whose claim a majority has confirmed, and the
     * source keeps the keys of the others. The successor has also inherited each open grant, and keeps its keys until the target says yes.
     * If the replica has not heard the successor itself, it stays with its primary, but does not stand for election ({@link Election}).
     *
     * <p>A primary, too, must have heard the successor itself, or have lost slots to it. Otherwise it might give up its data for a replica
     * that has left the shard.
     */
    public void followLeaderOfShard() {
        Node me = state.myself;
        Node former = me.primary != null && me.primary.isFailing() ? me.primary : me;
        Node successor = successorBesideHandOvers(former);
        // An UPDATE tells the epoch of a node, but not its shard ID.
        boolean lostSlots = former == me && me.succeededEpoch > me.configEpoch();
        if (successor != null && (successor.shardEpoch > former.configEpoch() || lostSlots)) {
            state.release(former.slots());
            followSuccessor(successor);
        }
    }

    /** The node that seems to have replaced a primary of this shard which has only slots of open hand-overs left; otherwise null. */
    @Nullable Node successorBesideHandOvers(Node former) {
        boolean keepsNoOthers = former.isPrimary() && state.handOver.claimed.plus(state.handOver.kept).containsAll(former.slots());
        if (keepsNoOthers && !former.ownsSlots() && state.open.mayHaveKeys()) {
            // the shard has only keys of slots that move key by key, so the successor has no slots either
            return state.nodes().stream().filter(node -> node != former && node.isPrimary() && node.configEpoch() > former.configEpoch()
                    && node.shard().equals(former.shard())).findFirst().orElse(null);
        }
        return keepsNoOthers ? state.successorOf(former, former.configEpoch() + 1) : null;
    }

    /**
     * Reports a promotion of this node. To be called before the view is updated. A primary that was a replica in its nodes file waits until
     * it may serve, because a promotion makes its data the latest history.
     */
    public void tellPromotion() {
        if (told != null && state.myself.isPrimary() && !state.data.isBehind()) {
            told = null;
            state.out.add(new Output.Promote(state.myself.configEpoch()));
        }
    }

    /**
     * Reports which primary this node has to follow. To be called after the view was updated. A node that joins another shard
     * loads that shard's data only when its new membership is on disk. Otherwise it would take the data for that of its old
     * shard after a crash.
     */
    public void tellDemotion() {
        Node primary = state.myself.primary;
        if (primary == null || primary.ip.isEmpty()) {
            return;
        }
        Output.Follow wanted = new Output.Follow(
                primary.id, primary.ip, state.settings.tlsReplication() ? primary.tlsPort : primary.port);
        if ((told == null || !wanted.isAs(told)) && state.out.isStored(storedFrom)) {
            told = wanted;
            state.out.add(wanted);
        }
    }
}
