package io.granary.modules.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rarer parts of JSON texts and of paths. */
class JsonSyntaxTest {

    private static final String VALUES = "[null,false,\"a'b\",2,[1,[]],[1,[2]],{\"a\":1,\"b\":\"x\"},{\"b\":\"y\",\"a\":1}]";

    @AutoClose
    private final InProcess server = WithModules.server(false, 0);

    private final ObjectMapper mapper = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private Frame ask(String... request) {
        return server.ask(Stream.of(request).map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
    }

    private JsonNode parsed(String text) {
        try {
            return mapper.readTree(text.getBytes(StandardCharsets.ISO_8859_1));
        } catch (IOException _) {
            return MissingNode.getInstance();
        }
    }

    @Test
    @Tag("system")
    void aTextThatIsCutOrHasAWrongCharacterMeansWhatItMeansForJackson() {
        String text = "{\"a\":[true,null,-12.5e+2,0.0,1e-200,-9223372036854775808,[]],\"s\":\"x\\b\\f\\n\\r\\t\\/\\u00e9\",\"o\":{}}";
        for (int at = 1; at < text.length(); at++) {
            assertReadAsByJackson(text.substring(0, at));
            for (char other : ",]}\"x\t".toCharArray()) {
                assertReadAsByJackson(text.substring(0, at) + other + text.substring(at + 1));
            }
        }
    }

    private void assertReadAsByJackson(String text) {
        JsonNode stored = ask("JSON.SET", "k", "$", text).isError() ? MissingNode.getInstance() : parsed(ask("JSON.GET", "k").text());
        assertThat(stored).as(text).isEqualTo(parsed(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\\udc00", "\\ud83dx", "\\ud83d\\n", "\\ud83d\\u0041", "\\q\u00ff"})
    void aStringThatIsNoUnicodeIsRefused(String contents) {
        assertThat(ask("JSON.SET", "k", "$", '"' + contents + '"').isError()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        $[?(@==null)]           | [null]
        $[?(@==false)]          | [false]
        $[?(@=='a\\'b')]        | ["a'b"]
        $[?(@<=2)]              | [2]
        $[?(@==[1,[]])]         | [[1,[]]]
        $[?(@<[2])]             | []
        $[?(@==$[7])]           | [{"b":"y","a":1}]
        $[?(@.*=='x')]          | [{"a":1,"b":"x"}]
        $[?(@=~'(')]            | []
        $[?(false)]             | []
        $[4][?(true)]           | [1,[]]
        $[3:3]                  | []
        """)
    void aPathSelects(String path, String selected) {
        ask("JSON.SET", "k", "$", VALUES);
        assertThat(ask("JSON.GET", "k", path).text()).isEqualTo(selected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"$[0]]", "$[0", "$.a.", "$[::0]", "$[01]", "$['a',1]", "$['a", "$[?(@==1.)]", "$[?(@==[1)]"})
    void aWrongPathIsRefused(String path) {
        ask("JSON.SET", "k", "$", VALUES);
        assertThat(ask("JSON.GET", "k", path).isError()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        null              | 0
        false             | 1
        "a'b"             | 2
        2.0               | -1
        [1,[2]]           | 5
        [1]               | -1
        {"a":1,"b":"y"}   | 7
        {"a":1,"c":"x"}   | -1
        """)
    void anElementIsFoundByItsWholeValue(String value, String index) {
        ask("JSON.SET", "k", "$", VALUES);
        assertThat(ask("JSON.ARRINDEX", "k", ".", value).text()).isEqualTo(index);
    }

    @ParameterizedTest
    @CsvSource({"JSON.NUMMULTBY, -1, -9223372036854775808", "JSON.NUMPOWBY, 1, 9223372036854775808", "JSON.NUMPOWBY, 0, 1"})
    void anUnsignedIntegerKeepsAllItsDigits(String command, String operand, String result) {
        ask("JSON.SET", "k", "$", "9223372036854775808");
        assertThat(ask(command, "k", ".", operand).text()).isEqualTo(result);
    }
}
