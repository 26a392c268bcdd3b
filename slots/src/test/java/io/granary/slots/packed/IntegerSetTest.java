package io.granary.slots.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IntegerSetTest {

    @ParameterizedTest
    @CsvSource({
        "02000000 02000000 ffff 0100, true",
        "02000000 02000000 0100 ffff, false",
        "02000000 02000000 0100 0100, false",
        "02000000 03000000 0100 0200, false",
        "03000000 01000000 010000, false",
        "02000000 00000000, false",
        "02000000, false"})
    void onlyAscendingIntegersThatFillTheBytesAreValid(String hex, boolean valid) {
        byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
        assertThat(IntegerSet.isValid(Layouts.nativeCopy(bytes), 0, bytes.length)).isEqualTo(valid);
    }
}
