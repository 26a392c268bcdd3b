package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.WithModules;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.VamanaOptions;
import io.granary.modules.search.schema.Words;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SearchSettings;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Options of indexes and queries have the effect that they have in Redis. Replies are written in one line. */
class QueryOptionsTest {

    private static final String VECTOR = " 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";

    /** A text between apostrophes, or one without spaces. */
    private static final Pattern ARGUMENT = Pattern.compile("'([^']*)'|\\S+");

    private final InProcess server = WithModules.server(false, 0);

    @AfterEach
    void close() {
        server.close();
    }

    private Frame send(String request) {
        return server.ask(ARGUMENT.matcher(request).results()
                .map(found -> found.group(found.group(1) == null ? 0 : 1).getBytes(StandardCharsets.UTF_8)).toList());
    }

    private void given(String... requests) {
        for (String request : requests) {
            assertThat(send(request)).as(request).isNotInstanceOf(Frame.ErrorFrame.class);
        }
    }

    private static String line(Frame reply) {
        return switch (reply) {
            case Frame.Array(var items) -> items.stream().map(QueryOptionsTest::line).collect(Collectors.joining(" ", "[", "]"));
            case Frame.Null _ -> "nil";
            default -> reply.text();
        };
    }

    private String ask(String request) {
        return line(send(request));
    }

    private void replies(String request, String expected) {
        assertThat(ask(request)).as(request).isEqualTo(expected);
    }

    private void finds(String query, String keys) {
        replies("FT.SEARCH i " + query + " NOCONTENT DIALECT 2",
                keys.isEmpty() ? "[0]" : "[" + keys.split(" ", -1).length + " " + keys + "]");
    }

    @Test
    void spacesAroundCoordinatesDoNotMatter() {
        given("FT.CREATE i SCHEMA at GEO", "HSET a at '5.3, 60.4'", "HSET b at ' 5.3 , 60.4 '", "HSET c at '5.3  60.4'",
                "HSET d at 5.3,,60.4");
        finds("'@at:[5.3 60.4 1 km]'", "a b c");
        finds("'@at:[5.3 89 1 km]'", "");
    }

    @Test
    void nullsAmongNumbersAndVectorsAreSkipped() {
        given("FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC $n[*] AS m NUMERIC $.v[*] AS v VECTOR FLAT" + VECTOR,
                "JSON.SET a $ '{\"n\":[null,7],\"v\":[null,[1]]}'", "JSON.SET b $ '{\"n\":[null,null],\"v\":[null,null]}'");
        finds("*", "a b");
        finds("'(@n:[7] @m:[7])=>[KNN 5 @v $v]' PARAMS 2 v aaa?", "a");
    }

    @Test
    void onlyTheCreationSkipsTheFirstScan() {
        given("HSET a t kettle", "FT.CREATE i SKIPINITIALSCAN SCHEMA t TEXT", "HSET b t kettle");
        finds("kettle", "b");
        given("FT.ALTER i SCHEMA ADD n NUMERIC");
        replies("FT.SEARCH i kettle LIMIT 0 0", "[2]");
    }

    @Test
    void aKeyThatIsWrittenDuringTheFirstScanFailsOnce() {
        given("FT.CREATE i SCHEMA n NUMERIC", "HSET a n many", "HSET b n 1");
        assertThat(ask("FT.INFO i")).contains("num_docs 1 ", "hash_indexing_failures 1 ");
        given("HSET a n many");
        assertThat(ask("FT.INFO i")).contains("hash_indexing_failures 2 ");
    }

    @Test
    void parametersAndQuotesCanBePartsOfPatterns() {
        given("FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC", "HSET a t kettle g 'cast iron,x-large,us $5,c:\\tmp' n -3", "HSET b t pan");
        for (String query : List.of("$a*", "*$b", "*$a*", "%$f%", "'\"ket\"*'", "w'$w'", "'@g:{$c iron}'", "'@g:{cast $d}'",
                "'@g:{$c $d}'", "@g:{$c*}", "@g:{*$d}", "'@g:{\"x-\"*}'", "'@g:{*\"-l\"*}'", "'@g:{us $5}'", "'@g:{\"c:\\tmp\"}'",
                "@g:{$e}|kettle", "'@n:[-$n +$n]'", "@n:[-4..0]", "@n!=5", "kettle WITHCOUNT")) {
            finds(query + " PARAMS 16 f kittle a ket b tle c cast d iron e '' n 3 w k?t*", "a");
        }
    }

    @Test
    void emptyTextsAreFoundWhereTheyAreIndexed() {
        given("FT.CREATE i SCHEMA t TEXT INDEXEMPTY u TEXT g TAG INDEXEMPTY", "HSET a t '' g ''", "HSET b t pan u ''");
        List.of("'\"\"'", "@t|u:''", "@g:{''}", "@t:$e PARAMS 2 e ''", "@g:{$e} PARAMS 2 e ''").forEach(query -> finds(query, "a"));
        replies("FT.SEARCH i '\"\"' RETURN 1 t HIGHLIGHT", "[1 a [t <b></b>]]");
    }

    @Test
    void wordsThatSoundAlikeAreFoundAfterTheWordItself() {
        given("FT.CREATE i SCHEMA t TEXT PHONETIC dm:en u TEXT", "HSET a t 'Filip 123'", "HSET b t 'Philipp 456'", "HSET c u Filip");
        finds("philipp", "b a");
        List.of("philipp VERBATIM", "'(philipp|x)=>{$phonetic:false}'", "philipp EXPANDER SBSTEM", "456")
                .forEach(query -> finds(query, "b"));
        finds("@u:filip=>{$phonetic:true}", "c");
    }

    @Test
    void slopCountsBesideOtherPartsAndAcrossFields() {
        given("FT.CREATE i SCHEMA t TEXT u TEXT n NUMERIC", "HSET a t 'red pan' n 1", "HSET b t 'red iron pan' n 2",
                "HSET c t red u pan n 3");
        finds("'red (pan|pot) @n:[0 9] -lid' SLOP 0 SORTBY n", "a c");
        finds("'red pan @n:[2 9]' SLOP 1 SORTBY n", "b c");
        finds("'pan red @n:[0 9]' INORDER", "");
        finds("'\"red pan\"'", "a");
        finds("'red pan' SCORER TFIDF", "a c b");
    }

    @Test
    void anIndexCanDoWithoutFieldsPlacesAndFrequencies() {
        given("FT.CREATE i NOFIELDS NOOFFSETS NOFREQS NOSCOREIDX SCHEMA t TEXT u TEXT", "HSET a t 'red red pan'");
        finds("'@u:\"pan red\"'", "a");
        replies("FT.SEARCH i red SCORER DISMAX WITHSCORES NOCONTENT", "[1 a 1]");
    }

    @Test
    void aGreekPrefixMayEndInSigma() {
        given("FT.CREATE i SCHEMA t TEXT", "HSET a t ΑΣΑ");
        finds("ΑΣ*", "a");
    }

    @Test
    void eachScorerHasItsOwnScores() {
        given("FT.CREATE i SCORE_FIELD s PAYLOAD_FIELD p SCHEMA t TEXT n NUMERIC", "HSET a t 'red pan' s 2 p a n 1",
                "HSET b t 'red pan' s 8 p b n 1");
        List.of("*", "pan", "@n:[1] SCORER TFIDF").forEach(query -> finds(query, "b a"));
        String search = "FT.SEARCH i red|pan WITHSCORES NOCONTENT SCORER ";
        replies(search + "DOCSCORE", "[2 b 8 a 2]");
        replies(search + "DISMAX", "[2 a 1 b 1]");
        replies(search + "HAMMING PAYLOAD e", "[2 a 0.5 b 0.25]");
        assertThat(ask(search + "BM25STD.NORM")).matches("\\[2 b (1|0.9999+) a 0.2[45].*");
        assertThat(ask(search + "BM25")).startsWith("[2 b 5.71428");
    }

    @Test
    void aTagAddsNothingToAHybridScore() {
        given("FT.CREATE i SCHEMA g TAG v VECTOR FLAT" + VECTOR, "HSET a g red v aaa?");
        assertThat(ask("FT.HYBRID i SEARCH @g:{red} YIELD_SCORE_AS words VSIM @v $v PARAMS 2 v aaa?")).contains("[words 0 ");
    }

    @Test
    void sortByAndLimitAreOneStep() {
        given("FT.CREATE i SCHEMA n NUMERIC SORTABLE");
        IntStream.rangeClosed(1, 12).forEach(n -> given("HSET k" + n + " n " + n));
        replies("FT.AGGREGATE i * LIMIT 1 2 SORTBY 2 @n DESC", "[12 [n 11] [n 10]]");
        replies("FT.AGGREGATE i * LIMIT 0 2 SORTBY 2 @n DESC MAX 1", "[12 [n 12]]");
        replies("FT.AGGREGATE i * SORTBY 1 @n MAX 1 LIMIT 0 2", "[12 [n 1] [n 2]]");
        replies("FT.AGGREGATE i * SORTBY 1 @n APPLY @n*2 AS m LIMIT 11 5", "[12 [n 12 m 24]]");
        replies("FT.AGGREGATE i * WITHCOUNT LOAD 1 n LIMIT 0 1", "[12 [n 1]]");
        replies("FT.AGGREGATE i * WITHCOUNT FILTER @n>7 LIMIT 0 1", "[5 [n 8]]");
    }

    @Test
    void dialect3ReturnsAllMatchesAndComputesWithTheFirst() {
        given("FT.CREATE i ON JSON SCHEMA $.n[*] AS n NUMERIC $.s AS s TAG SORTABLE", "JSON.SET a $ '{\"n\":[10,1],\"s\":\"x\"}'",
                "JSON.SET b $ '{\"n\":[9]}'");
        replies("FT.SEARCH i * SORTBY n RETURN 2 n s DIALECT 3", "[2 b [n [9]] a [n [10,1] s x]]");
        replies("FT.SEARCH i @n:[9] DIALECT 4", "[1 b [$ [{\"n\":[9]}]]]");
        replies("FT.AGGREGATE i * LOAD 1 n APPLY @n+1 AS m SORTBY 1 @n DIALECT 3", "[2 [n [9] m 10] [n [10,1] m 11]]");
        replies("FT.AGGREGATE i * LOAD 3 $.n[0] AS m SORTBY 1 @m FORMAT STRING", "[2 [m 9] [m 10]]");
        replies("FT.AGGREGATE i * FORMAT EXPAND", "EXPAND format is only supported with RESP3");
        server.resp3(true);
        for (String request : List.of("FT.SEARCH i * RETURN 1 n FORMAT EXPAND", "FT.AGGREGATE i * LOAD 1 n FORMAT EXPAND")) {
            assertThat(CliText.of(send(request))).contains("EXPAND", "1) (integer) 10", "2) (integer) 1");
        }
    }

    @Test
    void vamanaRejectsOptionsOfACompressionThatItLacks() {
        String field = "v VECTOR SVS-VAMANA %d TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2%s";
        assertThat(ask("FT.CREATE i SCHEMA " + field.formatted(8, " TRAINING_THRESHOLD 2048")))
                .contains("TRAINING_THRESHOLD is irrelevant when compression was not requested");
        given("FT.CREATE i SCHEMA t TEXT",
                "FT.CREATE j SCHEMA " + field.formatted(12, " TRAINING_THRESHOLD 2048 REDUCE 2 COMPRESSION LeanVec4x8"));
        assertThat(ask("FT.ALTER i SCHEMA ADD " + field.formatted(10, " COMPRESSION LVQ8 REDUCE 2"))).contains("REDUCE is irrelevant");

        List<String> stored = List.of(("SCHEMA " + field.formatted(10, " REDUCE 2 TRAINING_THRESHOLD 2048 t TEXT")).split(" "));
        assertThat(Definition.parse("old", stored).fields()).hasSize(2);
        assertThat(String.join(" ", VamanaOptions.relevant(stored))).isEqualTo("SCHEMA " + field.formatted(6, " t TEXT"));
    }

    @Test
    void vamanaNeedsReplicasThatKnowIt() {
        String schema = " SCHEMA v VECTOR SVS-VAMANA 10 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 GRAPH_MAX_DEGREE 40 COMPRESSION LVQ8";
        given("FT.CREATE i" + schema, "HSET a v aaa@", "HSET b v aaa?");
        finds("'*=>[KNN 1 @v $v SEARCH_WINDOW_SIZE 30]' PARAMS 2 v baa?", "b");
        finds("'*=>[KNN 1 @other $v AS d]' SORTBY d PARAMS 2 v baa?", "");
        assertThat(ask("FT.INFO i")).contains("algorithm SVS-VAMANA", "graph_max_degree 40");
        server.replicaLevel(FeatureLevel.REDIS);
        assertThat(send("FT.CREATE j" + schema).isError()).isTrue();
    }

    @Test
    void hnswAcceptsTheQuantizationOfRedisAndKeepsFullPrecision() {
        String schema = " SCHEMA v VECTOR HNSW 10 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 TRAINING_THRESHOLD 0 COMPRESSION ";
        assertThat(ask("FT.CREATE i" + schema + "LVQ8")).contains("COMPRESSION: Invalid argument");
        given("FT.CREATE i" + schema + "SQ8", "HSET a v aaa@", "HSET b v aaa?");
        finds("'*=>[KNN 1 @v $v]' PARAMS 2 v baa?", "b");
        server.replicaLevel(FeatureLevel.REDIS);
        assertThat(send("FT.CREATE j" + schema + "SQ8").isError()).isTrue();
    }

    @Test
    void whatEarlierVersionsAcceptedIsStillAccepted() {
        given("FT.CREATE i SCHEMA '' TAG x\0y TAG t TEXT g TAG", "FT.ALTER i SCHEMA ADD m TAG NOINDEX INDEXMISSING",
                "HSET a t pan g us$5,''", "HSET b t pot");
        finds("* SORTBY g SORTBY t DESC", "b a");
        List.of("pan EXPLAINSCORE", "'pan @t:$e' PARAMS 2 e ''", "'pan $e' PARAMS 2 e ''", "pan(@t:'')", "@g:{''}", "@g:{*$5}",
                "pan FORMAT other").forEach(query -> finds(query, "a"));
        replies("FT.SEARCH i pot FORMAT EXPAND", "[1 b [t pot]]");
        given("FT.DROPINDEX i DD now");
        replies("EXISTS a", "0");
    }

    @Test
    void theFieldOfSortByIsHighlightedToo() {
        given("FT.CREATE i SCHEMA t TEXT u TEXT", "HSET a t 'red pan' u 'Iron.'");
        replies("FT.SEARCH i pan SORTBY t HIGHLIGHT SUMMARIZE FIELDS 1 u", "[1 a [t red <b>pan</b> u Iron.]]");
    }

    @Test
    void functionsTreatEmptyValuesAsRedisDoes() {
        given("FT.CREATE i SCHEMA t TEXT SORTABLE", "HSET a t ,");
        replies("FT.AGGREGATE i * APPLY split(@t) AS s GROUPBY 1 @s", "[1 [s nil]]");
        replies("FT.AGGREGATE i * APPLY 'format(\"%s\",NULL)' AS f APPLY matched_terms() AS m", "[1 [f (null) m nil]]");
        replies("FT.AGGREGATE i * APPLY geodistance(0,0,0,0.001) AS d", "[1 [d 111.23]]");
    }

    @Test
    void spellingKnowsFieldsAndExcludedWords() {
        given("FT.CREATE i SCHEMA t TEXT u TEXT", "HSET a t pan u pin", "FT.DICTADD d pen pin");
        replies("FT.SPELLCHECK i '@u:pun|pen' TERMS EXCLUDE d", "[[TERM pun [[1 pin]]]]");
    }

    @Test
    void aSuggestionKeepsItsPayloadAndComesBeforeMisspeltOnes() {
        given("FT.SUGADD s pans 1 PAYLOAD iron", "FT.SUGADD s pans 1 INCR", "FT.SUGADD s pins 9");
        replies("FT.SUGGET s pan FUZZY WITHPAYLOADS", "[pans iron pins nil]");
    }

    @Test
    void settingsLimitPatternsAndRows() {
        given("FT.CREATE i SCHEMA t TEXT g TAG", "HSET a t pan g pan", "HSET b t pot g pot", "HSET c t pin g pin");
        finds("p*", "");
        server.settings(CallSettings.DEFAULT.with(new SearchSettings(2, 0, false, 1, 2, 2, 1, "BM25STD")));
        finds("p*", "a b");
        finds("@g:{p*}", "a b");
        replies("FT.SEARCH i * NOCONTENT LIMIT 1 2", "[3 b]");
        replies("FT.SEARCH i * LIMIT 0 3", "LIMIT exceeds maximum of 2");
        replies("FT.AGGREGATE i * LOAD 1 t", "[1 [t pan]]");
        replies("FT.AGGREGATE i * LIMIT 0 2", "LIMIT exceeds maximum of 1");
    }

    @Test
    void theTimeoutOfTheSettingsFailsASearchThatHasNoneOfItsOwn() {
        server.settings(CallSettings.DEFAULT.with(new SearchSettings(1, 50, true, 2, 1, 1, 1, "BM25STD")));
        given("GET a");
        Deadline ofSettings = Deadline.of(server.call(), new SearchOptions());
        Deadline own = Deadline.of(server.call(), SearchOptions.parse(new Words(List.of("TIMEOUT", "0"))));
        server.advance(51);
        given("GET a");
        assertThat(own.isOver(server.call(), PartialAggregation.NOTHING_KEPT)).isFalse();
        assertThatThrownBy(() -> ofSettings.isOver(server.call(), PartialAggregation.NOTHING_KEPT)).hasMessage("Timeout limit was reached");
    }

    @Test
    @Tag("system")
    void aHybridSearchNamesThePartsThatItsTimeoutHasEnded() {
        given("FT.CREATE i SCHEMA t TEXT v VECTOR FLAT" + VECTOR);
        IntStream.range(0, 17_000).forEach(i -> server.prepare("HSET " + i + " t pan v aaaa"));
        String search = "FT.HYBRID i SEARCH pan VSIM @v $v PARAMS 2 v aaab";
        assertThat(ask(search + " TIMEOUT 5")).contains("warnings []");
        server.pausesTake(6);
        assertThat(ask(search + " TIMEOUT 5")).contains("warnings [Timeout limit was reached (SEARCH) Timeout limit was reached (VSIM)]");
    }

    @Test
    void aProfileInResp3HasAllRowsOfALongReply() {
        given("FT.CREATE i SCHEMA n NUMERIC");
        IntStream.range(0, 300).forEach(i -> server.prepare("HSET " + i + " n " + i + " filler " + "x".repeat(1000)));
        server.resp3(true);
        String rows = CliText.of(send("FT.SEARCH i * LIMIT 0 300"));
        String profile = CliText.of(send("FT.PROFILE i SEARCH QUERY * LIMIT 0 300"));
        assertThat(profile.startsWith(rows)).as("the profile begins with the reply of the search").isTrue();
        assertThat(profile.substring(rows.length())).contains("Iterators profile");
    }

    @Test
    void aSpaceMayFollowTheSignOfANumber() {
        given("FT.CREATE i SCHEMA n NUMERIC", "HSET a n -7", "HSET b n -2", "HSET c n 4");
        finds("'@n:[- 3 + inf]'", "b c");
        assertThat(ask("FT.SEARCH i '@n:[- - 3 5]'")).startsWith("Syntax error");
    }

    @Test
    void aSortableTagWithCaseSensitiveKeepsItsCapitals() {
        given("FT.CREATE i SCHEMA unit TAG CASESENSITIVE SORTABLE", "HSET a unit mW", "HSET b unit MW");
        replies("FT.AGGREGATE i * GROUPBY 1 @unit SORTBY 1 @unit", "[2 [unit MW] [unit mW]]");
    }

    @Test
    void anOrderWithoutKeysKeepsAllRows() {
        given("FT.CREATE i SCHEMA n NUMERIC");
        IntStream.range(0, 12).forEach(i -> given("HSET " + i + " n " + i));
        replies("FT.AGGREGATE i * SORTBY 0", "[12" + " []".repeat(12) + "]");
        replies("FT.AGGREGATE i * SORTBY 0 MAX 2", "[12 [] []]");
    }

    @Test
    void inDialect1AttributesEndTheWordsOfAField() {
        given("FT.CREATE i SCHEMA name TEXT note TEXT", "HSET a name pan note iron", "HSET b name 'iron pan'");
        replies("FT.SEARCH i '@name:pan iron' NOCONTENT", "[1 b]");
        replies("FT.SEARCH i '@name:pan=>{$weight:2} iron' LIMIT 0 0", "[2]");
    }

    @Test
    void anIndexWithAsyncIsMadeAsAnyOtherIfTheReplicasKnowTheOption() {
        given("HSET a t pan", "FT.CREATE i ASYNC SCHEMA t TEXT");
        finds("pan", "a");
        server.replicaLevel(FeatureLevel.REDIS);
        assertThat(ask("FT.CREATE j ASYNC SCHEMA t TEXT")).contains("lacks the feature level");
        given("FT.CREATE k PREFIX 1 async SCHEMA async TEXT");
    }

    @Test
    void anIndexSaysWhichJsonValueItCannotTake() {
        given("FT.CREATE i ON JSON SCHEMA $.t TEXT $.n NUMERIC");
        Map.of("{\"t\":{}}", "Object type can represent only GEOMETRY fields",
                "{\"t\":4}", "Numeric type can represent only NUMERIC field",
                "{\"n\":true}", "Boolean type can be represent only TAG field",
                "{\"n\":[4,\"5\"]}", "NUMERIC fields can only contain numeric or nulls").forEach((document, error) -> {
                    given("JSON.SET a $ " + document);
                    assertThat(ask("FT.INFO i")).as(document).contains(error);
                });
    }

    @Test
    @Tag("system")
    void deepQueriesAndRepeatedParametersStayWithinLimits() {
        given("FT.CREATE i SCHEMA t TEXT PHONETIC dm:en g TAG", "HSET a t 'red pan'");
        finds("'" + "(pot|red ".repeat(250) + "pan" + ")".repeat(250) + "=>{$phonetic:false}' SLOP 3 SCORER DISMAX", "a");
        finds("@g:{$p" + "|$p".repeat(50) + "} PARAMS 2 p " + "x".repeat(100_000), "");
    }

    @Test
    void aMissingFieldIsAnErrorInAnyRow() {
        given("FT.CREATE i SCHEMA n NUMERIC SORTABLE", "HSET a n 1", "HSET b m 1", "HSET c n 2");
        for (String steps : List.of("FILTER @n>0", "APPLY @n+1 AS next", "LOAD * FILTER @n>0 LIMIT 0 2000", "FILTER @n>0 WITHCURSOR")) {
            assertThat(ask("FT.AGGREGATE i * " + steps)).as(steps).startsWith("Could not find the value");
        }
        replies("FT.AGGREGATE i * FILTER exists(@n) APPLY @n+1 AS next", "[2 [n 1 next 2] [n 2 next 3]]");
        assertThat(ask("FT.AGGREGATE i * FILTER @m>")).startsWith("Syntax error");
    }
}
