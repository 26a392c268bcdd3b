package io.granary.node.changes;

import io.granary.node.config.BooleanSetting;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.RemovalLog;
import io.granary.slots.keyspace.SlotStore;

/** As {@link ImplicitDeletes}, but appends several deletions at once, because threads meet at the lock of the log. One thread at a time. */
public final class BatchedDeletes implements RemovalLog {

    private final UnitLog log;
    private final BooleanSetting lazily;
    private final UnitBatch batch;
    private final Effects effects = new Effects();

    /** {@code lazily} tells whether the log has UNLINK instead of DEL. The batch is empty again after each {@link #flush}. */
    public BatchedDeletes(UnitLog log, BooleanSetting lazily, UnitBatch batch) {
        this.log = log;
        this.lazily = lazily;
        this.batch = batch;
    }

    @Override
    public void visit(SlotStore store, long record) {
        if (log.active()) {
            ImplicitDeletes.describe(store, record, lazily.value(), effects, log);
            if (!log.gather(effects, batch)) {
                flush();
                log.append(effects);
            }
            effects.clear();
        }
    }

    @Override
    public void flush() {
        if (batch.count() > 0) {
            try {
                log.append(batch);
            } finally {
                batch.clear();
            }
        }
    }
}
