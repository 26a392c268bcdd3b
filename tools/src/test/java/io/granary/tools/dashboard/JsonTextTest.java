package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTextTest {

    @Test
    void eachElementHasALine() {
        assertThat(JsonText.indented("{\"a\": [1.50,{ } ,\"x,\\\"{\"],\"b\":12345678901234567890}")).isEqualTo("""
                {
                  "a": [
                    1.50,
                    {},
                    "x,\\"{"
                  ],
                  "b": 12345678901234567890
                }""");
    }

    @Test
    void aDocumentThatWouldGrowTooMuchStaysAsItIs() {
        String deep = "[".repeat(900) + "1,".repeat(30_000) + "1" + "]".repeat(900);
        assertThat(JsonText.indented(deep)).hasSameSizeAs(deep);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "plain", "{not json}", "[1,2", "{} {", "[1] [", "12", "\"text\""})
    void otherTextStaysAsItIs(String text) {
        assertThat(JsonText.indented(text)).isEqualTo(text);
    }
}
