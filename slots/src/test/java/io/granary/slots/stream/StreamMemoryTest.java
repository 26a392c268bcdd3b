package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.transcript.InProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The memory of a long stream. */
@Tag("system")
class StreamMemoryTest {

    private static final int ENTRIES = 5000;
    private static final int VALUE_BYTES = 64;

    /** The flags, the ID, the length of the value and the length of the entry. */
    private static final int OTHER_BYTES = 14;

    @Test
    void aFullNodeFillsTheMemoryOfItsSizeLimit() {
        try (InProcess server = InProcess.measured()) {
            long before = server.keyspace().usedMemory();
            for (int i = 1; i <= ENTRIES; i++) {
                server.ask("XADD s " + i + "-1 field " + "v".repeat(VALUE_BYTES));
            }
            assertThat((server.keyspace().usedMemory() - before) / ENTRIES).isBetween((long) VALUE_BYTES, VALUE_BYTES + (long) OTHER_BYTES);
        }
    }
}
