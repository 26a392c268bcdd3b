package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.MurmurHash;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeptNamesTest {

    private static final NameHash FUNCTION = new NameHash(new UUID(4711, 815));
    /** More than one page holds. */
    private static final int COUNT = 10_000;

    private static MemorySegment key(String name) {
        return MemorySegment.ofArray(name.getBytes(StandardCharsets.US_ASCII));
    }

    private static MemorySegment onWire(String name) {
        return MemorySegment.ofArray(ByteBuffer.allocate(Long.BYTES).putLong(FUNCTION.of(0, key(name), 0, name.length())).array());
    }

    private static boolean contains(KeptNames kept, int database, String name) {
        return kept.contains(database, key(name), 0, name.length());
    }

    /** If KeyHash changes, NameHash needs a copy of the former function. */
    @Test
    void allReleasesHaveTheSameHash() {
        assertThat(Stream.of("", "abc", "order", "order:12345", "order:12345:line:67890:article:13579")
                .mapToLong(name -> FUNCTION.of(3, key(name), 0, name.length())).sum()).isEqualTo(0x24F5678AB21AED7DL);
    }

    /** MurmurHash64A gives these two names the same hash with each seed. */
    @Test
    void namesThatCollideInAnUnkeyedHashAreDifferent() {
        MemorySegment one = MemorySegment.ofArray(new long[] {0, 0});
        MemorySegment other = MemorySegment.ofArray(new long[] {0x8EA7E59B19BD0000L, 0x8EA7E59B19BD0000L});
        assertThat(MurmurHash.of(one, 0, 16, 4711)).isEqualTo(MurmurHash.of(other, 0, 16, 4711));
        assertThat(FUNCTION.of(0, one, 0, 16)).isNotEqualTo(FUNCTION.of(0, other, 0, 16));
    }

    @Test
    void onlyTheNamedKeysOfTheNamedDatabaseAreKept() throws StepException {
        try (KeptNames kept = new KeptNames(FUNCTION, COUNT)) {
            for (int i = 0; i < COUNT; i++) {
                kept.add(onWire(Integer.toString(i)));
            }

            assertThat(IntStream.range(0, 2 * COUNT).filter(i -> contains(kept, 0, Integer.toString(i))).toArray())
                    .isEqualTo(IntStream.range(0, COUNT).toArray());
            assertThat(IntStream.range(0, 2 * COUNT).filter(i -> contains(kept, 1, Integer.toString(i))).toArray()).isEmpty();
            assertThatThrownBy(() -> kept.add(onWire("surplus"))).hasMessageContaining("more names");
        }
    }
}
