package io.granary.gossip.state;

import io.granary.gossip.SlotGrant;
import io.granary.slots.SlotSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of this node's open hand-overs of slots that components other than {@code HandOver} need. */
public final class OwnHandOver {

    /** What this primary is granting to others. Only a successor may have more than one grant. */
    public List<SlotGrant> granting = List.of();

    /** Whether the config epoch must not change, because a hand-over of slots is open. */
    public boolean epochPinned;

    /** Whether this primary imports slots. */
    public boolean imports;

    /** Whether a source is about to grant slots in this primary's config epoch. In another epoch, it would have to refuse them. */
    public boolean awaitsGrant;

    /**
     * The other primary of a hand-over in which this node claims slots, if the claim is not confirmed yet; null otherwise.
     */
    public @Nullable Node counterpart;

    /**
     * Whether this node grants no votes and no pledges, because its claim adds or removes a voter, and no majority of the previous voters
     * has stored that yet. Otherwise the nodes that know of two such changes could form a majority of their own.
     */
    public boolean abstains;

    /** Whether the open claim of this node adds or removes a voter. */
    public boolean changesVoters;

    /** The slots that this node claims but has not announced yet. If {@code announcedToReplicas} is true, its own replicas know of them. */
    public SlotSet unannounced = SlotSet.EMPTY;

    public boolean announcedToReplicas;

    /**
     * Slots that this node claims at the end of a hand-over, if the claim is not confirmed yet or a successor of this node may
     * not know that it is.
     */
    public SlotSet claimed = SlotSet.EMPTY;

    /** Slots that the nodes file of this node lacked, until their open claims are continued. */
    public SlotSet regained = SlotSet.EMPTY;

    /** The slots whose keys are kept although another node may own them. */
    public SlotSet kept = SlotSet.EMPTY;

    /**
     * The node that has taken the last slot of this primary; null if there is none. This primary becomes its replica after the
     * hand-over.
     */
    public @Nullable Node emptiedBy;
}
