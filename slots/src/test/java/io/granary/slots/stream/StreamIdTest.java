package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StreamIdTest {

    @Test
    void numbersOfEveryLengthAreWrittenUnsigned() {
        LongStream besidePowers = LongStream.iterate(1, power -> power * 10).limit(20).flatMap(power -> LongStream.of(power - 1, power));
        long[] numbers = LongStream.concat(besidePowers, LongStream.of(Long.MAX_VALUE, Long.MIN_VALUE, -1)).toArray();
        MemorySegment text = Layouts.nativeCopy(new byte[StreamId.TEXT_BYTES_MAX]);
        for (long ms : numbers) {
            for (long sequence : numbers) {
                assertThat(Layouts.text(text, 0, StreamId.write(ms, sequence, text)))
                        .isEqualTo(Long.toUnsignedString(ms) + "-" + Long.toUnsignedString(sequence));
            }
        }
    }
}
