package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ReadableTextTest {

    private static String name(String text) {
        return ReadableText.of(text.getBytes(StandardCharsets.UTF_8), false);
    }

    @Test
    void textStaysAsItIs() {
        assertThat(name("user:7 <b>Zoë</b> 東京 🌾")).isEqualTo("user:7 <b>Zoë</b> 東京 🌾");
    }

    @Test
    void bytesThatAreNoTextAreShownAsBytes() {
        byte[] name = {'a', (byte) 0xff, 'b', (byte) 0xe2, (byte) 0x82};
        assertThat(ReadableText.of(name, false)).isEqualTo("a\\xffb\\xe2\\x82");
        assertThat(name("a\0b\r\n")).isEqualTo("a\\x00b\\r\\n");
    }

    @Test
    void charactersThatHideOrTurnOthersAreVisible() {
        assertThat(name("a\u202eb\u200bc\u00a0d")).isEqualTo("a\\u202eb\\u200bc\\u00a0d");
    }

    @Test
    void aNameWithABackslashDiffersFromOneWithAByte() {
        assertThat(name("\\x00")).isEqualTo("\\\\x00").isNotEqualTo(name("\0"));
    }

    @Test
    void valuesKeepTheirLines() {
        assertThat(ReadableText.of("a\n\tb\\c".getBytes(StandardCharsets.UTF_8), true)).isEqualTo("a\n\tb\\c");
    }

    @Test
    void joinersStayWhereTheyShapeTheText() {
        assertThat(name("می\u200cخواهم 👩\u200d🌾")).isEqualTo("می\u200cخواهم 👩\u200d🌾");
        assertThat(name("ad\u200dmin")).isEqualTo("ad\\u200dmin");
        assertThat(ReadableText.value("\u200f10\u00a0€ \u202e")).isEqualTo("\u200f10\u00a0€ \\u202e");
    }

    @Test
    void aCharacterOfTwoUnitsIsNotCutInHalf() {
        assertThat(ReadableText.shortened("a🌾🌾🌾🌾", 4)).isEqualTo("a🌾…");
        assertThat(ReadableText.shortened("a🌾🌾🌾🌾", 5)).isEqualTo("a🌾…");
    }
}
