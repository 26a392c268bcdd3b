package io.granary.modules.vector.graph;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NumberSetTest {

    @Test
    void itKeepsItsNumbersWhileItGrowsAndUntilItIsCleared() {
        NumberSet seen = new NumberSet();
        for (int count : new int[] {5_000, 20_000, 10}) {
            assertThat(IntStream.rangeClosed(1, count).allMatch(seen::add)).isTrue();
            assertThat(IntStream.rangeClosed(1, count).noneMatch(seen::add)).isTrue();
            assertThat(seen.size()).isEqualTo(count);
            seen.clear();
        }
    }
}
