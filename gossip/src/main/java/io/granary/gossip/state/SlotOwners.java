package io.granary.gossip.state;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The slot table: the owner of each slot, and the slots that their owners have stopped claiming. It changes in sets, because a hand-over or
 * a failover moves thousands of slots at once.
 */
final class SlotOwners {

    private final Node[] owners = new Node[Slot.COUNT];

    /**
     * The slots that their owner has stopped claiming, and that no other node claims. They are stored. Otherwise, after a restart, this
     * node would advertise them as the owner's in an epoch in which it never had them.
     */
    private final BitSet abandoned = new BitSet(Slot.COUNT);

    private int owned;
    private long changes;

    /** The owner of a slot, or null. */
    @Nullable Node of(int slot) {
        return owners[slot];
    }

    /** The owners of these slots, ordered by their first slot. */
    Set<Node> of(SlotSet slots) {
        Set<Node> found = new LinkedHashSet<>();
        slots.forEachRange((first, end) -> {
            Node before = null;
            for (int slot = first; slot < end; slot++) {
                Node owner = owners[slot];
                if (owner != before && owner != null) {
                    found.add(owner);
                }
                before = owner;
            }
        });
        return found;
    }

    /** Whether every slot has an owner. */
    boolean isComplete() {
        return owned == Slot.COUNT;
    }

    /** A counter that grows whenever a slot gets another owner. */
    long changes() {
        return changes;
    }

    /** Gives slots to a node; returns whether any of them had an owner. */
    boolean assign(SlotSet slots, Node node) {
        boolean taken = take(slots);
        node.gain(slots);
        fill(slots, node);
        owned += slots.size();
        return taken;
    }

    /** Removes the owner of slots; returns whether any of them had one. */
    boolean release(SlotSet slots) {
        boolean taken = take(slots);
        if (taken) {
            fill(slots, null);
        }
        return taken;
    }

    private boolean take(SlotSet slots) {
        Set<Node> losers = of(slots);
        for (Node loser : losers) {
            SlotSet part = loser.slots().and(slots);
            loser.lose(part);
            owned -= part.size();
        }
        abandoned.andNot(slots.toBitSet());
        return !losers.isEmpty();
    }

    private void fill(SlotSet slots, @Nullable Node node) {
        slots.forEachRange((first, end) -> Arrays.fill(owners, first, end, node));
        changes++;
    }

    boolean isAbandoned(int slot) {
        return abandoned.get(slot);
    }

    SlotSet abandoned() {
        return SlotSet.of(abandoned);
    }

    /** Marks slots as abandoned by their owners, or removes the mark. Returns whether anything has changed. */
    boolean abandon(SlotSet slots, boolean areAbandoned) {
        int before = abandoned.cardinality();
        if (areAbandoned) {
            abandoned.or(slots.toBitSet());
        } else {
            abandoned.andNot(slots.toBitSet());
        }
        return abandoned.cardinality() != before;
    }
}
