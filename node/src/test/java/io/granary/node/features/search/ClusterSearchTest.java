package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.modules.search.ClusterStatistics;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Indexes over all slots: every node creates them, searches in them, and gives the replies of a single node with the same keys. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class ClusterSearchTest {

    private static final int NODES = 3;
    private static final int KEYS = 300;
    private static final String[] TOWNS = {"oslo", "rome", "lima"};
    private static final String[] WORDS = {"old", "stone", "bridge", "river", "tower", "quiet", "garden"};
    private static final String[] SCHEMA = {
        "PREFIX", "1", "book:", "SCHEMA", "title", "TEXT", "town", "TAG", "SORTABLE", "price", "NUMERIC", "SORTABLE", "weight", "NUMERIC",
        "place", "VECTOR", "FLAT", "6", "TYPE", "FLOAT32", "DIM", "2", "DISTANCE_METRIC", "L2"};

    private EmbeddedCluster cluster;
    private Connection[] clients;
    private TestNode single;
    private Connection reference;

    @BeforeAll
    void start() throws IOException {
        cluster = EmbeddedCluster.start(NODES);
        clients = new Connection[NODES];
        for (int i = 0; i < NODES; i++) {
            clients[i] = Connection.to(cluster.node(i).port());
        }
        single = TestNode.start();
        reference = single.connect();
    }

    @AfterAll
    void stop() {
        for (Connection client : clients) {
            client.close();
        }
        reference.close();
        single.close();
        cluster.close();
    }

    @BeforeEach
    void fill() {
        List<String> create = new ArrayList<>(List.of("FT.CREATE", "books"));
        create.addAll(List.of(SCHEMA));
        both(create.toArray(String[]::new));
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(7);
        for (int i = 0; i < KEYS; i++) {
            StringBuilder title = new StringBuilder();
            for (int word = random.nextInt(1, 6); word > 0; word--) {
                title.append(WORDS[random.nextInt(1 + random.nextInt(WORDS.length))]).append(' ');
            }
            List<String> fields = new ArrayList<>(List.of(
                    "HSET", "book:" + i, "title", title.toString().strip(), "town", TOWNS[random.nextInt(TOWNS.length)], "price", "" + i));
            if (i % 5 != 0) {
                fields.addAll(List.of("weight", "" + random.nextInt(20)));
            }
            both(fields.toArray(String[]::new));
        }
    }

    /** Sends a request to the single node, and to the owner of its key. */
    private void both(String... request) {
        assertThat(write(request).toString()).isEqualTo(reference.ask(request).toString());
    }

    private Frame write(String... request) {
        Frame reply = clients[0].ask(request);
        for (int i = 1; i < NODES && reply.isError() && reply.text().startsWith("MOVED"); i++) {
            reply = clients[i].ask(request);
        }
        return reply;
    }

    /** A reply without the time that the server has needed. */
    private static String timeless(Frame reply) {
        return reply.toString().replaceAll("(execution_time|Total profile time)(\\W[^,=]*[,=])[^,\\]]*", "$1$2");
    }

    /** The reply of every node is that of the single node. */
    private void same(String... request) {
        for (boolean resp3 : new boolean[] {false, true}) {
            reference.resp3(resp3);
            String expected = timeless(reference.ask(request));
            for (Connection client : clients) {
                client.resp3(resp3);
                assertThat(timeless(client.ask(request))).as(String.join(" ", request)).isEqualTo(expected);
                client.resp3(false);
            }
        }
        reference.resp3(false);
    }

    @AfterEach
    void empty() {
        assertThat(clients[0].ask("FT.DROPINDEX", "books", "DD").text()).isEqualTo("OK");
        reference.ask("FLUSHALL");
        for (Connection client : clients) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
            assertThat(client.ask("FT._LIST").items()).isEmpty();
        }
    }

    @Test
    void searchesReturnTheSameAsASingleNode() {
        same("FT.SEARCH", "books", "@town:{oslo}", "LIMIT", "0", "0");
        same("FT.SEARCH", "books", "@town:{oslo}", "SORTBY", "price", "DESC", "LIMIT", "3", "5");
        same("FT.SEARCH", "books", "@price:[10 200]", "SORTBY", "price", "RETURN", "2", "title", "price", "WITHSORTKEYS");
        same("FT.SEARCH", "books", "*", "SORTBY", "price", "NOCONTENT", "LIMIT", "290", "100");
        same("FT.SEARCH", "books", "@nothing:{x}");
        same("FT.SEARCH", "books", "@town:{oslo", "NOCONTENT");
        same("FT.SEARCH", "books", "*", "SORTBY", "unknown");
        both("FT.MGET", "books", "book:7");
        both("FT.DEL", "books", "book:7");
        same("FT.SEARCH", "books", "@price:[7 7]");
    }

    @Test
    void aggregationsReturnTheSameAsASingleNode() {
        same("FT.AGGREGATE", "books", "*", "GROUPBY", "1", "@town", "REDUCE", "COUNT", "0", "AS", "n", "REDUCE", "AVG", "1",
                "@weight", "AS", "a", "REDUCE", "MIN", "1", "@weight", "AS", "low", "REDUCE", "MAX", "1", "@price", "AS", "high", "REDUCE",
                "SUM", "1", "@price", "AS", "s", "REDUCE", "COUNT_DISTINCT", "1", "@weight", "AS", "d", "SORTBY", "2", "@town", "ASC");
        same("FT.AGGREGATE", "books", "@town:{rome}", "LOAD", "1", "@title", "SORTBY", "2", "@price", "DESC", "LIMIT", "2", "4");
        same("FT.AGGREGATE", "books", "*", "APPLY", "@price % 7", "AS", "rest", "FILTER", "@rest == 3", "SORTBY", "2", "@price", "ASC",
                "MAX", "6");
        same("FT.AGGREGATE", "books", "*", "LOAD", "*", "SORTBY", "2", "@price", "ASC", "LIMIT", "0", "3");
        same("FT.AGGREGATE", "books", "*", "GROUPBY", "1", "@town", "REDUCE", "QUANTILE", "2", "@price", "0.5", "AS", "q", "SORTBY",
                "1", "@town");
        same("FT.AGGREGATE", "books", "@price:[80 120]", "LOAD", "*", "APPLY", "@price * 2", "AS", "twice", "SORTBY", "2",
                "@price", "DESC");
        same("FT.AGGREGATE", "books", "old stones", "APPLY", "matched_terms()", "AS", "found", "SORTBY", "2", "@price", "DESC");
        same("FT.AGGREGATE", "books", "*", "LIMIT", "0", "0");
        same("FT.AGGREGATE", "books", "*", "FILTER", "@price > 99", "LIMIT", "0", "0");
        same("FT.AGGREGATE", "books", "*", "LIMIT", "2", "3", "SORTBY", "2", "@price", "DESC");
        same("FT.AGGREGATE", "books", "*", "WITHCOUNT", "LIMIT", "0", "2");
        same("FT.AGGREGATE", "books", "*", "WITHCOUNT", "FILTER", "@price > 99", "SORTBY", "1", "@price");
        same("FT.AGGREGATE", "books", "*", "GROUPBY", "1", "@unknown");
    }

    @Test
    void shardsSendOnlyWhatTheResultNeeds() {
        String groups = "FT.AGGREGATE books * GROUPBY 1 @town REDUCE FIRST_VALUE 4 @title BY @price DESC REDUCE FIRST_VALUE 3 @weight BY "
                + "@price REDUCE FIRST_VALUE 1 @town REDUCE QUANTILE 2 @weight 0.9 REDUCE COUNT 0 SORTBY 1 @town";
        same(groups.split(" "));
        same("FT.AGGREGATE books * GROUPBY 0 REDUCE QUANTILE 2 @price 2".split(" "));
        same("FT.AGGREGATE books * FILTER @price==17 LIMIT 0 5".split(" "));
        same("FT.AGGREGATE books * FILTER @price==17".split(" "));
        for (int wanted : new int[] {7, 1000}) {
            String sample = "FT.AGGREGATE books * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @price " + wanted;
            assertThat(clients[0].ask(sample.split(" ")).items().getLast().items().getLast().items()).map(Frame::text)
                    .hasSize(Math.min(wanted, KEYS)).doesNotHaveDuplicates();
        }
        // six entries surround the rows of a shard
        assertThat(ofShard("0-16383;states", groups)).hasSize(6 + TOWNS.length);
        assertThat(ofShard("0-16383", "FT.AGGREGATE books * FILTER @price<0 LIMIT 0 5")).hasSize(6);
    }

    private List<Frame> ofShard(String question, String request) {
        String[] words = Stream.concat(Stream.of("CLUSTER", "SEARCH", question, ClusterStatistics.NONE), Stream.of(request.split(" ")))
                .toArray(String[]::new);
        return clients[0].ask(words).items().getLast().items();
    }

    /** The scores by key. Documents with the same score have no order of their own in a cluster. */
    private static Map<String, String> scores(Connection client, String... request) {
        Map<String, String> scores = new TreeMap<>();
        List<Frame> reply = client.ask(request).items();
        double last = Double.POSITIVE_INFINITY;
        for (int i = 1; i < reply.size(); i += 2) {
            double score = Double.parseDouble(reply.get(i + 1).text());
            assertThat(score).isLessThanOrEqualTo(last);
            last = score;
            scores.put(reply.get(i).text(), String.format("%.9f", score));
        }
        return scores;
    }

    @Test
    void theNearestVectorsAreThoseOfAllNodes() {
        for (int i = 0; i < KEYS; i += 3) {
            // any bytes are a vector: small letters are numbers of similar size
            both("HSET", "book:" + i, "place", "a" + (char) ('a' + i % 20) + "?>" + (char) ('a' + i % 7) + "b?>");
        }
        String[] search = {"FT.SEARCH", "books", "*=>[KNN 7 @place $v AS far]", "PARAMS", "2", "v", "ab?>cb?>", "DIALECT", "2"};
        assertThat(reference.ask(search).items().getFirst().text()).isEqualTo("7");
        same(with(search, "SORTBY", "price", "RETURN", "1", "price"));
        same(with(search, "LIMIT", "0", "0"));
        same("FT.SEARCH", "books", "@town:{rome}=>[KNN 5 @place $v]", "SORTBY", "price", "PARAMS", "2", "v", "ab?>cb?>", "DIALECT", "2",
                "NOCONTENT");
        same("FT.AGGREGATE", "books", "*=>[KNN 9 @place $v AS far]", "GROUPBY", "1", "@town", "REDUCE", "COUNT", "0", "AS", "n", "SORTBY",
                "1", "@town", "PARAMS", "2", "v", "ab?>cb?>", "DIALECT", "2");
    }

    private static String[] with(String[] request, String... more) {
        List<String> all = new ArrayList<>(List.of(request));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    @Test
    void scoresDoNotDependOnTheNumberOfShards() {
        for (String query : List.of(
                "*", "old bridge", "stones | towers", "ol* @town:{oslo}", "\"stone bridge\"", "~river tower", "%%towr%%")) {
            for (String scorer : List.of("BM25STD", "BM25STD.NORM", "TFIDF.DOCNORM", "BM25", "DISMAX")) {
                String[] request = {"FT.SEARCH", "books", query, "WITHSCORES", "NOCONTENT", "LIMIT", "0", "1000", "SCORER", scorer,
                        "LANGUAGE", query.contains("stone") ? "english" : "german"};
                Map<String, String> expected = scores(reference, request);
                assertThat(expected).as(query).isNotEmpty();
                for (Connection client : clients) {
                    assertThat(scores(client, request)).as(query + " " + scorer).isEqualTo(expected);
                }
            }
        }
    }

    /** Each document has another text and another place, so none are equal in any order. */
    private void fillWithDifferentScores() {
        for (int i = 0; i < KEYS; i++) {
            StringBuilder title = new StringBuilder(i % 3 == 0 ? "bridge " : "tower ");
            title.append("word ".repeat(i)).append(i % 2 == 0 ? "old " : "new ").append("unique").append(i);
            ByteBuffer place = ByteBuffer.allocate(8).order(ByteOrder.LITTLE_ENDIAN).putFloat(i * 7 % KEYS).putFloat(1);
            both("HSET", "book:" + i, "title", title.toString(), "place", new String(place.array(), StandardCharsets.ISO_8859_1));
        }
    }

    @Test
    void hybridSearchesReturnTheSameAsASingleNode() {
        fillWithDifferentScores();
        String[] search = {"FT.HYBRID", "books", "SEARCH", "old bridge", "VSIM", "@place", "$v", "PARAMS", "2", "v", "\0\0\0\0\0\0\0\0"};
        assertThat(reference.ask(search).items().get(1).text()).isNotEqualTo("0");
        // the first document of the words and the nearest one have the same score, so that their order is open
        String[] byKey = with(search, "LOAD", "2", "@price", "@__key", "SORTBY", "2", "@__key", "ASC");
        assertThat(reference.ask(byKey).isError()).as("%s", reference.ask(byKey)).isFalse();
        same(byKey);
        same(with(byKey, "LIMIT", "5", "30", "COMBINE", "RRF", "2", "WINDOW", "50", "YIELD_SCORE_AS", "both"));
        same(with(search, "COMBINE", "LINEAR", "4", "ALPHA", "0.4", "BETA", "0.6", "YIELD_SCORE_AS", "both", "LOAD", "2",
                "@price", "@__key"));
        same(with(search, "LOAD", "*", "SORTBY", "2", "@price", "DESC", "LIMIT", "0", "4"));
        same(with(search, "GROUPBY", "1", "@town", "REDUCE", "COUNT", "0", "AS", "n", "REDUCE", "MAX", "1", "@price", "AS", "high",
                "SORTBY", "1", "@town"));
        same(with(byKey, "APPLY", "@price * 2", "AS", "twice", "FILTER", "@twice > 100"));
        String[] inRange = {"FT.HYBRID", "books", "SEARCH", "tower", "SCORER", "TFIDF", "YIELD_SCORE_AS", "words", "VSIM", "@place", "$v",
            "RANGE", "2", "RADIUS", "90", "YIELD_SCORE_AS", "near", "FILTER", "@price:[100 250]", "PARAMS", "2", "v", "\0\0\0\0\0\0\0\0",
            "SORTBY", "4", "@__score", "DESC", "@__key", "ASC"};
        assertThat(reference.ask(inRange).toString()).contains("words", "near", "book:172");
        same(inRange);
        same("FT.HYBRID", "books", "SEARCH", "x", "VSIM", "@price", "$v", "PARAMS", "2", "v", "a");
        same("FT.HYBRID", "books", "SEARCH", "x", "VSIM", "@place", "$v", "PARAMS", "2", "v", "a");
    }

    /** A page that ends after row 1,000 is chosen by keys, and then gets its fields. */
    @Test
    void deepPagesAreThoseOfASingleNode() {
        fillWithDifferentScores();
        String[] vector = {"PARAMS", "2", "v", "\0\0\0\0\0\0\0\0", "DIALECT", "2", "LIMIT", "190", "1000"};
        same("FT.SEARCH", "books", "old", "WITHSCORES", "HIGHLIGHT", "SUMMARIZE", "LIMIT", "140", "1000");
        same("FT.SEARCH", "books", "*", "SORTBY", "price", "DESC", "WITHSORTKEYS", "RETURN", "1", "town", "LIMIT", "7", "1000");
        same(with(new String[] {"FT.SEARCH", "books", "*=>[KNN 200 @place $v AS far]"}, vector));
        same(with(new String[] {"FT.SEARCH", "books", "*=>[KNN 200 @place $v AS far]", "SORTBY", "price"}, vector));
        same(with(new String[] {"FT.AGGREGATE", "books", "*=>[KNN 200 @place $v AS far]", "LOAD", "4", "@far", "AS", "f", "@weight"},
                vector));
        same("FT.AGGREGATE", "books", "*", "LOAD", "6", "@weight", "@price", "@town", "AS", "t", "@__key", "SORTBY", "1", "@price",
                "LIMIT", "9", "1000", "APPLY", "@price * 2", "AS", "twice");
        same("FT.AGGREGATE", "books", "@weight:[0 20]", "LOAD", "*", "FILTER", "@weight > 17", "SORTBY", "1", "@price",
                "LIMIT", "2", "1000");
        same("FT.HYBRID", "books", "SEARCH", "old bridge", "VSIM", "@place", "$v", "PARAMS", "2", "v", "\0\0\0\0\0\0\0\0",
                "LOAD", "3", "@__score", "@town", "@price", "SORTBY", "2", "@price", "DESC", "LIMIT", "4", "1000");
        // a single node also reads these fields last, so compare with a shallow page
        String[] load = {"FT.AGGREGATE", "books", "*", "LOAD", "2", "@weight", "@price", "SORTBY", "1", "@price", "LOAD", "*",
            "LIMIT", "2"};
        assertThat(reference.ask(with(load, "1000"))).isEqualTo(reference.ask(with(load, "900")));
    }

    /** Each shard is first asked only for its share of the rows before the page. */
    @Test
    void aDeepPageIsRightIfOneShardHasMostRowsBeforeIt() {
        for (int i = KEYS; i < 1300; i++) {
            both("HSET", (i < 900 ? "book:" : "book:{dear}") + i, "price", "" + i);
        }
        same("FT.SEARCH", "books", "*", "SORTBY", "price", "LIMIT", "995", "10");
        same("FT.SEARCH", "books", "*", "SORTBY", "price", "DESC", "LIMIT", "995", "10");
        same("FT.SEARCH", "books", "*", "SORTBY", "price", "NOCONTENT", "LIMIT", "1295", "10");
    }

    @Test
    @Tag("soak")
    void aSlowNodeCausesATimeoutAndNoFailure() {
        assertThat(clients[1].ask("CLIENT", "PAUSE", "17000").text()).isEqualTo("OK");
        assertThat(clients[0].ask("FT.SEARCH", "books", "*").text())
                .startsWith("Timeout limit was reached: no node has answered for the slots ").endsWith("TIMEOUT gives a search more time");
    }

    @Test
    void profilesAddTheDocumentsOfAllNodes() {
        same("FT.PROFILE", "books", "SEARCH", "QUERY", "@town:{oslo} (old | stone) -@price:[0 5]", "SORTBY", "price", "LIMIT", "0", "2");
        same("FT.PROFILE", "books", "SEARCH", "LIMITED", "QUERY", "\"old stone\"", "SORTBY", "price");
        same("FT.PROFILE", "books", "AGGREGATE", "QUERY", "@town:{oslo}", "GROUPBY", "1", "@town", "REDUCE", "COUNT", "0", "AS", "n");
        same("FT.PROFILE", "books", "AGGREGATE", "QUERY", "*", "WITHCURSOR");
        same("FT.PROFILE", "books", "OTHER", "QUERY", "*");
        same("FT.PROFILE", "missing", "SEARCH", "QUERY", "*");
    }

    @Test
    void synonymsAreFoundOnAllNodes() {
        both("FT.SYNUPDATE", "books", "crossings", "bridge", "Ford");
        assertThat(clients[1].ask("FT.SYNUPDATE", "books", "crossings", "SKIPINITIALSCAN", "ferry").text()).isEqualTo("OK");
        assertThat(clients[2].ask("FT.SYNUPDATE", "books", "water", "river", "ford").text()).isEqualTo("OK");
        reference.ask("FT.SYNUPDATE", "books", "crossings", "ferry");
        reference.ask("FT.SYNUPDATE", "books", "water", "river", "ford");
        same("FT.SYNDUMP", "books");
        same("FT.SEARCH", "books", "ferry", "SORTBY", "price", "WITHSCORES");
        same("FT.SEARCH", "books", "ford", "LIMIT", "0", "0");
        assertThat(reference.ask("FT.SEARCH", "books", "ferry").items().getFirst().text()).isNotEqualTo("0");
        same("FT.SYNUPDATE", "unknown", "g", "word");
        same("FT.SYNUPDATE", "books", "g", "SKIPINITIALSCAN");
    }

    @Test
    void spellingIsCorrectedWithTheWordsOfAllNodes() {
        both("HSET", "book:1", "title", "old tower of unicorns");
        same("FT.SPELLCHECK", "books", "brigde unicorn unicorns riwer xyzzy", "DISTANCE", "2");
        same("FT.SPELLCHECK", "books", "towr | (ston -gardn)");
        assertThat(clients[0].ask("FT.DICTADD", "names", "towrs", "Ruve", "ruve").text()).isEqualTo("3");
        assertThat(clients[1].ask("FT.DICTADD", "names", "ruve", "towrs", "stonex").text()).isEqualTo("1");
        assertThat(clients[2].ask("FT.DICTDEL", "names", "Ruve", "missing").text()).isEqualTo("1");
        reference.ask("FT.DICTADD", "names", "ruve", "towrs", "stonex");
        for (Connection client : clients) {
            assertThat(client.ask("FT.DICTDUMP", "names").items().stream().map(Frame::text).toList())
                    .containsExactly("ruve", "stonex", "towrs");
        }
        same("FT.SPELLCHECK", "books", "towr ruve stonx", "TERMS", "INCLUDE", "names");
        same("FT.SPELLCHECK", "books", "towr", "TERMS", "EXCLUDE", "names", "DISTANCE", "3");
        same("FT.SPELLCHECK", "books", "towr", "TERMS", "EXCLUDE", "missing");
        assertThat(clients[2].ask("FT.DICTDEL", "names", "ruve", "towrs", "stonex").text()).isEqualTo("3");
        reference.ask("FT.DICTDEL", "names", "ruve", "towrs", "stonex");
        same("FT.DICTDUMP", "names");
    }

    @Test
    void everyNodeListsTheAliasesOfAnIndex() {
        for (String alias : List.of("shelf", "archive")) {
            assertThat(clients[0].cli("FT.ALIASADD", alias, "books")).isEqualTo("OK");
            reference.ask("FT.ALIASADD", alias, "books");
        }
        assertThat(reference.ask("FT.ALIASLIST", "books").items()).extracting(Frame::text).containsExactly("archive", "shelf");
        for (String name : List.of("books", "shelf", "missing")) {
            same("FT.ALIASLIST", name);
        }
    }

    @Test
    void aScriptLearnsWhetherAnIndexExists() {
        String script = "local info = redis.pcall('FT.INFO', KEYS[1]) return info.err or info[2]";
        Map.of("books", "books", "missing", "Unknown index name: no such index").forEach((name, expected) -> {
            assertThat(reference.ask("EVAL_RO", script, "1", name).text()).isEqualTo(expected);
            assertThat(write("EVAL_RO", script, "1", name).text()).isEqualTo(expected);
        });
        assertThat(clients[0].ask("FT.INFO", "missing").text()).isEqualTo("Unknown index name");
    }

    @Test
    void anIndexOutlivesItsKeys() {
        for (Connection client : clients) {
            assertThat(client.ask("FLUSHALL").text()).isEqualTo("OK");
        }
        reference.ask("FLUSHDB");
        assertThat(clients[0].ask("FT.SEARCH", "books", "*").items().getFirst().text()).isEqualTo("0");
        assertThat(write("HSET", "book:7", "town", "oslo", "price", "3").text()).isEqualTo("2");
        for (Connection client : clients) {
            assertThat(client.ask("FT.SEARCH", "books", "@town:{oslo}", "NOCONTENT").items().getLast().text()).isEqualTo("book:7");
        }
    }

    @Test
    void keysThatMoveOneByOneAreFound() {
        int from = 0;
        while (clients[from].ask("EXISTS", "book:1").isError()) {
            from++;
        }
        int to = (from + 1) % NODES;
        String slot = clients[from].ask("CLUSTER", "KEYSLOT", "book:1").text();
        String source = clients[from].ask("CLUSTER", "MYID").text();
        String target = clients[to].ask("CLUSTER", "MYID").text();
        assertThat(clients[to].ask("CLUSTER", "SETSLOT", slot, "IMPORTING", source).text()).isEqualTo("OK");
        assertThat(clients[from].ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target).text()).isEqualTo("OK");
        assertThat(clients[from].ask("MIGRATE", "127.0.0.1", "" + cluster.node(to).port(), "book:1", "0", "30000").text()).isEqualTo("OK");
        same("FT.SEARCH", "books", "@price:[0 3]", "SORTBY", "price");
        for (Connection client : clients) {
            assertThat(client.ask("CLUSTER", "SETSLOT", slot, "NODE", target).text()).isEqualTo("OK");
        }
        same("FT.SEARCH", "books", "@price:[0 3]", "SORTBY", "price");
    }

    @Test
    void aCursorReturnsEachRowOnceWhicheverNodeIsAsked() {
        Frame part = clients[1].ask("FT.AGGREGATE", "books", "*", "LOAD", "1", "@__key", "WITHCURSOR", "COUNT", "70");
        Set<String> keys = new HashSet<>();
        int rows = 0;
        int asked = 0;
        while (true) {
            for (Frame row : part.items().getFirst().items().subList(1, part.items().getFirst().items().size())) {
                keys.add(row.items().get(1).text());
                rows++;
            }
            String cursor = part.items().getLast().text();
            if (cursor.equals("0")) {
                break;
            }
            part = clients[++asked % NODES].ask("FT.CURSOR", "READ", "books", cursor);
        }
        assertThat(rows).isEqualTo(KEYS);
        assertThat(keys).hasSize(KEYS);
    }

    @Test
    void everyNodeKnowsTheNodeOfACursor() {
        String[] aggregate = {"FT.AGGREGATE", "books", "*", "SORTBY", "2", "@price", "ASC", "MAX", "100", "WITHCURSOR", "COUNT", "3"};
        for (Connection maker : clients) {
            String cursor = maker.ask(aggregate).items().getLast().text();
            assertThat(Long.parseLong(cursor)).as("a number that JavaScript knows").isLessThan(1L << 53);
            for (Connection client : clients) {
                client.resp3(true);
                assertThat(client.ask("FT.CURSOR", "READ", "any name", cursor, "COUNT", "1").items().getFirst())
                        .isInstanceOf(Frame.MapFrame.class);
                client.resp3(false);
                assertThat(client.ask("FT.CURSOR", "READ", "books", cursor, "COUNT", "2").items().getFirst().items()).hasSize(3);
                assertThat(client.ask("FT.CURSOR", "READ", "books", cursor, "COUNT", "none").text()).startsWith("Bad arguments for COUNT");
            }
            assertThat(clients[1].ask("FT.CURSOR", "DEL", "books", cursor).text()).isEqualTo("OK");
            assertThat(clients[2].ask("FT.CURSOR", "DEL", "books", cursor).text()).isEqualTo("Cursor does not exist");
            assertThat(clients[2].ask("FT.CURSOR", "READ", "books", cursor).text()).isEqualTo("Cursor not found");
        }
        same("FT.CURSOR", "READ", "books", "7");
        same("FT.CURSOR", "DEL", "books", "none");
    }

    @Test
    void everyNodeChangesAnIndexForAllOthers() {
        assertThat(clients[0].ask("FT.CREATE", "books", "SCHEMA", "a", "TAG").text()).isEqualTo("Index already exists");
        assertThat(clients[0].ask("FT.ALIASADD", "shelf", "books").text()).isEqualTo("OK");
        assertThat(clients[1].ask("FT.ALTER", "shelf", "SCHEMA", "ADD", "pages", "NUMERIC").text()).isEqualTo("OK");
        write("HSET", "book:0", "pages", "77");
        for (Connection client : clients) {
            assertThat(client.ask("FT.SEARCH", "shelf", "@pages:[77 77]", "NOCONTENT").items()).hasSize(2);
            assertThat(client.ask("FT._LIST").items().stream().map(Frame::text).toList()).containsExactly("books");
        }
        assertThat(clients[2].ask("FT.ALIASDEL", "shelf").text()).isEqualTo("OK");
        assertThat(clients[0].ask("FT.SEARCH", "shelf", "*").isError()).isTrue();
        reference.ask("FT.ALTER", "books", "SCHEMA", "ADD", "pages", "NUMERIC");
    }

    @Test
    void changesAtTheSameTimeAreKept() throws Exception {
        List<Thread> changing = new ArrayList<>();
        List<String> refusals = Collections.synchronizedList(new ArrayList<>());
        for (int i = 0; i < NODES; i++) {
            Connection client = clients[i];
            String name = "x" + i;
            changing.add(Thread.ofVirtual().start(() -> {
                for (int j = 0; j < 3; j++) {
                    for (Frame reply : List.of(
                            client.ask("FT.DICTADD", "shared", name + j), client.ask("FT.SYNUPDATE", "books", "group", name + j),
                            client.ask("FT.ALTER", "books", "SCHEMA", "ADD", name + j, "TAG"))) {
                        if (reply.isError()) {
                            refusals.add(reply.text());
                        }
                    }
                }
            }));
        }
        for (Thread each : changing) {
            each.join();
        }
        assertThat(refusals).isEmpty();
        String[] all = IntStream.range(0, 3 * NODES).mapToObj(i -> "x" + i / 3 + i % 3).toArray(String[]::new);
        for (Connection client : clients) {
            assertThat(client.ask("FT.DICTDUMP", "shared").items().stream().map(Frame::text).toList()).containsExactlyInAnyOrder(all);
            assertThat(client.ask("FT.SYNDUMP", "books").items()).hasSize(2 * all.length);
            for (String field : all) {
                assertThat(client.ask("FT.TAGVALS", "books", field).isError()).as(field).isFalse();
            }
        }
        clients[0].ask(Stream.concat(Stream.of("FT.DICTDEL", "shared"), Stream.of(all)).toArray(String[]::new));
    }

    @Test
    void figuresAndTagsAreThoseOfAllNodes() {
        for (Connection client : clients) {
            List<Frame> info = client.ask("FT.INFO", "books").items();
            assertThat(info.get(info.stream().map(Object::toString).toList().indexOf("SimpleString[text=num_docs]") + 1).text())
                    .isEqualTo("" + KEYS);
            assertThat(client.ask("FT.TAGVALS", "books", "town").items().stream().map(Frame::text).toList())
                    .containsExactlyElementsOf(Arrays.stream(TOWNS).sorted(Comparator.naturalOrder()).toList());
        }
        same("FT.EXPLAIN", "books", "old bridge");
        same("FT.EXPLAINCLI", "books", "@town:{oslo}");
    }

    @Test
    void jsonArraysAreThoseOfASingleNode() {
        both("JSON.SET", "pan:old", "$", "{}");
        both("FT.CREATE pans ON JSON SKIPINITIALSCAN SCHEMA $.n[*] AS n NUMERIC $.by AS by TEXT PHONETIC dm:en".split(" ", -1));
        for (int i = 0; i < 12; i++) {
            both("JSON.SET", "pan:" + i, "$", "{\"n\":[" + i + ",null,0.5],\"by\":\"Filip\"}");
        }
        same("FT.SEARCH", "pans", "*", "LIMIT", "0", "0");
        for (String form : List.of(" DIALECT 3", " FORMAT EXPAND")) {
            for (String request : List.of(
                    "FT.SEARCH pans philipp SORTBY n", "FT.SEARCH pans * SORTBY n RETURN 1 by LIMIT 3 2000",
                    "FT.AGGREGATE pans * LOAD 1 by LOAD * SORTBY 1 @n LIMIT 3 2000",
                    "FT.AGGREGATE pans * GROUPBY 1 @by REDUCE SUM 1 @n", "FT.AGGREGATE pans * GROUPBY 0 REDUCE TOLIST 1 @by")) {
                same((request + form).split(" ", -1));
            }
        }
        same("FT.SEARCH pans * SORTBY n FORMAT EXPAND DIALECT 2".split(" ", -1));
        both("DEL", "pan:old");
        both("FT.DROPINDEX", "pans", "DD");
    }

    @Test
    void anIndexWithoutInitialScanHasEachKeyThatIsWrittenAfterItsCreation() throws Exception {
        String query = "@price:[0 0] | ".repeat(2000) + "old";
        AtomicBoolean done = new AtomicBoolean();
        try (ExecutorService threads = Executors.newSingleThreadExecutor(); Connection busy = Connection.to(cluster.node(1).port())) {
            // a node learns of the new index while another search runs
            Future<?> searches = threads.submit(() -> {
                while (!done.get()) {
                    assertThat(busy.ask("FT.SEARCH", "books", query, "LIMIT", "0", "0").isError()).isFalse();
                }
            });
            try {
                for (int round = 0; round < 3; round++) {
                    both("FT.CREATE", "pans", "PREFIX", "1", "pan:", "SKIPINITIALSCAN", "SCHEMA", "n", "NUMERIC");
                    for (int i = 0; i < 12; i++) {
                        both("HSET", "pan:" + i, "n", "1");
                    }
                    both("FT.SEARCH", "pans", "*", "LIMIT", "0", "0");
                    both("FT.DROPINDEX", "pans", "DD");
                }
            } finally {
                done.set(true);
            }
            searches.get();
        }
    }

    @Test
    void anIndexThatIsCreatedAgainHasTheKeysThatWereWrittenWithoutIt() {
        both("FT.SEARCH", "books", "*", "LIMIT", "0", "0");
        both("FT.DROPINDEX", "books");
        IntStream.range(KEYS, KEYS + 12).forEach(i -> both("HSET", "book:" + i, "price", "1"));
        both(Stream.concat(Stream.of("FT.CREATE", "books"), Stream.of(SCHEMA)).toArray(String[]::new));
        same("FT.SEARCH", "books", "*", "LIMIT", "0", "0");
    }

    @Test
    void theSettingsOfTheNodeThatIsAskedApplyToAllShards() {
        both("FT.CONFIG", "SET", "DEFAULT_DIALECT", "2");
        both("FT.CONFIG", "SET", "MAXSEARCHRESULTS", "5");
        try {
            both("FT.SEARCH", "books", "@price>7", "SORTBY", "price", "LIMIT", "3", "4");
            both("FT.SEARCH", "books", "*", "LIMIT", "0", "6");
            both("FT.EXPLAIN", "books", "@price>7");
        } finally {
            both("CONFIG", "SET", "search-default-dialect", "1", "search-max-search-results", "1000000");
        }
        await().untilAsserted(() -> same("FT.CONFIG", "GET", "*"));
    }

    @Test
    void theDefaultScorerOfTheNodeThatIsAskedAppliesToAllShards() {
        String[] search = {"FT.SEARCH", "books", "old @price:[20 40]", "WITHSCORES", "NOCONTENT", "SORTBY", "price"};
        String usual = reference.ask(search).toString();
        try {
            for (String scorer : List.of("TFIDF", "BM25STD.NORM")) {
                both("CONFIG", "SET", "search-default-scorer", scorer);
                assertThat(reference.ask(search).toString()).isNotEqualTo(usual);
                both(search);
                both("FT.AGGREGATE", "books", "old", "ADDSCORES", "SORTBY", "4", "@__score", "DESC", "@price", "ASC");
            }
        } finally {
            both("CONFIG", "SET", "search-default-scorer", "BM25STD");
        }
    }
}
