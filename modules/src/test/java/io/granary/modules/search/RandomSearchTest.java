package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Changes keys at random, in every way that commands have. Each search finds exactly the keys that a look at all of them finds. */
@Tag("seeded")
@Tag("system")
class RandomSearchTest {

    private static final int STEPS = 300;
    private static final int KEYS = 12;
    private static final List<String> TAGS = List.of("red", "green", "blue");
    private static final List<String> VECTORS = List.of("aaaabbbb", "bbbbaaaa", "bbbbbbbb", "aaaacccc");

    static long[] seeds() {
        return Seeds.of(3, 100);
    }

    /** A query, and which hashes it has to find. */
    private record Question(String query, Predicate<Map<String, String>> expected) {}

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aSearchFindsWhatAScanFinds(long seed) {
        Random random = new Random(seed);
        try (InProcess primary = WithModules.server(false, 1_000_000); InProcess replica = WithModules.server(false, 1_000_000)) {
            primary.record();
            create(primary);
            int found = 0;
            for (int step = 0; step < STEPS; step++) {
                String change = change(random);
                primary.ask(change);
                if (random.nextInt(10) == 0) {
                    int ms = random.nextInt(400);
                    primary.advance(ms);
                    replica.advance(ms);
                }
                if (random.nextInt(5) == 0) {
                    String when = "seed " + seed + ", step " + step + " after " + change;
                    Question question = question(random, 3);
                    found += check(primary, question, when);
                    // the replica gets what the log has
                    primary.effects().stream().filter(request -> !request.getFirst().equals("SELECT")).forEach(request -> replica.ask(
                            request.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()));
                    check(replica, question, when + ", on the replica");
                }
                if (random.nextInt(60) == 0) {
                    create(primary);
                }
            }
            assertThat(found).as("seed %d: documents found", seed).isPositive();
            primary.ask("FLUSHALL");
            while (primary.keyspace().reclaim()) {
                // frees the memory of the keys
            }
            assertThat(primary.keyspace().usedMemory()).as("seed %d: bytes without any key", seed).isZero();
        }
    }

    private static void create(InProcess server) {
        server.ask("FT.CREATE i PREFIX 1 d: SCHEMA t TAG n NUMERIC v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE");
    }

    private static String change(Random random) {
        String key = key(random);
        String other = key(random);
        return switch (random.nextInt(20)) {
            case 0, 1, 2, 3, 4, 5 -> "HSET " + key + " t " + TAGS.get(random.nextInt(3)) + "," + TAGS.get(random.nextInt(3)) + " n "
                    + random.nextInt(10);
            case 6 -> "HSET " + key + (random.nextBoolean() ? " n " + random.nextInt(10) : " v " + vector(random));
            case 7 -> "HDEL " + key + " t";
            case 8 -> "HINCRBY " + key + " n 3";
            case 9 -> "DEL " + key;
            case 10 -> "RENAME " + key + " " + other;
            case 11 -> "COPY " + key + " " + other + " REPLACE";
            case 12 -> "PEXPIRE " + key + " " + random.nextInt(500);
            case 13 -> "HPEXPIRE " + key + " " + (1 + random.nextInt(500)) + " FIELDS 1 t";
            case 14 -> "PERSIST " + key;
            case 15 -> "SET " + key + " text";
            case 16 -> "HSET " + key + " n none";
            case 17 -> "HSETEX " + key + " PX " + (1 + random.nextInt(500)) + " FIELDS 1 n 5";
            case 18 -> "MOVE " + key + " 1";
            default -> random.nextInt(10) == 0
                    ? "FT.ALTER i SCHEMA ADD f" + random.nextInt(1000) + " TAG" : "HPERSIST " + key + " FIELDS 1 t";
        };
    }

    /** Two components whose bytes are letters. */
    private static String vector(Random random) {
        return VECTORS.get(random.nextInt(VECTORS.size()));
    }

    private static double cosineDistance(String one, String other) {
        float[] a = components(one);
        float[] b = components(other);
        return 1 - (a[0] * (double) b[0] + a[1] * (double) b[1]) / Math.hypot(a[0], a[1]) / Math.hypot(b[0], b[1]);
    }

    private static float[] components(String vector) {
        ByteBuffer bytes = ByteBuffer.wrap(vector.getBytes(StandardCharsets.ISO_8859_1)).order(ByteOrder.LITTLE_ENDIAN);
        return new float[] {bytes.getFloat(), bytes.getFloat()};
    }

    private static String key(Random random) {
        return (random.nextInt(5) == 0 ? "other:" : "d:") + random.nextInt(KEYS);
    }

    private static Question question(Random random, int depth) {
        int kind = random.nextInt(depth > 0 ? 6 : 3);
        if (random.nextInt(8) == 0) {
            return new Question("@v:[VECTOR_RANGE 0.1 $v]",
                    hash -> hash.containsKey("v") && cosineDistance(hash.get("v"), VECTORS.getFirst()) <= 0.1);
        }
        if (kind == 0) {
            return new Question("*", hash -> true);
        }
        if (kind == 1) {
            String tag = TAGS.get(random.nextInt(3));
            return new Question("@t:{" + tag.toUpperCase(Locale.ROOT) + "}",
                    hash -> List.of(hash.getOrDefault("t", "").split(",")).contains(tag));
        }
        if (kind == 2) {
            int min = random.nextInt(10);
            int max = min + random.nextInt(6);
            return new Question("@n:[(" + min + " " + max + "]", hash -> {
                double number = Double.parseDouble(hash.getOrDefault("n", "-1"));
                return number > min && number <= max;
            });
        }
        Question one = questionInside(random, depth);
        if (kind == 3) {
            return new Question("-" + one.query, one.expected.negate());
        }
        Question other = questionInside(random, depth);
        return kind == 4
                ? new Question("(" + one.query + " " + other.query + ")", one.expected.and(other.expected))
                : new Question("(" + one.query + " | " + other.query + ")", one.expected.or(other.expected));
    }

    /** A part of a query. An asterisk stands only for a whole one. */
    private static Question questionInside(Random random, int depth) {
        Question inside = question(random, depth - 1);
        while (inside.query.equals("*")) {
            inside = question(random, depth - 1);
        }
        return inside;
    }

    /** Returns the number of documents found. */
    private static int check(InProcess server, Question question, String when) {
        Set<String> expected = new TreeSet<>();
        Set<String> withVector = new TreeSet<>();
        for (Frame key : server.ask("KEYS d:*").items()) {
            Frame fields = server.ask("HGETALL " + key.text());
            if (!fields.isError()) {
                Map<String, String> hash = new HashMap<>();
                for (int i = 0; i < fields.items().size(); i += 2) {
                    hash.put(fields.items().get(i).text(), fields.items().get(i + 1).text());
                }
                // an invalid number keeps the whole key out of the index
                if (!"none".equals(hash.get("n")) && question.expected.test(hash)) {
                    expected.add(key.text());
                    if (hash.containsKey("v")) {
                        withVector.add(key.text());
                    }
                }
            }
        }
        search(server, "(" + question.query + ")=>[KNN 1000 @v $v]", withVector, when);
        return search(server, question.query, expected, when);
    }

    private static int search(InProcess server, String query, Set<String> expected, String when) {
        Frame reply = server.ask("FT.SEARCH i \"" + query + "\" NOCONTENT LIMIT 0 1000 PARAMS 2 v " + VECTORS.getFirst() + " DIALECT 2");
        assertThat(reply.isError()).as("%s: %s: %s", when, query, reply).isFalse();
        List<String> found = new ArrayList<>(reply.items().stream().skip(1).map(Frame::text).toList());
        assertThat(new TreeSet<>(found)).as("%s: %s", when, query).isEqualTo(expected);
        assertThat(found).as("%s: %s", when, query).doesNotHaveDuplicates();
        return found.size();
    }
}
