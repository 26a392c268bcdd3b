package io.granary.node.slotmigration;

import io.granary.node.replay.StreamException;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.function.LongPredicate;

/**
 * The number of keys that the source of a slot migration announces before each slot. The target makes room for them in the slot's
 * table at once. Otherwise the table would grow several times while it fills, which took a quarter of the target's work.
 */
final class ExpectedKeys {

    private static final int SLOT = 3;
    private static final int COUNT = 4;
    /** What a key takes in a table, at most. */
    private static final int TABLE_BYTES = 32;

    /** The most keys in all for which room is made in advance, whatever the source announces: some 30 MB. */
    private long left = 4 << 20;

    /**
     * Takes {@code CLUSTER SYNCSLOTS KEYS slot count}.
     *
     * @param fits whether the node has room for so many bytes
     */
    void take(Request told, SlotSet slots, Keyspace keyspace, LongPredicate fits) throws StreamException {
        int slot = SlotRanges.among(slots, told, SLOT);
        long count = told.count() == COUNT + 1 ? Arguments.integerOr(told, COUNT, -1) : -1;
        if (slot < 0 || count < 0) {
            throw StreamException.unreadable("the number of keys of a slot that does not belong here");
        }
        long room = fits.test(Math.min(count, left) * TABLE_BYTES) ? Math.min(count, left) : 0;
        left -= room;
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            keyspace.store(0, slot).table().expect(room);
        } finally {
            lock.unlock();
        }
    }
}
