package io.granary.modules.search.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class DictionaryTest {

    private static final int NAMES = 200_000;

    /** Each growth copies a part of the names, so that no addition takes long. */
    private static final long GROWTH_MAX = 1 << 17;

    @Test
    void aLargeDictionaryGrowsInSmallParts() {
        try (NativeMemory memory = NativeMemory.reserve(1 << 28, MemoryOptions.TEST)) {
            Heap heap = new Heap(memory);
            try (IndexMemory index = new IndexMemory(heap)) {
                Dictionary names = new Dictionary(index, Long.BYTES);
                long before = index.bytes();
                for (int i = 0; i < NAMES; i++) {
                    assertThat(names.findOrAdd("name:" + i)).isEqualTo(i);
                    assertThat(index.bytes() - before).as("bytes for name %d", i).isLessThan(GROWTH_MAX);
                    before = index.bytes();
                }
                for (int i = 0; i < NAMES; i++) {
                    assertThat(names.find("name:" + i)).isEqualTo(i);
                    assertThat(names.findOrAdd("name:" + i)).isEqualTo(i);
                }
                assertThat(names.find("name:")).isEqualTo(-1);
                assertThat(names.size()).isEqualTo(NAMES);
            }
            assertThat(heap.usedBytes()).isZero();
        }
    }

    @Test
    void removedNamesAreForgottenAndTheirNumbersUsedAgain() {
        try (NativeMemory memory = NativeMemory.reserve(1 << 28, MemoryOptions.TEST);
                IndexMemory index = new IndexMemory(new Heap(memory))) {
            Dictionary names = new Dictionary(index, Long.BYTES);
            Map<String, Integer> expected = new HashMap<>();
            Random random = new Random(3);
            for (int i = 0; i < NAMES; i++) {
                String name = "name:" + random.nextInt(NAMES / 10);
                Integer number = expected.get(name);
                if (number == null) {
                    expected.put(name, names.findOrAdd(name));
                } else {
                    names.remove(number);
                    expected.remove(name);
                }
            }
            for (int i = 0; i < NAMES / 10; i++) {
                assertThat(names.find("name:" + i)).isEqualTo(expected.getOrDefault("name:" + i, -1));
            }
            assertThat(expected).allSatisfy((name, number) -> assertThat(names.name(number)).isEqualTo(name));
            assertThat(names.size()).isEqualTo(expected.size());
            assertThat(IntStream.range(0, names.end()).filter(names::has).count()).isEqualTo(expected.size());
            assertThat(names.end()).as("numbers").isLessThanOrEqualTo(NAMES / 10);
        }
    }
}
