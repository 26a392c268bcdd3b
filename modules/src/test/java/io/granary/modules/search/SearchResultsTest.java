package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The values in the replies of searches, and their order. */
class SearchResultsTest {

    private static final int LONG_TEXT_WORDS = 20_000;

    private final InProcess server = WithModules.server(false, 0);

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void aDocumentOfAnotherAlternativeHasNoDistance() {
        server.ask("FT.CREATE i SCHEMA t TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        server.ask("HSET other:1 t other v aaaa");
        server.ask("HSET near t near v aaaa");
        server.ask("HSET other:2 t other");
        server.ask("HSET other:3 t other v aaaa");
        String query = " i \"(@t:{near} @v:[VECTOR_RANGE 1 $v]=>{$yield_distance_as: d}) | @t:{other}\" PARAMS 2 v aaaa DIALECT 2 ";

        Frame found = server.ask("FT.SEARCH" + query + "RETURN 1 d SORTBY d");
        assertThat(found.items().stream().skip(1).map(CliText::of)).containsExactly(
                "\"near\"", "1) \"d\"\n2) \"0\"", "\"other:1\"", "(empty array)", "\"other:2\"", "(empty array)", "\"other:3\"",
                "(empty array)");
        Frame rows = server.ask("FT.AGGREGATE" + query + "GROUPBY 1 @d REDUCE COUNT 0 AS n");
        assertThat(rows.items().stream().skip(1).map(CliText::of)).containsExactly(
                "1) \"d\"\n2) (nil)\n3) \"n\"\n4) \"3\"", "1) \"d\"\n2) \"0\"\n3) \"n\"\n4) \"1\"");
    }

    @Test
    void numbersComeBeforeOtherTextsInAFieldThatIsNotIndexed() {
        server.ask("FT.CREATE i SCHEMA n NUMERIC NOINDEX SORTABLE");
        server.ask("HSET text n 1x");
        server.ask("HSET ten n 10");
        server.ask("HSET nine n 9");
        Frame found = server.ask("FT.SEARCH i * SORTBY n NOCONTENT");
        assertThat(found.items()).extracting(Frame::text).containsExactly("3", "nine", "ten", "text");
    }

    @Test
    void tagsAndTheWordsOfADictionaryAreSorted() {
        server.ask("FT.CREATE i SCHEMA t TAG");
        List<String> words = IntStream.range(0, 700).mapToObj(i -> "a-long-word-" + i * 37 % 700).toList();
        server.ask("HSET k t " + String.join(",", words));
        server.ask("FT.DICTADD d " + String.join(" ", words));
        for (String request : List.of("FT.TAGVALS i t", "FT.DICTDUMP d")) {
            assertThat(server.ask(request).items().stream().map(Frame::text).toList()).isEqualTo(words.stream().sorted().toList());
        }
    }

    @ParameterizedTest
    @CsvSource({"FLOAT32, COSINE", "FLOAT32, IP", "FLOAT32, L2", "FLOAT64, COSINE", "FLOAT64, L2"})
    void bothAlgorithmsReturnTheSameDistances(String type, String metric) {
        String form = " 6 TYPE " + type + " DIM 11 DISTANCE_METRIC " + metric;
        server.ask("FT.CREATE i ON JSON SCHEMA $ AS flat VECTOR FLAT" + form + " $ AS graph VECTOR HNSW" + form);
        for (int key = 0; key < 10; key++) {
            server.ask("JSON.SET " + key + " $ " + IntStream.range(key, key + 11).mapToObj(i -> Double.toString(StrictMath.sin(i)))
                    .collect(Collectors.joining(",", "[", "]")));
        }
        String vector = (type.equals("FLOAT32") ? "abc?" : "abcdefg?").repeat(11);
        assertThat(distances("graph", vector)).hasSize(10).isEqualTo(distances("flat", vector));
    }

    @Test
    void eachStepOfADistanceIsRoundedToAFloat() {
        server.ask("FT.CREATE i ON JSON SCHEMA $ AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 5 DISTANCE_METRIC COSINE");
        server.ask("JSON.SET k $ [3,1,4,1,5]");
        assertThat(distances("v", "aaa?bbb?ccc@ddd?eee@")).containsExactly("0.0390747785568");
    }

    private List<String> distances(String field, String vector) {
        return server.ask("FT.AGGREGATE i \"*=>[KNN 10 @" + field + " $v]\" DIALECT 2 PARAMS 2 v " + vector).items().stream().skip(1)
                .map(row -> row.items().getLast().text()).toList();
    }

    /** Its words become known in steps, before the document is added. */
    @Test
    @Tag("system")
    void aLongTextIsFoundInAllIndexesAfterEachChange() {
        server.ask("FT.CREATE a PREFIX 1 k SCHEMA t TEXT");
        server.ask("FT.CREATE b PREFIX 1 k SCHEMA t TEXT n NUMERIC");
        server.ask("HSET k0 t short");
        for (String changed : List.of("one", "two")) {
            String text = IntStream.range(0, LONG_TEXT_WORDS).mapToObj(i -> "w" + i).collect(Collectors.joining(" ", changed + " ", ""));
            server.ask("HSET k1 t \"" + text + "\"");
            server.ask("HSET k2 t short");
            for (String index : List.of("a", "b")) {
                assertThat(found(index, "w" + (LONG_TEXT_WORDS - 1) + " " + changed)).containsExactly("1", "k1");
                assertThat(found(index, "short")).containsExactlyInAnyOrder("2", "k0", "k2");
            }
        }
        assertThat(found("a", "one")).containsExactly("0");
        server.ask("FT.CREATE c PREFIX 1 k SCHEMA t TEXT");
        assertThat(found("c", "two w7")).containsExactly("1", "k1");
        server.ask("DEL k1");
        assertThat(found("b", "two")).containsExactly("0");
    }

    private List<String> found(String index, String query) {
        return server.ask("FT.SEARCH " + index + " \"" + query + "\" NOCONTENT").items().stream().map(Frame::text).toList();
    }
}
