package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.TreeMap;

/**
 * The two counters that order all changes of the cluster. The current epoch is the cluster's logical clock, like a Raft term: each node
 * adopts the greatest one that it sees, and an election begins by incrementing it. The config epoch is the version of one primary's claims:
 * if two primaries claim a slot, the greater config epoch wins.
 */
public final class Epochs {

    private final ClusterState state;
    private final Messages messages;
    private final EpochBump epochBump;

    /** This node's config epoch in each save that is in progress, by the generation of the save. */
    private final TreeMap<Long, Long> saving = new TreeMap<>();

    public Epochs(ClusterState state, Messages messages, EpochBump epochBump) {
        this.state = state;
        this.messages = messages;
        this.epochBump = epochBump;
    }

    /**
     * Adopts the current epoch and the config epoch of a member's message. If the config epoch has grown, the slots that the sender no
     * longer claims are marked as abandoned, because this node must not advertise them as the sender's in the new epoch.
     */
    public void onMessage(Node sender, BusHeader header) {
        if (header.currentEpoch() > state.currentEpoch()) {
            state.learnCurrentEpoch(header.currentEpoch());
            state.changed();
        }
        if (header.configEpoch() > sender.configEpoch()) {
            state.learnConfigEpoch(sender, header.configEpoch());
            state.abandon(sender.slots().minus(header.slots()), true);
            state.learned(true);
        }
    }

    /**
     * Gives this node the next config epoch without a vote. Returns false if the node already has the greatest one, or must keep its epoch.
     * Resharding tools need this when they close a migrated slot, because an election for each of thousands of slots would take too long.
     * If two nodes take the same epoch at once, {@link #resolveCollision} separates them.
     */
    public boolean bump() {
        if (!mayBump()) {
            return false;
        }
        takeNext();
        return true;
    }

    /**
     * As {@link #bump}, but also if this replica already has the greatest epoch. The other nodes know it as a replica in that epoch, so a
     * primary that cannot reach it would ignore each UPDATE about its promotion, and keep the slots.
     */
    void bumpForTakeover() {
        if (!state.handOver.epochPinned) {
            takeNext();
        }
    }

    private void takeNext() {
        state.takeConfigEpoch(greatest() + 1);
        state.notice("New configEpoch set to " + state.myself.configEpoch());
    }

    boolean mayBump() {
        return !state.handOver.epochPinned && (state.myself.configEpoch() == 0 || state.myself.configEpoch() != greatest());
    }

    private long greatest() {
        return Math.max(state.currentEpoch(), state.greatestConfigEpoch());
    }

    /** Records that a save with this node's epoch has started. */
    public void saving(long generation) {
        saving.put(generation, state.myself.configEpoch());
    }

    /** A save failed. The epoch in it counts as stored only when a later save succeeds. */
    public void saveFailed(long generation) {
        saving.headMap(generation, true).clear();
    }

    /**
     * Publishes the epoch of a completed save to all nodes at once. If an epoch were published before its save and lost in a crash, all
     * nodes but its owner would remember it, and the owner's claims would appear outdated.
     */
    public void saved(long generation) {
        Map.Entry<Long, Long> stored = saving.floorEntry(generation);
        if (stored == null) {
            return;
        }
        saving.headMap(generation, true).clear();
        if (stored.getValue() != state.storedConfigEpoch) {
            state.storedConfigEpoch = stored.getValue();
            if (state.storedConfigEpoch == state.myself.configEpoch()) {
                state.failover.replacedPrimary = null;
            }
            messages.broadcastClaims();
        }
    }

    /**
     * Separates two primaries that have the same config epoch (clusterHandleConfigEpochCollision in Redis).
     *
     * <p>BACKGROUND. An election cannot give one epoch to two nodes, because each needs a majority and a voter has one vote per epoch. But
     * epochs are also taken without a vote: by {@link #bump} at the end of a migration, by CLUSTER FAILOVER TAKEOVER, and in a new cluster,
     * where every node has epoch 0 unless it was given another. A failover may take the same number at that moment. Equal epochs are
     * harmless while the nodes own different slots, but they cannot resolve a conflict. Both claimants would keep the slot forever, every
     * other node would believe the claim that it received first, and clients would write to both. Equal epochs must therefore not persist,
     * whatever their cause.
     *
     * <p>BEHAVIOR. The node with the smaller node ID takes the greatest epoch that it knows, plus one. A majority must approve first
     * ({@link EpochBump}), because a replica of this node may be about to win an election in that epoch. The other node does nothing.
     *
     * <p>CONVERGENCE. The new epoch is greater than all that the node has seen, so the node leaves the colliding group permanently. The
     * node with the greatest ID in the group never changes its epoch. Every other node eventually receives a heartbeat from a member of the
     * group with a greater ID. Two nodes that change at the same moment may collide again in the next epoch, but their group lacks at least
     * the node that stayed. All epochs therefore differ after at most as many rounds as there are primaries. If both nodes changed their
     * epochs, they could collide forever, and if neither did, the collision would remain.
     *
     * <p>This node keeps its epoch while a hand-over of slots is open, because a later heartbeat detects the collision again. It also keeps
     * it during an import: the targets of a rebalance take the same epoch at the same moment, and each further epoch would make their
     * sources query the voters again.
     *
     * <p>The new epoch is published only when it is on disk (see {@link #saved}).
     */
    public void resolveCollision(Node sender, long senderConfigEpoch) {
        Node me = state.myself;
        if (!me.isPrimary() || !sender.isPrimary() || senderConfigEpoch != me.configEpoch() || state.handOver.epochPinned) {
            return;
        }
        if (sender.id.compareTo(me.id) <= 0 || state.handOver.imports) {
            return;
        }
        state.verbose("WARNING: configEpoch collision with node " + sender + " in " + me.configEpoch());
        epochBump.requestAfterGrants();
    }
}
