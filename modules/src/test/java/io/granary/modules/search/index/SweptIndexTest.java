package io.granary.modules.search.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What an index keeps of former documents is freed while clients write and search. The index still finds what a new one finds. */
@Tag("seeded")
@Tag("system")
class SweptIndexTest {

    private static final int STEPS = 4000;
    private static final int KEYS = 150;
    private static final int CHECKED = 1000;

    private static final Map<String, String> INDEXES = new TreeMap<>(Map.of(
            "hashes", "PREFIX 1 h: SCHEMA t TAG INDEXMISSING w TEXT n NUMERIC g GEO s GEOSHAPE FLAT "
                    + "f VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
            "documents", "ON JSON PREFIX 1 j: SCHEMA $.n AS n NUMERIC $.t[*] AS t TAG $.f AS f VECTOR FLAT 6 TYPE FLOAT32 DIM 1 "
                    + "DISTANCE_METRIC L2"));

    private static final Map<String, List<String>> QUESTIONS = Map.of(
            "hashes", List.of("* SORTBY n RETURN 2 n t", "@t:{red} NOCONTENT", "@t:{t1*} NOCONTENT", "w7 WITHSCORES NOCONTENT",
                    "w1* NOCONTENT", "run WITHSCORES NOCONTENT", "\"@n:[3 9]\" NOCONTENT", "ismissing(@t) NOCONTENT",
                    "\"@g:[3 3 600 km]\" NOCONTENT", "\"@s:[WITHIN $p]\" NOCONTENT PARAMS 2 p \"POLYGON((0 0,0 5,5 5,5 0,0 0))\" DIALECT 3",
                    "\"*=>[KNN 200 @f $v AS d]\" RETURN 1 d PARAMS 2 v aaaA", "\"*=>[KNN 200 @v $v AS d]\" RETURN 1 d PARAMS 2 v aaaA"),
            "documents", List.of("@t:{red} NOCONTENT", "\"@n:[3 9]\" NOCONTENT", "\"@n:[20 29]\" NOCONTENT",
                    "\"*=>[KNN 200 @f $v AS d]\" RETURN 1 d PARAMS 2 v aaaA"));

    static long[] seeds() {
        return Seeds.of(1, 10);
    }

    private static Indexes indexes(InProcess server) {
        Indexes indexes = Indexes.of(server.keyspace(), server.keyspace().store(0, 0), 1_000_000);
        assertThat(indexes).isNotNull();
        return indexes;
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anIndexFindsWhatANewOneFinds(long seed) {
        Random random = new Random(seed);
        try (InProcess server = WithModules.server(false, 1_000_000)) {
            INDEXES.forEach((name, schema) -> assertThat(server.ask("FT.CREATE " + name + " " + schema).text()).isEqualTo("OK"));
            for (int step = 1; step <= STEPS; step++) {
                String change = change(random);
                Frame reply = server.ask(change);
                assertThat(reply.isError()).as("%s: %s", change, reply).isFalse();
                if (random.nextInt(20) == 0) {
                    indexes(server).catchUp();
                }
                // a sweep takes many steps, so searches and changes come in between
                indexes(server).sweep(_ -> true);
                if (step % CHECKED == 0) {
                    INDEXES.forEach((name, schema) -> {
                        List<Map<String, String>> found = answers(server, name, name);
                        assertThat(server.ask("FT.CREATE new " + schema).text()).isEqualTo("OK");
                        assertThat(found).as("seed %d, %s", seed, name).isEqualTo(answers(server, name, "new"));
                        server.ask("FT.DROPINDEX new");
                    });
                }
            }
            assertThat(indexes(server).all()).allSatisfy(
                    index -> assertThat(index.bytes()).as("bytes of %s", index.definition().name()).isLessThan(600_000));
            server.ask("FLUSHALL");
            while (server.keyspace().reclaim()) {
                // frees the memory of the keys
            }
            assertThat(server.keyspace().usedMemory()).as("seed %d: bytes without any key", seed).isZero();
        }
    }

    private static String change(Random random) {
        int key = random.nextInt(KEYS);
        int number = random.nextInt(10);
        int rare = random.nextInt(2000);
        return switch (random.nextInt(12)) {
            case 0 -> "DEL h:" + key;
            case 1 -> "DEL j:" + key;
            case 2 -> "HDEL h:" + key + " " + (random.nextBoolean() ? "t" : "f");
            case 3 -> "HSET h:" + key + " n " + number;
            case 4, 5 -> "JSON.SET j:" + key + " $ " + ("{'n':[" + number + "," + (number + 20) + "],'t':['red','t" + rare + "'],'f':[["
                    + number + "],[" + rare + "]]}").replace('\'', '"').transform(SweptIndexTest::quoted);
            default -> "HSET h:" + key + " t " + (random.nextBoolean() ? "red,t" : "t") + rare + " w \"w" + number + " w" + rare
                    + " common " + (random.nextBoolean() ? "running" : "runs") + "\" n " + number + " g " + number + "," + number
                    + " s \"POINT(" + number + " " + number + ")\" f aaa" + letter(rare) + " v aaa" + letter(rare);
        };
    }

    private static String quoted(String text) {
        return '"' + text.replace("\"", "\\\"") + '"';
    }

    private static char letter(int number) {
        return (char) ('A' + number % 26);
    }

    /** The replies to all questions, each by key, because a new index has another order of equal rows. */
    private static List<Map<String, String>> answers(InProcess server, String questions, String name) {
        List<Map<String, String>> answers = new ArrayList<>();
        for (String question : QUESTIONS.get(questions)) {
            Frame reply = server.ask("FT.SEARCH " + name + " " + question + " LIMIT 0 1000"
                    + (question.contains("DIALECT") ? "" : " DIALECT 2"));
            assertThat(reply.isError()).as("%s: %s", question, reply).isFalse();
            Map<String, String> rows = new TreeMap<>();
            String key = "";
            for (Frame item : reply.items()) {
                String text = item.toString();
                key = text.contains("h:") || text.contains("j:") ? text : key;
                rows.merge(key, text, String::concat);
            }
            answers.add(rows);
        }
        return answers;
    }
}
