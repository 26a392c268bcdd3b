package io.granary.node.spool;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.trial.TrialDisk;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.SpilledBuffers;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillsTest {

    private static final long BYTES = 8 << 20;

    /** The replication log keeps a reference to the spill that contains an entry. */
    @Test
    void theBufferOfAnArenaIsNotFoundAsASpill(@TempDir Path directory) {
        try (Spools spools = TestSpools.in(new SpoolFolder(new TrialDisk(), () -> directory, () -> 0, () -> "1"), ByteBufAllocator.DEFAULT);
                Arena arena = new GatedArena()) {
            MappedSpill spill = Objects.requireNonNull(spools.spills().openForClient(BYTES));
            MemorySegment buffer = SpilledBuffers.to(_ -> spill).call(() -> arena.allocate(BYTES));
            assertThat(buffer.address()).isEqualTo(spill.content().address());
            assertThat(spools.spills().containing(spill.content().asSlice(1))).isSameAs(spill);
            assertThat(spools.spills().containing(buffer)).isNull();
        }
    }
}
