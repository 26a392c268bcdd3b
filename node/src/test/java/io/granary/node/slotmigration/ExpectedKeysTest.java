package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.replay.StreamException;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Requests;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpectedKeysTest {

    private static final SlotSet MOVING = SlotSet.of(List.of(new SlotRange(0, 99)));

    private final Keyspace keyspace = new Keyspace(
            NativeMemory.reserve(1L << 30, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 64);
    private final ExpectedKeys expected = new ExpectedKeys();

    @AfterEach
    void close() {
        keyspace.close();
    }

    private void tell(Object slot, Object count) throws StreamException {
        expected.take(Requests.of("CLUSTER", "SYNCSLOTS", "KEYS", slot.toString(), count.toString()), MOVING, keyspace, _ -> true);
    }

    @Test
    void aSlotHasRoomForAllItsKeysBeforeTheFirstOneComes() throws StreamException {
        tell(5, 1000);
        assertThat(keyspace.store(0, 5).table().bytes()).isBetween(5_000L, 10_000L);
    }

    @Test
    void whatTheSourceSaysTakesNoMoreThanSomeMegabytesInAll() throws StreamException {
        for (int slot = 0; slot < 100; slot++) {
            tell(slot, Long.MAX_VALUE);
        }
        assertThat(keyspace.usedMemory()).isLessThan(64 << 20);
    }

    @ParameterizedTest
    @CsvSource({"100, 5", "-1, 5", Slot.COUNT + ", 5", "4294967296, 5", "5, -1", "five, 5", "5, ''"})
    void whatMakesNoSenseEndsTheStream(String slot, String count) {
        assertThatThrownBy(() -> tell(slot, count)).isInstanceOf(StreamException.class);
    }
}
