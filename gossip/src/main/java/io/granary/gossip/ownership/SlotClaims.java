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
 * Who owns which slot, according to this node.
 *
 * <p>THE DANGER. There is no table of slots that all nodes agree on. Each primary says in every heartbeat which slots it
 * claims, and in which config epoch. Each receiver keeps the best claim that it has heard for each slot. If it believes too
 * little, a slot keeps an owner that is gone. If it believes too much, a slot goes to a node whose claim is out of date,
 * and the writes of the rightful owner are lost.
 *
 * <p>THE RULE. A claim is accepted if the slot has no owner, or if its epoch is greater than the owner's. Equal epochs
 * change nothing (see {@link Epochs#partFrom}). The epoch compared is the one in the message, never the greatest that was
 * heard of the sender: an old message may still be on its way. So the epoch of a slot only grows, and two nodes that have
 * heard the same claims in any order agree.
 *
 * <p>THE FOUR EXCEPTIONS. (1) Gossip does not change a slot that is open here with SETSLOT IMPORTING, since the operator who
 * moves it will say when it is done. (2) A slot that its owner stops to claim stays with it, because clients must be sent somewhere.
 * It is marked as abandoned, so that no node is told of it as a fact. So is a slot that its owner has claimed only in an earlier epoch.
 * Any claim takes it, unless it is being handed over. (3) A claimer with an older epoch than the owner's is told by UPDATE who owns the
 * slot, because after a partition the owner itself may not be able to tell.
 * (4) A primary that becomes a replica of its shard's new primary hands over all slots at once.
 *
 * <p>ONE PRIMARY FOR EACH SHARD. A primary follows its own replica that has taken its place, even if that replica claims only some of the
 * slots. The shard's history continues there, so the former primary has no better data for the other slots. If it kept them, the
 * shard would have two primaries, and one of them would stay contested. An equal shard ID is no proof of such a failover: a replica may
 * have been reset, and got slots by a move. The source of such a move has seen the reset, but its other replicas may have missed it. So
 * they follow only when their primary does, or would do if it had not failed ({@link OwnRole#followLeaderOfShard}).
 *
 * <p>WHEN A SLOT IS LOST, its keys are deleted here: the new owner has its own copy, or an operator has forced the change.
 * If the keys were kept, deleted data would reappear when the slot returns. Only the keys of a slot that is MIGRATING stay, because
 * they have not moved yet (but see {@link AbsentSource}).
 */
public final class SlotClaims {

    private final ClusterState state;
    private final Messages messages;
    private final OwnRole role;
    private final IgnoredClaims ignoredClaims;
    private final UnconfirmedClaims unconfirmed;
    private final RemoteGrants grants;
    private final AbsentSource absence;

    public SlotClaims(
            ClusterState state, Messages messages, OwnRole role, IgnoredClaims ignoredClaims, UnconfirmedClaims unconfirmed,
            RemoteGrants grants, AbsentSource absence) {
        this.state = state;
        this.messages = messages;
        this.role = role;
        this.ignoredClaims = ignoredClaims;
        this.unconfirmed = unconfirmed;
        this.grants = grants;
        this.absence = absence;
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

        /** @param mine this node, or the primary that it follows, null where it knows none */
        Gain(Node claimer, @Nullable Node mine) {
            this.claimer = claimer;
            this.mine = mine;
        }
    }

    /**
     * A primary claims slots in an epoch: by its own heartbeat, or by another node's UPDATE.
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
        SlotSet wanted = free(ignoredClaims.heard(slots.minus(before)), claimer);
        SlotSet unowned = wanted;
        for (Node owner : state.ownersOf(wanted)) {
            SlotSet part = owner.slots().and(wanted);
            unowned = unowned.minus(part);
            gain(gain, better(part, owner, claimer, epoch), owner);
        }
        gain(gain, unowned, null);
        if (outdated) {
            // An UPDATE would name these slots with the claimer's later epoch, and their true owner would delete its keys.
            state.abandon(claimer.slots().minus(before), true);
        }
        // Only now: the code above needs the nodes from which open slots are imported.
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
     * The slots that gossip may change. A slot that is being imported stays with its owner, or with the node that takes the
     * owner's place in its shard. The replicas of the importing node learn from that node that the slot has arrived.
     */
    private SlotSet free(SlotSet slots, Node claimer) {
        if (state.open.importing.isEmpty() || claimer == state.myself.primary) {
            return slots;
        }
        return slots.filter(slot -> {
            Node source = state.open.importing.get(slot);
            return source == null || (source == state.owner(slot) && source.shard().equals(claimer.shard()));
        });
    }

    /** Returns the slots of an owner to which the claimer has a better claim. */
    private SlotSet better(SlotSet slots, Node owner, Node claimer, long epoch) {
        return owner.configEpoch() < epoch
                ? slots
                : slots.and(state.abandoned()).minus(grants.reservedAgainst(claimer)).plus(unconfirmed.stepDown(slots, claimer, epoch));
    }

    /** The claimer takes slots from one owner, or null for slots without an owner. */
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
                "Slot " + slot + " is " + claimer + "'s again, where its move here was not known: its keys stay"));
        if (owner == state.myself) {
            SlotSet closed = slots.filter(slot -> !state.open.contains(slot));
            state.dropKeysFor(claimer, closed);
            if (!claimer.shard().equals(state.myself.shard())) {
                absence.lost(closed);
            }
        }
        if (claimer == state.myself.primary && !state.open.importing.isEmpty()) {
            slots.forEach(unconfirmed::arrived);
        }
        state.assign(slots, claimer);
        return !reopened.isEmpty();
    }

    private void store(Gain gain) {
        if (gain.any && gain.expected) {
            // This is the end of a migration. A node that forgets it after a power cut claims the slot in an older epoch, and
            // the others correct it.
            state.changedForTheProcess();
        } else if (gain.fromMine > 0) {
            state.changedDurably();
        } else if (gain.any) {
            state.learned(true);
        }
    }

    /** This node, or the primary that it follows, has lost slots to the claimer, perhaps its last one. */
    private void lost(Node claimer, Node mine, boolean ownsNothingElse) {
        if (mine.slotCount() > 0 || !isSuccessor(claimer, mine, ownsNothingElse)) {
            return;
        }
        boolean sameShard = claimer.shard().equals(mine.shard());
        if (sameShard || (state.handOver.kept.isEmpty() && !state.open.mayHaveKeys() && !(mine == state.myself && state.data.recalls()))) {
            role.followSuccessor(claimer);
        } else if (mine == state.myself) {
            // The slots may still come back, or keys are left. The replicas wait, too, and then go where this node goes.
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

    /** A node has answered {@link Messages#askForConfirmation}. */
    public void answered(Node node, BusHeader pong) {
        unconfirmed.answered(node, pong);
    }

    /**
     * Tells the sender on {@code link} about every node that owns, in a greater epoch, slots that the sender claims in {@code
     * epoch}. If that owner is this node, the sender is told only after the epoch is on disk.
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

    /** A node has sent an UPDATE: it knows a newer owner of slots that this node or another one has claimed. */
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

    /** A node is a primary from now on. */
    public void promote(Node node) {
        if (node.isPrimary()) {
            return;
        }
        node.shard(node.shard());
        state.attach(node, null);
        state.becomes(node, NodeFlag.PRIMARY);
        state.changedSoft();
    }

    /**
     * A node says that it is a replica of {@code primary}, null when that is unknown here, in the epoch of its primary, and
     * with its slots. A primary of the same shard has been failed over and its slots are its successor's, but for those that
     * it had given away before; one that went to another shard has left its slots.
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
            // This node took its slots when it was elected. It would take any other slots away from their owners. The slots
            // that a replica names for its primary do not count if this node knows a newer epoch of that primary.
            SlotSet claimed = primary != null && epoch < primary.configEpoch() ? SlotSet.EMPTY : header.slots();
            leave(node, successor != state.myself ? successor : null, claimed);
            state.becomes(node, NodeFlag.REPLICA);
            state.changedDurably();
            if (successor != null && header.stamp() != null && !claimed.isEmpty()) {
                // This message ends the contest of the node. So this node must also learn whether the successor has won slots of a
                // hand-over.
                claimed(successor, epoch, claimed, null);
            }
        } else if (!node.isReplica()) {
            state.becomes(node, NodeFlag.REPLICA);
        }
        if (primary != null && primary != node && node.primary != primary && !follows(primary, node)) {
            state.attach(node, primary);
            state.changedSoft();
        }
    }

    /** The slots of a node that is no longer a primary go to its successor, which claims them; null if there is none. */
    private void leave(Node node, @Nullable Node heir, SlotSet claimed) {
        SlotSet left = node.slots();
        if (heir == null) {
            state.release(left);
        } else {
            state.assign(left, heir);
            state.abandon(left.minus(claimed), true);
        }
        state.out.log(
                left.isEmpty() ? Output.Level.VERBOSE : Output.Level.NOTICE,
                "Node " + node + " is no longer master of shard " + node.shard() + "; its " + left.size()
                        + " slot(s) went to " + (heir == null ? "no other node" : heir));
    }

    /**
     * Takes over a primary's new epoch. Slots that the primary no longer claims are marked as abandoned, because no node may be
     * told that it owns them in this epoch.
     */
    private void newEpoch(Node primary, BusHeader header) {
        if (header.configEpoch() > primary.configEpoch() && primary != state.myself) {
            state.learnConfigEpoch(primary, header.configEpoch());
            state.abandon(primary.slots().minus(header.slots()), true);
        }
    }

    /** Whether a replica's chain of primaries leads to {@code node}: such a ring is not believed. */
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
