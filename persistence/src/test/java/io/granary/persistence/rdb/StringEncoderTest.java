package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Strings that do not become smaller save the work of compression, but hardly any text remains uncompressed because of them. */
final class StringEncoderTest {

    private static final long SEED = 1;
    private static final int MANY = 10_000;
    private static final byte[] SHORT_TEXT = Bytes.latin("text".repeat(8));
    private static final byte[] LONG_TEXT = Bytes.latin("text".repeat(100));

    private final StringEncoder encoder = new StringEncoder(true);
    private final SplittableRandom random = new SplittableRandom(SEED);

    private boolean shrinks(byte[] bytes) {
        return encoder.write(Bytes.of(bytes), 0, bytes.length, Bytes.room(bytes.length + StringEncoder.EXTRA_BYTES_MAX), 0) < bytes.length;
    }

    private void writeTokens(int count) {
        byte[] token = new byte[32];
        for (int i = 0; i < count; i++) {
            random.nextBytes(token);
            assertThat(shrinks(token)).as("seed %d", SEED).isFalse();
        }
    }

    /** How many texts remain uncompressed if each follows some tokens. */
    private long missed(byte[] text, int tokensBefore) {
        return IntStream.range(0, 100).filter(_ -> {
            writeTokens(tokensBefore);
            return !shrinks(text);
        }).count();
    }

    @Test
    void rareTextsAmongTokensAreCompressed() {
        assertThat(missed(SHORT_TEXT, 500)).isZero();
    }

    @Test
    void textsOfOtherLengthsAreCompressedAfterManyTokens() {
        writeTokens(MANY);
        assertThat(missed(Bytes.latin("text".repeat(16)), 1)).isZero();
        assertThat(missed(LONG_TEXT, 1)).isZero();
    }

    @Test
    void afterManyTokensASampleFindsTheShortTextsThatAlternateWithTokens() {
        writeTokens(MANY);
        assertThat(missed(SHORT_TEXT, 1)).isBetween(1L, 16L);
    }
}
