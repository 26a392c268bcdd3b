package io.granary.node.features.search;

import static io.granary.node.config.Latin1.bytes;

import io.granary.modules.search.index.Indexes;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the indexes with the option TEMPORARY, and their keys, after they were not used for too long. Only the primary does so, because
 * it alone knows the searches. After a failover, the time begins anew.
 */
final class TemporaryIndexes {

    static final long PERIOD_MS = 1000;

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final BackgroundCommands commands;
    private final Clock clock;

    TemporaryIndexes(Keyspace keyspace, NodeCondition condition, BackgroundCommands commands, Clock clock) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.commands = commands;
        this.clock = clock;
    }

    /** Deletes the indexes that were not used for too long. */
    void tick() {
        if (condition.loading() || condition.scriptsBusy() || !keyspace.events().areFollowed()) {
            return;
        }
        for (int database = 0; database < keyspace.databases(); database++) {
            for (Map.Entry<Integer, Indexes> slot : LocalIndexes.bySlot(keyspace, database).entrySet()) {
                if (slot.getValue().haveTemporary()) {
                    dropForgotten(database, slot.getKey());
                }
            }
        }
    }

    private void dropForgotten(int database, int slot) {
        commands.select(database);
        boolean checked = commands.inOwnSlot(slot, () -> {
            Indexes indexes = indexes(database, slot);
            if (indexes != null) {
                indexes.forgotten().forEach(name -> commands.run(bytes("FT.DROPINDEX"), bytes(name), bytes("DD")));
            }
        });
        if (!checked) {
            keepWaiting(database, slot);
        }
    }

    /** Another node knows the searches, or writes are not possible now. Then no time passes. */
    private void keepWaiting(int database, int slot) {
        StripeLock lock = keyspace.lock(slot);
        if (lock.tryLockBriefly()) {
            try {
                Indexes indexes = indexes(database, slot);
                if (indexes != null) {
                    indexes.all().forEach(index -> index.use(clock.unixMs()));
                }
            } finally {
                lock.unlock();
            }
        }
    }

    private @Nullable Indexes indexes(int database, int slot) {
        return Indexes.of(keyspace, keyspace.store(database, slot), clock.unixMs());
    }
}
