package io.granary.gossip.state;

import io.granary.gossip.SlotGrant;
import io.granary.slots.SlotSet;
import org.jspecify.annotations.Nullable;

/** The facts about this node's open hand-overs of slots that parts other than {@code HandOver} need. */
public final class OwnHandOver {

    /** The slots that this primary is granting to another primary; null if there are none. */
    public @Nullable SlotGrant granting;

    /** Whether the config epoch must stay as it is, since a hand-over of slots is open. */
    public boolean epochBound;

    /**
     * The other primary of a hand-over in which this node claims slots, if this node wants them and its claim is not confirmed
     * yet; null otherwise.
     */
    public @Nullable Node rival;

    /**
     * Slots that this node claims but has not told other nodes about. If {@code toldReplicas} is true, its own replicas know of
     * them.
     */
    public SlotSet untold = SlotSet.EMPTY;

    public boolean toldReplicas;

    /** Slots that this node has won in an election, but whose data it may lack. It tells no node of them. */
    public SlotSet doubted = SlotSet.EMPTY;

    /**
     * Slots that this node claims at the end of a hand-over, if the claim is not confirmed yet or a successor of this node may
     * not know that it is.
     */
    public SlotSet claimed = SlotSet.EMPTY;

    /** The slots that this replica's primary claimed in its last message to this process. */
    public SlotSet claimedByPrimary = SlotSet.EMPTY;

    /** Slots whose keys are kept though another node may own them. */
    public SlotSet kept = SlotSet.EMPTY;

    /**
     * The node that has taken the last slot of this primary; null if there is none. This primary becomes its replica after the
     * hand-over.
     */
    public @Nullable Node emptiedBy;
}
