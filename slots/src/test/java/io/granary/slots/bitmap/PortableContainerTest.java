package io.granary.slots.bitmap;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.util.Arrays;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

class PortableContainerTest {

    /** The portable format has the order of bits that {@link BitSet} has. */
    @Test
    void aContainerWithAllBitsKeepsTheirOrder() {
        BitSet bits = new BitSet();
        try (PortableContainer container = new PortableContainer()) {
            bits.set(0);
            for (int last = 3; last < 15_030; last += 3) {
                bits.set(last);
                if (last > 15_000) {
                    byte[] bytes = Arrays.copyOf(bits.toByteArray(), PortableContainer.ALL_BYTES);
                    assertThat(container.readAll(Layouts.nativeCopy(bytes), 0, bits.cardinality() + 1)).isFalse();
                    assertThat(container.readAll(Layouts.nativeCopy(bytes), 0, bits.cardinality())).isTrue();
                    assertThat(container.last()).isEqualTo(last);
                    assertThat(container.written().asSlice(0, container.bytes()).toArray(Layouts.BYTE)).isEqualTo(bytes);
                }
            }
        }
    }
}
