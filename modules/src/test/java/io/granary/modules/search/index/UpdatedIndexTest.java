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
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An index takes a shorter way if only numbers of a key change. After any writes, it still finds what a new index finds. */
@Tag("seeded")
@Tag("system")
class UpdatedIndexTest {

    private static final int STEPS = 400;
    private static final int KEYS = 5;

    /** The options and schemas of the indexes. Each of them has numbers, and something else that depends on the same fields. */
    private static final SortedMap<String, String> INDEXES = new TreeMap<>(Map.of(
            "tags", "PREFIX 1 d: SCHEMA t TAG n NUMERIC INDEXMISSING m NUMERIC",
            "texts", "PREFIX 1 d: SCORE_FIELD s SCHEMA t TEXT n NUMERIC s NUMERIC",
            "twice", "PREFIX 2 d: e: SCHEMA n NUMERIC n AS name TAG m NUMERIC",
            "some", "PREFIX 1 e: FILTER @m>2 SCHEMA n NUMERIC t TAG",
            "documents", "ON JSON PREFIX 1 d: SCHEMA $.n AS n NUMERIC $.t AS t TAG"));

    private static final List<String> QUESTIONS = List.of(
            "* SORTBY n WITHSCORES RETURN 2 n t", "\"@n:[0 4]\" SORTBY n NOCONTENT", "@t:{red} NOCONTENT",
            "@t:running WITHSCORES NOCONTENT", "@name:{3} NOCONTENT", "ismissing(@n) NOCONTENT", "\"@m:[3 9]\" NOCONTENT",
            "\"-@m:[3 9]\" NOCONTENT");

    static long[] seeds() {
        return Seeds.of(2, 100);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anIndexThatHasSeenAllChangesFindsWhatANewOneFinds(long seed) {
        Random random = new Random(seed);
        try (InProcess server = WithModules.server(false, 1_000_000)) {
            List<String> names = new ArrayList<>(INDEXES.keySet());
            List<String> changes = new ArrayList<>();
            for (int step = 0; step < STEPS; step++) {
                if (!names.isEmpty() && random.nextInt(20) == 0) {
                    String name = names.remove(random.nextInt(names.size()));
                    create(server, name, name);
                }
                String change = change(random);
                changes.add(change);
                server.ask(change);
                if (random.nextInt(10) == 0) {
                    server.advance(random.nextInt(300));
                }
                if (random.nextInt(6) == 0) {
                    String name = List.copyOf(INDEXES.keySet()).get(random.nextInt(INDEXES.size()));
                    if (!names.contains(name)) {
                        check(server, name, "seed " + seed + ", " + name + " after " + changes);
                        changes.clear();
                    }
                }
            }
        }
    }

    private static void create(InProcess server, String name, String as) {
        assertThat(server.ask("FT.CREATE " + as + " " + INDEXES.get(name)).text()).isEqualTo("OK");
    }

    /** Most changes set a number. */
    private static String change(Random random) {
        String key = key(random);
        int number = random.nextInt(6);
        return switch (random.nextInt(30)) {
            case 0 -> "HSET " + key + " t red";
            case 1 -> "HSET " + key + " t \"runs blue\" n " + number;
            case 2 -> "HSET " + key + " n " + number + " t red m 3";
            case 3 -> "HSETNX " + key + " t running";
            case 4 -> "HDEL " + key + " " + (random.nextBoolean() ? "n" : "t");
            case 5, 6 -> "DEL " + key;
            case 7 -> "RENAME " + key + " " + key(random);
            case 8 -> "COPY " + key + " " + key(random) + " REPLACE";
            case 9 -> "PEXPIRE " + key + " " + random.nextInt(300);
            case 10 -> "HPEXPIRE " + key + " " + (1 + random.nextInt(300)) + " FIELDS 1 " + (random.nextBoolean() ? "n" : "t");
            case 11 -> "HSETEX " + key + " PX " + (1 + random.nextInt(300)) + " FIELDS 1 n " + number;
            case 12 -> "HSETEX " + key + " KEEPTTL FIELDS 1 n " + number;
            case 13 -> "JSON.SET " + key + " $ \"{\\\"n\\\":" + number + ",\\\"t\\\":\\\"red\\\"}\"";
            case 14 -> "JSON.SET " + key + " $.n " + number;
            case 15 -> "HSET " + key + " s 0." + number;
            case 16 -> "HMSET " + key + " m " + number + " n " + number;
            case 17 -> "HSET " + key + (random.nextBoolean() ? " m none" : " n none");
            case 18 -> "HINCRBY " + key + " m 2";
            case 19 -> "HINCRBYFLOAT " + key + " n 0.5";
            case 20 -> "HGETDEL " + key + " FIELDS 1 m";
            case 21 -> "FT.SUGADD " + key + " t 5";
            case 22 -> "HSET " + key + " other 1";
            case 23 -> "HSET " + key + " m " + number;
            default -> "HSET " + key + " n " + number;
        };
    }

    private static String key(Random random) {
        return (random.nextInt(3) == 0 ? "e:" : "d:") + random.nextInt(KEYS);
    }

    private static void check(InProcess server, String name, String when) {
        List<Map<String, String>> found = answers(server, name);
        create(server, name, "new");
        assertThat(found).as(when).isEqualTo(answers(server, "new"));
        server.ask("FT.DROPINDEX new");
    }

    /** The replies to all questions, each by key, because a new index has another order of equal rows. */
    private static List<Map<String, String>> answers(InProcess server, String name) {
        List<Map<String, String>> answers = new ArrayList<>();
        for (String question : QUESTIONS) {
            Frame reply = server.ask("FT.SEARCH " + name + " " + question + " LIMIT 0 100 DIALECT 2");
            Map<String, String> rows = new TreeMap<>();
            String key = "";
            for (Frame item : reply.isError() ? List.of(reply) : reply.items()) {
                String text = item.toString();
                key = text.contains("d:") || text.contains("e:") ? text : key;
                rows.merge(key, text, String::concat);
            }
            answers.add(rows);
        }
        return answers;
    }
}
