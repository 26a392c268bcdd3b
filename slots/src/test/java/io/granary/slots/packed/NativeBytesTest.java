package io.granary.slots.packed;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.MemoryExhaustedException;
import org.junit.jupiter.api.Test;

class NativeBytesTest {

    private static final long MB = 1 << 20;

    private static final class ClosedGate extends AllocationGate {
        @Override
        protected boolean isActive() {
            return true;
        }

        @Override
        public boolean refuses(Use use, long bytes) {
            return true;
        }
    }

    @Test
    void aLastingStringAsksAgainBeforeItFillsItsSpareCapacity() {
        NativeBytes text = NativeBytes.lasting();
        text.resize(8 * MB);
        text.resize(9 * MB);
        AllocationGate.enabledIn(() -> {
            AllocationGate.install(new ClosedGate());
            assertThatThrownBy(() -> text.resize(12 * MB)).isInstanceOf(MemoryExhaustedException.class);
        }).run();
    }
}
