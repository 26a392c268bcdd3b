package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.List;

/**
 * What a view shows of slots that change hands between two primaries; see {@code HandOver}.
 *
 * @param grants at most one
 * @param frozen slots of this node to which no write may begin for now: granted away, or claimed and not yet confirmed
 * @param kept slots whose keys must stay as they are until their grant is closed: this node has granted them, or has lost its claim to them
 */
public record HandOvers(List<Grant> grants, List<Import> imports, SlotSet frozen, SlotSet kept) {

    /** Nothing changes hands. */
    public static final HandOvers NONE = new HandOvers(List.of(), List.of(), SlotSet.EMPTY, SlotSet.EMPTY);

    /** The first word of an error that says that this node will never claim the slots for this job. */
    public static final String NO_CLAIM = "NOCLAIM";

    /** The reasons for a refusal that pass. Nothing was granted then, and the step may be repeated. */
    public static final String NO_MAJORITY = "no majority of masters has answered";
    public static final String OTHER_IS_OPEN = "another hand-over is open";
    public static final String EPOCH_TOO_LOW = "the epoch of the target is not greater than that of the source";

    public HandOvers {
        grants = List.copyOf(grants);
        imports = List.copyOf(imports);
    }

    /**
     * Slots that this node, the source, has granted. It does not know yet whether the target has claimed them, so it keeps
     * their keys, no matter who owns the slots. The grant may be from before a restart, or from a predecessor of this node. In
     * that case, the driver asks the primary of the target's shard.
     */
    public record Grant(String job, SlotSet slots, NodeId target, long epoch) {}

    /**
     * This node, the target, is receiving the data of these slots, which it does not own yet.
     *
     * @param stale whether the import is from before a restart; then the driver deletes the received data and sends {@link
     *     OperatorRequest.ForgetImport}
     */
    public record Import(String job, SlotSet slots, NodeId source, boolean stale) {}

    /** Whether nothing changes hands: the common case. */
    public boolean none() {
        return this == NONE;
    }
}
