package io.granary.modules.json.document;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LongNumberTest {

    /** # stands for a thousand zeros. 9007199254740993 is a tie between two doubles. */
    @ParameterizedTest
    @ValueSource(strings = {"0.#", "-0.#", "1#", "1#e-1000", "-0.#25E+1001", "1.5e-#2", "1e9#", "1e-9#", "9007199254740993.#",
        "9007199254740993.#1", "9007199254740993#1e-1001"})
    void roundsAsJavaDoes(String pattern) {
        String text = pattern.replace("#", "0".repeat(1000));
        double parsed = LongNumber.parse(MemorySegment.ofArray(text.getBytes(StandardCharsets.US_ASCII)));
        assertThat(Double.toString(parsed)).isEqualTo(Double.toString(Double.parseDouble(text)));
    }
}
