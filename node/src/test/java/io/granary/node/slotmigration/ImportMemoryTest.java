package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.changes.UnreadLog;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ImportMemoryTest {

    @Test
    void anImportIntoAFullCacheWaitsForABusyScript() throws BadValueException {
        Configuration configuration = Configuration.of();
        NodeCondition condition = new NodeCondition();
        condition.budget(new MemoryBudget(configuration, null, Clock.SYSTEM));
        try (Keyspace keyspace = new Keyspace(NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 16);
                MemoryGuard guard = new MemoryGuard(
                        keyspace, 1 << 27, Clock.SYSTEM, new SplittableRandom(1), condition, new UnreadLog(), configuration);
                ImportMemory memory = new ImportMemory(guard, condition.budget())) {
            keyspace.store(0, 0).table().expect(10_000);
            configuration.set(List.of("maxmemory", "10mb", "maxmemory-policy", "allkeys-lru"), false);
            condition.restrictions().set(Restriction.BUSY_SCRIPT, true);
            assertThat(memory.waits()).as("with free memory").isFalse();

            configuration.set(List.of("maxmemory", Long.toString(keyspace.usedMemory() / 2)), false);
            assertThat(memory.waits()).isTrue();
            condition.restrictions().set(Restriction.BUSY_SCRIPT, false);
            assertThat(memory.waits()).as("after the script").isFalse();
        }
    }
}
