package io.granary.gossip.state;

import io.granary.gossip.SlotGrant;
import io.granary.slots.SlotSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The facts about this node's open hand-overs of slots that parts other than {@code HandOver} need. */
public final class OwnHandOver {

    /** What this primary is granting to others. Only a successor may have more than one grant. */
    public List<SlotGrant> granting = List.of();

    /** Whether the config epoch must stay as it is, since a hand-over of slots is open. */
    public boolean epochBound;

    /** Whether this primary imports slots. */
    public boolean imports;

    /** Whether a source is about to grant slots in this primary's config epoch. In another epoch, it would have to refuse them. */
    public boolean awaitsGrant;

    /**
     * The other primary of a hand-over in which this node claims slots, if the claim is not confirmed yet; null otherwise.
     */
    public @Nullable Node rival;

    /**
     * Whether this node gives no votes and no pledges, because its claim adds or removes a voter, and no majority of the former voters has
     * stored that yet. Otherwise the nodes that have heard two such changes could form a majority of their own.
     */
    public boolean abstains;

    /** Whether the open claim of this node adds or removes a voter. */
    public boolean changesVoters;

    /**
     * Slots that this node claims but has not told other nodes about. If {@code toldReplicas} is true, its own replicas know of
     * them.
     */
    public SlotSet untold = SlotSet.EMPTY;

    public boolean toldReplicas;

    /**
     * Slots that this node claims at the end of a hand-over, if the claim is not confirmed yet or a successor of this node may
     * not know that it is.
     */
    public SlotSet claimed = SlotSet.EMPTY;

    /** Slots that the nodes file of this node lacked, until their open claims are continued. */
    public SlotSet regained = SlotSet.EMPTY;

    /** Slots whose keys are kept though another node may own them. */
    public SlotSet kept = SlotSet.EMPTY;

    /**
     * The node that has taken the last slot of this primary; null if there is none. This primary becomes its replica after the
     * hand-over.
     */
    public @Nullable Node emptiedBy;
}
