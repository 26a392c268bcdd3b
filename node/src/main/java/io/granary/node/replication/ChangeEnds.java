package io.granary.node.replication;

import io.granary.node.changes.UnitBatch;
import io.granary.slots.Slot;
import io.granary.slots.command.Effects;
import io.granary.slots.command.KeyHashes;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The offsets at which the last changes of each slot and each key end in the replication log. A reply that reveals data may have to wait
 * until the log is safe up to there. Written under the lock of the log, and read by any thread.
 *
 * <p>Keys share an entry if the last bits of their hashes are equal, so an offset may be too high, but is never too low. A change whose
 * keys are not known counts for all keys of its slot.
 *
 * <p>A change is recorded before the lock of its slot is released. A thread that has read the slot under this lock therefore sees at least
 * the offset of what it has read.
 */
final class ChangeEnds {

    private static final int KEY_ENTRIES = 1 << 15;

    private final AtomicLongArray ofKey = new AtomicLongArray(KEY_ENTRIES);
    private final AtomicLongArray ofSlot = new AtomicLongArray(Slot.COUNT);
    /** The last change of each slot whose keys are not known. */
    private final AtomicLongArray ofWholeSlot = new AtomicLongArray(Slot.COUNT);
    private volatile long ofAll;
    private volatile long latest;

    /** Records a change of any keys of one slot, or of all slots for {@link Effects#NO_SLOT}. */
    void changed(int slot, long offset) {
        if (slot >= 0) {
            ofSlot.setOpaque(slot, offset);
            ofWholeSlot.setOpaque(slot, offset);
        } else {
            ofAll = offset;
        }
        latest = offset;
    }

    void changed(Effects unit, long offset) {
        int slot = unit.hasSeveralSlots() ? Effects.NO_SLOT : unit.slot();
        if (slot >= 0 && unit.hasKnownKeys()) {
            ofSlot.setOpaque(slot, offset);
            changed(unit.keys(), offset);
        } else {
            changed(slot, offset);
        }
    }

    void changed(UnitBatch batch, long offset) {
        for (int i = 0; i < batch.count(); i++) {
            ofSlot.setOpaque(batch.slot(i), offset);
            if (!batch.hasKnownKeys(i)) {
                ofWholeSlot.setOpaque(batch.slot(i), offset);
            }
        }
        changed(batch.keys(), offset);
    }

    private void changed(KeyHashes keys, long offset) {
        for (int i = 0; i < keys.count(); i++) {
            ofKey.setOpaque(entry(keys.get(i)), offset);
        }
        latest = offset;
    }

    /** The end of the last change of a slot, or of any slot for a negative number. */
    long of(int slot) {
        return slot < 0 ? latest : Math.max(ofAll, ofSlot.getOpaque(slot));
    }

    /** The end of the last change of any of these keys of a slot. */
    long of(int slot, KeyHashes keys) {
        long end = Math.max(ofAll, ofWholeSlot.getOpaque(slot));
        for (int i = 0; i < keys.count(); i++) {
            end = Math.max(end, ofKey.getOpaque(entry(keys.get(i))));
        }
        return Math.min(end, of(slot));
    }

    private static int entry(long hash) {
        return (int) hash & (KEY_ENTRIES - 1);
    }
}
