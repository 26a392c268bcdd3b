package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeptNamesTest {

    private static long hash(int database, String name) {
        return KeptNames.hash(4711, database, MemorySegment.ofArray(name.getBytes(StandardCharsets.US_ASCII)), 0, name.length());
    }

    @Test
    void allReleasesHaveTheSameHash() {
        assertThat(hash(3, "order:12345")).isEqualTo(0xCE2617C83D780297L);
    }

    @Test
    void onlyTheNamedKeysOfTheNamedDatabaseAreKept() {
        KeptNames kept = new KeptNames();
        IntStream.range(0, 1000).forEach(i -> kept.add(
                MemorySegment.ofArray(ByteBuffer.allocate(Long.BYTES).putLong(hash(0, Integer.toString(i))).array())));

        assertThat(IntStream.range(0, 2000).filter(i -> kept.contains(hash(0, Integer.toString(i)))).toArray())
                .isEqualTo(IntStream.range(0, 1000).toArray());
        assertThat(IntStream.range(0, 2000).filter(i -> kept.contains(hash(1, Integer.toString(i)))).toArray()).isEmpty();
        kept.clear();
        assertThat(kept.contains(hash(0, "1"))).isFalse();
    }
}
