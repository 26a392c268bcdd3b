package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class SearchTextTest {

    @Test
    void eachShownNameStandsForItsBytes() {
        for (int first = 0; first < 256; first++) {
            for (int second = 0; second < 256; second++) {
                byte[] name = {(byte) first, (byte) second, 'f', 'f'};
                assertThat(new SearchText(ReadableText.of(name, false)).name()).isEqualTo(name);
            }
        }
        for (String text : List.of("a\u202eb", "a\u200db", "می\u200cخواهم", Character.toString(0xf0000), "$1[0]*")) {
            byte[] name = text.getBytes(StandardCharsets.UTF_8);
            assertThat(new SearchText(ReadableText.of(name, false)).name()).isEqualTo(name);
        }
    }

    @Test
    void aBackslashThatBeginsNoEscapeIsPartOfTheName() {
        assertThat(new SearchText("App\\Models\\User").name()).asString(StandardCharsets.UTF_8).isEqualTo("App\\Models\\User");
    }

    @Test
    void anEscapedByteInAPatternMatchesOnlyItself() {
        assertThat(new SearchText("\\xff\\x2a\\\\[ab]\\?*").pattern()).asString(StandardCharsets.ISO_8859_1)
                .isEqualTo("ÿ\\*\\\\[ab]\\?*");
    }
}
