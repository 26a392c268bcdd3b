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

/** The rows of FT.SEARCH and FT.AGGREGATE if only some documents have a value. */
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
