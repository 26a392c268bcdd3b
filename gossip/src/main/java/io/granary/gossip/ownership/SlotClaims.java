package io.granary.gossip.ownership;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.OwnRole;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the slot claims of other nodes to this node's slot table (clusterUpdateSlotsConfigWith in Redis).
 *
 * <p>PROBLEM. There is no slot table that all nodes agree on. Each primary states in every heartbeat which slots it claims, and in which
 * config epoch, and each receiver keeps the best claim that it has seen for each slot. If it accepts too few claims, a slot keeps an owner
 * that is gone. If it accepts too many, a slot goes to a node with a stale claim, and the writes of the legitimate owner are lost.
 *
 * <p>RULE. A claim is accepted if the slot has no owner, or if its epoch is greater than the owner's. Equal epochs change nothing (see
 * {@link Epochs#resolveCollision}). The comparison uses the epoch in the message, never the greatest known epoch of the sender, because an
 * old message may still be in flight. The epoch of a slot thus only grows, and two nodes that have received the same claims in any order
 * agree.
 *
 * <p>EXCEPTIONS.
 * <ol>
 * <li>Gossip does not change a slot that is open here with SETSLOT IMPORTING, because the operator will report the end of its migration.
 * <li>A slot that its owner stops claiming stays with that owner, because clients must be redirected somewhere. It is marked as
 *     <em>abandoned</em>, so that it is not advertised to other nodes. So is a slot that its owner has claimed only in an earlier epoch.
 *     Any claim takes an abandoned slot, unless it is being handed over.
 * <li>A claimer with an older epoch than the owner's gets an UPDATE, because after a partition the owner itself may be unable to reach it.
 * <li>A primary that becomes a replica of its shard's new primary passes all its slots to that node at once.
 * </ol>
 *
 * <p>ONE PRIMARY PER SHARD. A primary follows its own replica that has replaced it, even if that replica claims only some of the slots. The
 * shard's history continues there, so the former primary has no better data for the other slots. If it kept them, the shard would have two
 * primaries, and one of them would stay contested. An equal shard ID does not prove such a failover: a replica may have been reset, and
 * then received slots by a migration. The source of that migration has seen the reset, but its other replicas may have missed it. They
 * therefore follow only when their primary does, or would if it had not failed ({@link OwnRole#followLeaderOfShard}).
 *
 * <p>WHEN A SLOT IS LOST, its keys are deleted here: the new owner has its own copy, or an operator has forced the change. If the keys were
 * kept, deleted data would reappear when the slot returns. Only the keys of a MIGRATING slot stay, because they have not moved yet (but see
 * {@link AbsentSource}).
 */
public final class SlotClaims {

    private final ClusterState state;
    private final Messages messages;
    private final OwnRole role;
    private final IgnoredClaims ignoredClaims;
    private final UnconfirmedClaims unconfirmed;
    private final RemoteGrants grants;
    private final AbsentSource absence;
    private final Departures departures;

    public SlotClaims(
            ClusterState state, Messages messages, OwnRole role, IgnoredClaims ignoredClaims, UnconfirmedClaims unconfirmed,
            RemoteGrants grants, AbsentSource absence, Departures departures) {
        this.state = state;
        this.messages = messages;
        this.role = role;
        this.ignoredClaims = ignoredClaims;
        this.unconfirmed = unconfirmed;
        this.grants = grants;
        this.absence = absence;
        this.departures = departures;
    }

    /** What a claim has changed. {@code expected} is true if all slots were being migrated to the claimer with SETSLOT. */
    private static final class Gain {
        private final Node claimer;
        private final @Nullable Node mine;
        private final Set<Node> succeeded = new LinkedHashSet<>();
        private int fromMine;
        private boolean any;
        private boolean expected = true;
        private boolean reopened;

        /** @param mine this node, or its primary; null if that is unknown */
        Gain(Node claimer, @Nullable Node mine) {
            this.claimer = claimer;
            this.mine = mine;
        }
    }

    /**
     * Applies the claim of a primary, from its own heartbeat or from another node's UPDATE.
     *
     * @param predecessor the primary that the claimer followed until this message; null if it was no replica
     */
    public void claimed(Node claimer, long epoch, SlotSet slots, @Nullable Node predecessor) {
        if (claimer == state.myself || (claimer.slots().equals(slots) && state.abandoned().isEmpty())) {
            return;
        }
        Node me = state.myself;
        Node mine = me.isPrimary() ? me : me.primary;
        SlotSet before = claimer.slots();
        state.abandon(before.minus(slots), true);
        boolean outdated = epoch < claimer.configEpoch();
        if (!outdated) {
            state.abandon(before.and(slots), false);
        }
        Gain gain = new Gain(claimer, mine);
        SlotSet wanted = changeable(ignoredClaims.withoutIgnored(slots.minus(before)), claimer);
        SlotSet unowned = wanted;
        for (Node owner : state.ownersOf(wanted)) {
            SlotSet part = owner.slots().and(wanted);
            unowned = unowned.minus(part);
            gain(gain, wonFrom(part, owner, claimer, epoch), owner);
        }
        gain(gain, unowned, null);
        if (outdated) {
            // An UPDATE would list these slots with the claimer's later epoch, and their true owner would delete its keys.
            state.abandon(claimer.slots().minus(before), true);
        }
        // This must come last, because the code above needs the sources of the open slots.
        gain.succeeded.forEach(owner -> state.succeeds(claimer, owner));
        store(gain);
        if (mine != null && gain.fromMine > 0 && !gain.reopened) {
            if (predecessor == me && mine == me && epoch > me.configEpoch()) {
                state.release(me.slots());
            }
            lost(claimer, mine, slots.size() == gain.fromMine);
        }
    }

    /**
     * The slots that gossip may change. Only the source's shard can claim a slot that is being imported. The replicas of the importing
     * node learn from that node that the slot has arrived. If the source has joined this shard, this node must learn of any other owner
     * ({@link Reclaims}).
     */
    private SlotSet changeable(SlotSet slots, Node claimer) {
        if (state.open.importing.isEmpty() || claimer == state.myself.primary) {
            return slots;
        }
        return slots.filter(slot -> {
            Node source = state.open.importing.get(slot);
            return source == null || state.hasJoined(source) || source.shard().equals(claimer.shard());
        });
    }

    /** Returns the slots of an owner to which the claimer has a better claim. */
    private SlotSet wonFrom(SlotSet slots, Node owner, Node claimer, long epoch) {
        return owner.configEpoch() < epoch
                ? slots
                : slots.and(state.abandoned()).minus(grants.reservedAgainst(claimer)).plus(unconfirmed.toReturn(slots, claimer, epoch));
    }

    /** Transfers slots from one owner to the claimer. The owner is null for unassigned slots. */
    private void gain(Gain gain, SlotSet slots, @Nullable Node owner) {
        if (slots.isEmpty()) {
            return;
        }
        gain.any = true;
        gain.expected &= isMovedTo(slots, gain.claimer);
        gain.reopened |= take(slots, owner, gain.claimer);
        if (owner != null) {
            gain.fromMine += owner == gain.mine ? slots.size() : 0;
            if (owner.shard().equals(gain.claimer.shard())) {
                gain.succeeded.add(owner);
            }
        }
    }

    /** Whether an operator was migrating all of these slots to the claimer. */
    private boolean isMovedTo(SlotSet slots, Node claimer) {
        return !state.open.migrating.isEmpty() && slots.filter(slot -> state.open.migrating.get(slot) == claimer).equals(slots);
    }

    /**
     * Makes the claimer the owner of the slots. Returns true if some of them are open here again, because this node has their
     * keys.
     */
    private boolean take(SlotSet slots, @Nullable Node owner, Node claimer) {
        SlotSet reopened = unconfirmed.reopen(slots, claimer);
        reopened.forEach(slot -> state.notice(
                "Slot " + slot + " belongs to " + claimer + " again, which did not know of its migration here: keeping its keys"));
        if (owner == state.myself) {
            SlotSet closed = slots.filter(slot -> !state.open.contains(slot));
            state.dropKeysFor(claimer, closed);
            if (!claimer.shard().equals(state.myself.shard())) {
                absence.lost(closed);
            }
        }
        if (owner == state.shardPrimary() && !claimer.shard().equals(state.myself.shard()) && !state.open.migrating.isEmpty()) {
            departures.record(claimer, slots.filter(state.open.migrating::containsKey));
        }
        if (claimer == state.myself.primary && !state.open.importing.isEmpty()) {
            slots.forEach(unconfirmed::arrived);
        }
        state.assign(slots, claimer);
        return !reopened.isEmpty();
    }

    private void store(Gain gain) {
        if (gain.any && gain.expected) {
            // This is the end of a migration. A node that loses it in a power failure claims the slot in an older epoch, and the others
            // correct it.
            state.changedWithoutFsync();
        } else if (gain.fromMine > 0) {
            state.changedDurably();
        } else if (gain.any) {
            state.learned(true);
        }
    }

    /** Called when this node, or its primary, has lost slots to the claimer, perhaps its last one. */
    private void lost(Node claimer, Node mine, boolean ownsNothingElse) {
        if (mine.slotCount() > 0 || !isSuccessor(claimer, mine, ownsNothingElse)) {
            return;
        }
        boolean sameShard = claimer.shard().equals(mine.shard());
        if (sameShard || (state.handOver.kept.isEmpty() && !state.open.mayHaveKeys()
                && !(mine == state.myself && state.data.isRecovering()))) {
            role.followSuccessor(claimer);
        } else if (mine == state.myself) {
            // The slots may still come back, or keys are left. The replicas wait, too, and then follow this node's choice.
            state.handOver.emptiedBy = claimer;
        }
    }

    /**
     * Whether the node that took a primary's last slot has replaced it. Then the primary and its replicas become replicas of
     * that node. Within a shard, this is how a failover ends. A node of another shard has got the slot because an operator
     * moved it, and the operator may not want replicas to change their shard.
     */
    private boolean isSuccessor(Node claimer, Node primary, boolean ownsNothingElse) {
        return claimer.shard().equals(primary.shard())
                || ownsNothingElse
                || state.settings.replicas().allowMigration();
    }

    /** Called for the newest heartbeat of a node, after its claim was applied. */
    public void onHeartbeat(Node sender, BusHeader header) {
        departures.onHeartbeat(sender, header);
    }

    /** Handles the reply to {@link Messages#requestConfirmation}. */
    public void onPong(Node node, BusHeader pong) {
        unconfirmed.onPong(node, pong);
    }

    /**
     * Sends an UPDATE on {@code link} for every node that owns, in a greater epoch, slots that the sender claims in {@code epoch}. If that
     * owner is this node, the UPDATE is sent only once the epoch is on disk.
     */
    public void correct(Link link, Node claimant, long epoch, SlotSet slots) {
        SlotSet disputed = slots.minus(claimant.slots()).minus(state.abandoned());
        for (Node owner : state.ownersOf(disputed)) {
            boolean stored = owner != state.myself || owner.configEpoch() == state.storedConfigEpoch;
            if (owner.configEpoch() > epoch && stored) {
                state.verbose("Node " + claimant + " has old slots configuration, sending an UPDATE message about " + owner);
                messages.update(link, owner);
            }
        }
    }

    /** Handles an UPDATE, whose sender knows a newer owner of slots that this node or another one has claimed. */
    public void updated(BusMessage.Update update) {
        Node node = state.node(update.node());
        if (node == null || node == state.myself || node.configEpoch() > update.configEpoch()) {
            return;
        }
        if (node.configEpoch() == update.configEpoch()) {
            moreClaimed(node, update);
            return;
        }
        Node predecessor = node.primary;
        promote(node);
        state.learnConfigEpoch(node, update.configEpoch());
        state.learnCurrentEpoch(update.configEpoch());
        state.changedDurably();
        claimed(node, update.configEpoch(), update.slots(), predecessor);
    }

    /**
     * The UPDATE has the epoch that this node already knows, but more slots. They are added to the known ones, because it is
     * unclear which slots the owner has given up since.
     */
    private void moreClaimed(Node node, BusMessage.Update update) {
        if (node.isPrimary()) {
            claimed(node, update.configEpoch(), node.slots().minus(state.abandoned()).plus(update.slots()), null);
        }
    }

    /** Makes a node a primary. */
    public void promote(Node node) {
        if (node.isPrimary()) {
            return;
        }
        node.shard(node.shard());
        state.attach(node, null);
        state.setRole(node, NodeFlag.PRIMARY);
        state.changedLazySave();
    }

    /**
     * Handles a node that reports itself as a replica, with the epoch and the slots of its primary. If it was a primary of the same shard,
     * it has been failed over, and its slots belong to its successor, except those that it had given away before. If it has moved to
     * another shard, its slots are released.
     *
     * @param primary null if it is unknown here
     */
    public void demote(Node node, @Nullable Node primary, BusHeader header) {
        long epoch = header.configEpoch();
        if (primary == state.myself && !state.myself.isPrimary()) {
            // This node would know if it had been elected.
            return;
        }
        if (node.isPrimary()) {
            Node successor = primary != null && primary.shard().equals(node.shard()) ? primary : null;
            if (successor != null && node.configEpoch() > epoch) {
                state.notice("Ignore stale message from " + node + ": it speaks of epoch " + epoch
                        + ", but its epoch is " + node.configEpoch());
                return;
            }
            if (successor != null) {
                promote(successor);
                newEpoch(successor, header);
                state.succeeds(successor, node);
            }
            // This node took its slots when it was elected, and would take any other slots away from their owners. The slots that a replica
            // lists for its primary do not count if this node knows a newer epoch of that primary.
            SlotSet claimed = primary != null && epoch < primary.configEpoch() ? SlotSet.EMPTY : header.slots();
            transferSlots(node, successor != state.myself ? successor : null, claimed);
            state.setRole(node, NodeFlag.REPLICA);
            state.changedDurably();
            if (successor != null && header.stamp() != null && !claimed.isEmpty()) {
                // This message resolves the contest of the node, so this node must also learn whether the successor has won slots of a
                // hand-over.
                claimed(successor, epoch, claimed, null);
            }
        } else if (!node.isReplica()) {
            state.setRole(node, NodeFlag.REPLICA);
        }
        if (primary != null && primary != node && node.primary != primary && !follows(primary, node)) {
            state.attach(node, primary);
            state.changedLazySave();
        }
    }

    /** Passes the slots of a demoted primary to its successor, which claims them, or releases them if the successor is null. */
    private void transferSlots(Node node, @Nullable Node successor, SlotSet claimed) {
        SlotSet left = node.slots();
        if (successor == null) {
            state.release(left);
        } else {
            state.assign(left, successor);
            state.abandon(left.minus(claimed), true);
        }
        state.out.log(
                left.isEmpty() ? Output.Level.VERBOSE : Output.Level.NOTICE,
                "Node " + node + " is no longer master of shard " + node.shard() + "; its " + left.size()
                        + " slot(s) went to " + (successor == null ? "no other node" : successor));
    }

    /**
     * Adopts a primary's new epoch. Slots that the primary no longer claims are marked as abandoned, because they must not be advertised as
     * its slots in this epoch.
     */
    private void newEpoch(Node primary, BusHeader header) {
        if (header.configEpoch() > primary.configEpoch() && primary != state.myself) {
            state.learnConfigEpoch(primary, header.configEpoch());
            state.abandon(primary.slots().minus(header.slots()), true);
        }
    }

    /** Whether a replica's chain of primaries leads to {@code node}. Such a cycle is not accepted. */
    private static boolean follows(Node replica, Node node) {
        Node step = replica;
        for (int steps = 0; step != null && steps < 8; steps++) {
            if (step == node) {
                return true;
            }
            step = step.primary;
        }
        return step != null;
    }
}
