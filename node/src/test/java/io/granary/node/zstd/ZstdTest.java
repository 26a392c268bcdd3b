package io.granary.node.zstd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.compression.Codec;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ZstdTest {

    private static final int BYTES = Documents.BYTES;

    private final Zstd zstd = new Zstd();
    private final Documents documents = new Documents(1);
    private final MemorySegment plain = Arena.ofAuto().allocateFrom(ValueLayout.JAVA_BYTE, documents.sample(5000, 1).getFirst());
    private final MemorySegment frame = Arena.ofAuto().allocate(BYTES);
    private final MemorySegment expanded = Arena.ofAuto().allocate(BYTES + 1);

    private int roundTrip(Codec codec) {
        int length = codec.compress(plain, 0, BYTES, frame, 0, BYTES);
        assertThat(codec.expand(frame, 0, length, expanded.fill((byte) 0), 1, BYTES)).isTrue();
        assertThat(expanded.asSlice(1).mismatch(plain)).isEqualTo(-1);
        return length;
    }

    @Test
    void codecsShareAContextAlsoAfterFailures() {
        try (Codec empty = zstd.codec(new byte[0]); Codec trained = zstd.codec(documents.dictionary())) {
            int without = roundTrip(empty);
            int with = roundTrip(trained);
            assertThat(with).isLessThan(without / 2);

            assertThat(empty.expand(frame, 0, with, expanded, 0, BYTES)).as("another dictionary").isFalse();
            assertThat(trained.expand(frame, 0, with - 1, expanded, 0, BYTES)).as("a cut frame").isFalse();
            assertThat(trained.expand(frame, 0, with, expanded, 0, BYTES - 1)).isFalse();
            assertThat(trained.expand(frame, 0, with, expanded, 0, BYTES + 1)).isFalse();
            assertThat(trained.compress(plain, 0, BYTES, frame, 0, with - 1)).isNegative();

            assertThat(roundTrip(empty)).isEqualTo(without);
            assertThat(roundTrip(trained)).isEqualTo(with);
        }
    }

    @Test
    void aContextOutlivesItsDictionaries() {
        try (Codec empty = zstd.codec(new byte[0])) {
            int without = roundTrip(empty);
            for (int i = 0; i < 20; i++) {
                try (Codec codec = zstd.codec(new Documents(i % 2).sample(0, 1).getFirst())) {
                    assertThat(roundTrip(codec) < without / 2).as("dictionary %d helps", i).isEqualTo(i % 2 == 1);
                }
            }
        }
    }

    @Test
    void theLibraryGetsNoAddressOutsideOfASegment() {
        try (Codec codec = zstd.codec(new byte[0])) {
            assertThatThrownBy(() -> codec.compress(plain, 1, BYTES, frame, 0, BYTES)).isInstanceOf(IndexOutOfBoundsException.class);
            assertThatThrownBy(() -> codec.expand(frame, 0, 9, expanded, 2, BYTES)).isInstanceOf(IndexOutOfBoundsException.class);
            assertThatThrownBy(() -> codec.expand(MemorySegment.ofArray(new byte[9]), 0, 9, expanded, 0, BYTES))
                    .hasMessageContaining("native");
        }
    }

    @Test
    void aCorruptDictionaryIsRefused() {
        assertThatThrownBy(() -> zstd.codec(Arrays.copyOf(documents.dictionary(), 20))).hasMessageContaining("corrupt");
    }

    @Test
    @Tag("system")
    void aDictionaryKeepsNoSecretOfASingleValue() {
        List<byte[]> sample = new ArrayList<>(documents.sample(0, 300));
        sample.addAll(Collections.nCopies(100, sample.getFirst()));
        sample.add(documents.secret(1).repeat(200).getBytes(ISO_8859_1));

        String dictionary = new String(DictionaryTraining.train(sample, new SplittableRandom(1)), ISO_8859_1);

        assertThat(dictionary).contains("{token:");
        assertThat(IntStream.range(0, 300).mapToObj(documents::secret)
                .flatMap(secret -> IntStream.rangeClosed(8, secret.length()).mapToObj(end -> secret.substring(end - 8, end))))
                .noneMatch(dictionary::contains);
    }

    @Test
    void aFewValuesGiveNoDictionary() {
        assertThat(DictionaryTraining.train(documents.sample(0, 7), new SplittableRandom(1))).isEmpty();
    }
}
