package io.granary.node.cluster;

import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Detects when the data files no longer contain the keys of slots that have moved to another shard, and then removes these slots from
 * {@link UnfinishedDeletions}. If a later start finds keys of such a slot, they come from a file that an operator has supplied, and must
 * stay. Only for the thread of {@link LostSlots}.
 */
final class SavedDeletions {

    private final Keyspace keyspace;
    private final UnfinishedDeletions unfinished;
    private final Supplier<BooleanSupplier> files;
    /** The value of {@link UnfinishedDeletions#moves} at the last check. */
    private long moves;
    /** The moved slots that have had no keys since the moment for which {@link #inFiles} waits. */
    private SlotSet empty = SlotSet.EMPTY;
    private BooleanSupplier inFiles = () -> false;

    /** @param files returns a test of whether the data files have all changes up to the moment of this call */
    SavedDeletions(Keyspace keyspace, UnfinishedDeletions unfinished, Supplier<BooleanSupplier> files) {
        this.keyspace = keyspace;
        this.unfinished = unfinished;
        this.files = files;
    }

    /** Called periodically, after the data is loaded. */
    void check() {
        if (moves != unfinished.moves()) {
            // a slot may have come back, got keys, and left again
            moves = unfinished.moves();
            empty = SlotSet.EMPTY;
        }
        SlotSet found = unfinished.moved().minus(empty).filter(this::isEmpty);
        empty = empty.plus(found);
        if (!found.isEmpty()) {
            unfinished.emptied(found, moves);
            inFiles = files.get();
        }
        if (!empty.isEmpty() && inFiles.getAsBoolean()) {
            unfinished.saved(empty, moves);
            empty = SlotSet.EMPTY;
        }
        unfinished.saveIfKept();
    }

    private boolean isEmpty(int slot) {
        StripeLock lock = keyspace.lock(slot);
        if (!lock.lockUnlessBusy()) {
            return false;
        }
        try {
            return keyspace.sizeOfSlot(slot) == 0;
        } finally {
            lock.unlock();
        }
    }
}
