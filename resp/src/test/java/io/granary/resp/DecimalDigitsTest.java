package io.granary.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The digits of a word are computed together, so each group of four is tried in each place. */
class DecimalDigitsTest {
    @Test
    void eachGroupOfDigitsIsWrittenInEachPlace() {
        LongStream.range(0, 10_000).flatMap(group -> LongStream.of(group, group * 1_0001_0001_0001L)).forEach(DecimalDigitsTest::check);
    }

    @Test
    void theLengthIsRightAroundEachPower() {
        LongStream powers = LongStream.concat(LongStream.iterate(1, n -> n * 10).limit(19), LongStream.iterate(1, n -> n * 2).limit(64));
        powers.flatMap(power -> LongStream.of(power - 1, power, power + 1)).forEach(DecimalDigitsTest::check);
    }

    private static void check(long size) {
        for (long value : new long[] {size, -size}) {
            byte[] room = new byte[Decimal.MAX_BYTES];
            int end = (int) Decimal.write(value, MemorySegment.ofArray(room), 0);
            assertThat(new String(room, 0, end, StandardCharsets.US_ASCII)).isEqualTo(Long.toString(value)).hasSize(Decimal.length(value));
        }
    }
}
