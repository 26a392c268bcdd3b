package io.granary.node.replication;

import io.granary.node.changes.UnitBatch;
import io.granary.slots.Slot;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The offset at which the last change of each slot ends in the replication log. A reply that reveals a slot's data may have to wait until
 * the log is durable up to this offset. Written under the lock of the log, and read by any thread.
 *
 * <p>Without a cluster, keys are partitioned by their hash instead, and the number 0 stands for all of them.
 *
 * <p>A change is recorded before the lock of its slot is released. A thread that has read the slot under this lock therefore sees at least
 * the offset of what it has read.
 */
final class SlotEnds {

    private final AtomicLongArray ofSlot = new AtomicLongArray(Slot.COUNT);
    private volatile long ofAll;
    private volatile long latest;
    /** Lower numbers stand for all slots. */
    private final int first;

    SlotEnds(boolean clustered) {
        first = clustered ? 0 : 1;
    }

    /** Records a change of one slot, or of all slots. */
    void changed(int slot, long offset) {
        if (slot >= first) {
            ofSlot.setOpaque(slot, offset);
        } else {
            ofAll = offset;
        }
        latest = offset;
    }

    /** Records the changes of a batch. Each of its units has changed one slot. */
    void changed(UnitBatch batch, long offset) {
        for (int i = 0; i < batch.count(); i++) {
            ofSlot.setOpaque(batch.slot(i), offset);
        }
        latest = offset;
    }

    /** The end of the last change of a slot, or of any slot. */
    long of(int slot) {
        return slot < first ? latest : Math.max(ofAll, ofSlot.getOpaque(slot));
    }
}
