package io.granary.gossip.ownership;

import io.granary.gossip.state.ClusterState;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.BitSet;

/**
 * The claims that this node ignores for a second, because an operator has just unassigned their slots here with DELSLOTS. {@code redis-cli
 * --cluster fix} does that on a node that has keys of an open slot, and then sends ADDSLOTS and BUMPEPOCH.
 *
 * <p>PROBLEM. The old owner continues to claim the slots, and its heartbeat may arrive between any two of these commands. If it arrives
 * before ADDSLOTS, the old owner gets the slot back, and ADDSLOTS fails with "already busy". If it arrives before BUMPEPOCH, the greater
 * epoch of the old owner wins, and this node deletes the keys for which the slot was taken. Redis nodes ping each other so rarely that this
 * hardly ever happens, but Granary nodes ping more often.
 *
 * <p>RULE. This node ignores all claims to such a slot for a second. A node that adds the slot takes a greater epoch at the same time.
 */
public final class IgnoredClaims {

    private static final long IGNORE_MS = 1000;

    private final ClusterState state;
    private final BitSet slots = new BitSet(Slot.COUNT);
    private long atMs;

    public IgnoredClaims(ClusterState state) {
        this.state = state;
    }

    /** Records the slots of a DELSLOTS, except those that this node owned itself, because no other node claims them. */
    public void deleted(BitSet deleted) {
        deleted.stream().forEach(slot -> slots.set(slot, state.owner(slot) != state.myself));
        atMs = state.nowMs;
    }

    public boolean intersects(BitSet added) {
        return slots.intersects(added);
    }

    /** Accepts claims to these slots again, because an operator has assigned them or decided their state. */
    public void settled(BitSet decided) {
        slots.andNot(decided);
    }

    public void settled(int slot) {
        slots.clear(slot);
    }

    public void clear() {
        slots.clear();
    }

    /** Returns the claimed slots without those whose claims are ignored now. */
    SlotSet withoutIgnored(SlotSet claimed) {
        return slots.isEmpty() || state.nowMs - atMs >= IGNORE_MS ? claimed : claimed.minus(SlotSet.of(slots));
    }
}
