package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys all over the largest region. The gaps between them are allocated but never touched, so they need no memory. */
class LargeRegionTest {

    private static final int KEYS = 30_000;
    private static final int GAPS = 60;
    private static final long GAP_BYTES = 34L << 30;

    private final NativeMemory memory = NativeMemory.reserve(NativeMemory.BYTES_MAX, MemoryOptions.TEST);

    private static String key(int number) {
        return "key:" + (100_000_000_000L + number);
    }

    private void fill(Fixture fixture) {
        Heap gaps = new Heap(memory);
        for (int i = 0; i < KEYS; i++) {
            if (i % (KEYS / GAPS) == 1) {
                gaps.allocate(GAP_BYTES);
            }
            fixture.put(key(i), key(i).repeat(4));
        }
    }

    @Test
    void aKeyWith80BytesOfDataTakesLessThan100() {
        try (Fixture fixture = new Fixture(false, 1, memory)) {
            fill(fixture);
            reclaim(fixture);
            assertThat(fixture.find(key(KEYS - 1))).isGreaterThan(GAPS * GAP_BYTES);
            assertThat(fixture.keyspace.usedMemory() / KEYS).isBetween(88L, 99L);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("system")
    void keysAreFoundChangedAndFreedAtAnyAddress(boolean clustered) {
        try (Fixture fixture = new Fixture(clustered, 1, memory)) {
            fill(fixture);
            for (int i = 0; i < KEYS; i++) {
                assertThat(fixture.get(key(i))).isEqualTo(key(i).repeat(4));
                if (i % 5 == 0) {
                    fixture.put(key(i), key(i).repeat(9));
                } else {
                    assertThat(fixture.remove(key(i))).isTrue();
                }
            }
            Set<String> left = new HashSet<>();
            fixture.scan(100, left::add, () -> {});
            assertThat(left).hasSize(KEYS / 5).allMatch(key -> key.repeat(9).equals(fixture.get(key)));

            fixture.keyspace.flush(0);
            reclaim(fixture);
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }

    private static void reclaim(Fixture fixture) {
        while (fixture.keyspace.reclaim()) {
            assertThat(fixture.keyspace.usedMemory()).isNotNegative();
        }
    }
}
