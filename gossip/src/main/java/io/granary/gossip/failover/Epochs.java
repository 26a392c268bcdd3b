package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Map;
import java.util.TreeMap;

/**
 * The two counters that order all changes of the cluster. The current epoch is the cluster's logical clock: each node takes
 * over the greatest one that it hears, and an election begins by adding one. The config epoch belongs to one primary and is
 * the version of its claims: if two primaries claim a slot, the one with the greater config epoch owns it.
 */
public final class Epochs {

    private final ClusterState state;
    private final Messages messages;
    private final HigherEpoch higher;

    /** This node's config epoch in each save that is on its way to the disk. */
    private final TreeMap<Long, Long> saving = new TreeMap<>();

    public Epochs(ClusterState state, Messages messages, HigherEpoch higher) {
        this.state = state;
        this.messages = messages;
        this.higher = higher;
    }

    /**
     * Takes over the current epoch and the config epoch in a member's message. If the config epoch has grown, this node marks
     * the slots that the sender no longer claims as abandoned. It must not tell others that the sender owns them in the new
     * epoch.
     */
    public void heard(Node sender, BusHeader header) {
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
     * Gives this node the next config epoch without a vote. Returns false if the node already has the greatest one, or must
     * keep its epoch. An operator's tool needs this when it closes a migrated slot: a vote for each of thousands of slots would
     * take too long. Two nodes may take the same epoch at once. {@link #partFrom} then separates them.
     */
    public boolean bump() {
        if (!mayBump()) {
            return false;
        }
        state.takeConfigEpoch(greatest() + 1);
        state.notice("New configEpoch set to " + state.myself.configEpoch());
        return true;
    }

    boolean mayBump() {
        return !state.handOver.epochBound && (state.myself.configEpoch() == 0 || state.myself.configEpoch() != greatest());
    }

    private long greatest() {
        return Math.max(state.currentEpoch(), state.greatestConfigEpoch());
    }

    /** A save begins that holds this node's epoch. */
    public void saving(long generation) {
        saving.put(generation, state.myself.configEpoch());
    }

    /** A save failed. The epoch in it counts as stored only when a later save succeeds. */
    public void saveFailed(long generation) {
        saving.headMap(generation, true).clear();
    }

    /**
     * A save is on disk. The epoch in it may now be told, and is told to all nodes at once. If an epoch were told earlier
     * and lost in a crash, all nodes but its owner would remember it, and the owner's claims would look out of date.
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
                state.failover.succeeded = null;
            }
            messages.broadcastClaims();
        }
    }

    /**
     * Separates two primaries that have the same config epoch.
     *
     * <p>BACKGROUND. An election cannot give one epoch to two nodes, as each needs a majority and a voter has one vote per
     * epoch. But epochs are also taken without a vote: by {@link #bump} at the end of a migration, by a takeover that an
     * operator forces, and at the start, where every node of a new cluster has epoch 0 unless it was given another. A
     * failover may take the same number at that moment. Equal epochs do no harm while the nodes own different slots. But
     * "the greater epoch owns the slot" decides nothing between equals. Both claimants would keep the slot for ever, every
     * other node would believe the one that it heard first, and clients would write to both. So equal epochs must not last,
     * whatever their cause.
     *
     * <p>BEHAVIOR. The node with the smaller node ID moves: it adds one to the greatest epoch that it knows and takes the
     * result. A majority must agree first ({@link HigherEpoch}), since a replica of this node may be about to take the same
     * number with the votes of a majority. The other node does nothing.
     *
     * <p>WHY IT ENDS. A node that moves takes a number greater than all that it has heard of, so it leaves the group of
     * equals for good. The node with the greatest ID in the group never moves. Every other node hears sooner or later from
     * a member of the group with a greater ID, as each heartbeat carries the epoch. Two nodes that move at the same moment
     * may meet again in the next number, but their group is smaller by at least the node that stayed. So all epochs differ
     * after at most as many rounds as there are primaries. If both nodes moved, they could chase each other for ever. If
     * neither moved, nothing would change.
     *
     * <p>While a hand-over of slots is open, this node keeps its epoch. Nothing is lost, since the two nodes meet again.
     * It also keeps it during an import. The targets of a rebalance take the same epoch at the same moment, and each further one would
     * make their sources ask the voters again.
     *
     * <p>The new number is told to others only when it is on disk (see {@link #saved}).
     */
    public void partFrom(Node sender, long senderConfigEpoch) {
        Node me = state.myself;
        if (!me.isPrimary() || !sender.isPrimary() || senderConfigEpoch != me.configEpoch() || state.handOver.epochBound) {
            return;
        }
        if (sender.id.compareTo(me.id) <= 0 || state.handOver.imports) {
            return;
        }
        state.verbose("WARNING: configEpoch collision with node " + sender + " in " + me.configEpoch());
        higher.wantAfterGrants();
    }
}
