package io.granary.node.changes;

import io.granary.node.config.BooleanSetting;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StoreVisitor;
import java.util.concurrent.atomic.LongAdder;

/**
 * Logs the deletion of expired and evicted keys. Each deletion is a unit of its own. It is appended just before the key is
 * deleted, while the lock of the slot is held. One thread at a time.
 */
public final class ImplicitDeletes implements StoreVisitor {

    private final UnitLog log;
    private final BooleanSetting lazily;
    private final Effects effects = new Effects();
    private final LongAdder count = new LongAdder();

    /** {@code lazily} tells whether the log has UNLINK instead of DEL. */
    public ImplicitDeletes(UnitLog log, BooleanSetting lazily) {
        this.log = log;
        this.lazily = lazily;
    }

    /** How many there were. From any thread. */
    public long count() {
        return count.sum();
    }

    @Override
    public void visit(SlotStore store, long record) {
        count.increment();
        if (log.active()) {
            describe(store, record, lazily.value(), effects, log);
            log.append(effects);
            effects.clear();
        }
    }

    /** Makes an empty unit the deletion of a record, for a log. */
    static void describe(SlotStore store, long record, boolean lazily, Effects unit, UnitLog log) {
        // A snapshot of the slot for a move must contain the key before the move hears of its removal.
        store.keepWithoutValue(record);
        unit.deletion(store.database(), lazily, store.memory(), store.keyOffset(record), store.keyLength(record)).slot(store.slot());
        if (log.tracksChanges()) {
            unit.changesOnly(store.hash(record));
        }
    }
}
