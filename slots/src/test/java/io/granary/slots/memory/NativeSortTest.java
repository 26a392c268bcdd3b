package io.granary.slots.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NativeSortTest {

    /** Only the upper half counts, so that the lower half shows whether equal numbers keep their order. */
    private static long[] sorted(long[] numbers) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment segment = arena.allocate(ValueLayout.JAVA_LONG, Math.max(1, numbers.length));
            MemorySegment.copy(numbers, 0, segment, ValueLayout.JAVA_LONG, 0, numbers.length);
            NativeSort.sort(segment, numbers.length, (one, other) -> Long.compare(one >> 32, other >> 32));
            return segment.asSlice(0, 8L * numbers.length).toArray(ValueLayout.JAVA_LONG);
        }
    }

    private static long[] expected(long[] numbers) {
        return LongStream.of(numbers).boxed().sorted(Comparator.comparingLong(number -> number >> 32))
                .mapToLong(Long::longValue).toArray();
    }

    @Test
    void numbersAreSortedAndEqualOnesKeepTheirOrder() {
        Random random = new Random(7);
        for (int count = 0; count < 200; count++) {
            long different = random.nextLong(1, 300);
            long[] numbers = new long[count];
            Arrays.setAll(numbers, i -> (random.nextLong(different) - 100) << 32 | i);
            assertThat(sorted(numbers)).as("%d numbers", count).isEqualTo(expected(numbers));
        }
    }

    @Test
    void aRunInEitherDirectionIsSorted() {
        long[] ascending = LongStream.range(0, 1000).map(i -> i << 32).toArray();
        long[] descending = LongStream.range(0, 1000).map(i -> (999 - i) << 32).toArray();
        assertThat(sorted(ascending)).isEqualTo(ascending);
        assertThat(sorted(descending)).isEqualTo(ascending);
    }
}
