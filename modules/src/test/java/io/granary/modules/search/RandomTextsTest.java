package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Searches texts at random with all operators. Each search finds exactly the texts that a look at all of them finds. */
@Tag("seeded")
@Tag("system")
class RandomTextsTest {

    private static final int STEPS = 200;
    private static final int KEYS = 20;
    private static final int WORDS_MAX = 8;
    private static final int DEPTH_MAX = 4;

    /** Words that share beginnings, ends and letters, and a stop word. */
    private static final List<String> WORDS =
            List.of("lake", "lakes", "snake", "snack", "stack", "stork", "store", "story", "größe", "the", "tree", "street");

    /** A part of a query, and which hashes it has to find. */
    private record Part(String query, Predicate<Map<String, String>> expected) {}

    private final Map<String, Map<String, String>> hashes = new TreeMap<>();

    static long[] seeds() {
        return Seeds.of(2, 100);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aSearchFindsWhatAScanFinds(long seed) {
        Random random = new Random(seed);
        try (InProcess server = WithModules.server(false, 1_000_000)) {
            server.ask("FT.CREATE i SCHEMA title TEXT NOSTEM body TEXT NOSTEM");
            int count = 0;
            for (int step = 0; step < STEPS; step++) {
                change(server, random);
                Part part = part(random, DEPTH_MAX);
                Frame reply = server.ask(Stream.of("FT.SEARCH", "i", part.query, "NOCONTENT", "LIMIT", "0", "1000", "DIALECT", "2")
                        .map(word -> word.getBytes(StandardCharsets.UTF_8)).toList());
                Set<String> found = reply.items().stream().skip(1).map(Frame::text).collect(Collectors.toCollection(TreeSet::new));
                Set<String> expected = hashes.keySet().stream().filter(key -> part.expected.test(hashes.get(key)))
                        .collect(Collectors.toCollection(TreeSet::new));
                assertThat(found).as("seed %d, step %d: %s in %s", seed, step, part.query, hashes).isEqualTo(expected);
                count += found.size();
            }
            assertThat(count).as("seed %d: documents found", seed).isPositive();
        }
    }

    private void change(InProcess server, Random random) {
        String key = "k" + random.nextInt(KEYS);
        if (random.nextInt(5) == 0) {
            server.ask("DEL " + key);
            hashes.remove(key);
            return;
        }
        String field = random.nextBoolean() ? "title" : "body";
        String text = words(random, random.nextInt(WORDS_MAX)).collect(Collectors.joining(random.nextBoolean() ? " " : ", "));
        server.ask("HSET " + key + " " + field + " \"" + text + "\"");
        hashes.computeIfAbsent(key, _ -> new TreeMap<>()).put(field, text);
    }

    private static Stream<String> words(Random random, int count) {
        return IntStream.range(0, count).mapToObj(_ -> WORDS.get(random.nextInt(WORDS.size())));
    }

    /** The words of a field that count. */
    private static List<String> words(Map<String, String> hash, String field) {
        return Stream.of(hash.getOrDefault(field, "").split("[ ,]+")).filter(word -> !word.isEmpty() && !word.equals("the")).toList();
    }

    private static Part part(Random random, int depth) {
        if (depth == 0 || random.nextInt(3) == 0) {
            return ofField(random, random.nextBoolean() ? null : random.nextBoolean() ? "title" : "body");
        }
        Part one = part(random, depth - 1);
        Part other = part(random, depth - 1);
        return switch (random.nextInt(5)) {
            case 0, 1 -> new Part("(" + one.query + " " + other.query + ")", one.expected.and(other.expected));
            case 2, 3 -> new Part("(" + one.query + " | " + other.query + ")", one.expected.or(other.expected));
            default -> new Part("(-" + one.query + ")", one.expected.negate());
        };
    }

    private static Part ofField(Random random, @Nullable String field) {
        Text text = random.nextInt(4) == 0 ? phrase(random) : pattern(random);
        String query = field == null ? text.query : "@" + field + ":" + text.query;
        if (field == null && query.contains("$slop")) {
            // the words of the second field follow those of the first one
            return new Part(query, hash -> text.expected.test(
                    Stream.concat(words(hash, "title").stream(), words(hash, "body").stream()).toList()));
        }
        return new Part(query, hash -> Stream.of("title", "body")
                .anyMatch(each -> (field == null || each.equals(field)) && text.expected.test(words(hash, each))));
    }

    /** A word, pattern or phrase, and in which texts it has to be found. */
    private record Text(String query, Predicate<List<String>> expected) {

        static Text of(String query, Predicate<String> word) {
            return new Text(query, text -> text.stream().anyMatch(word));
        }
    }

    private static Text pattern(Random random) {
        String word = WORDS.get(random.nextInt(WORDS.size() - 3));
        String start = word.substring(0, 2);
        String end = word.substring(2);
        return switch (random.nextInt(5)) {
            case 0 -> Text.of(start + "*", each -> each.startsWith(start));
            case 1 -> Text.of("*" + end, each -> each.endsWith(end));
            case 2 -> Text.of("*" + end + "*", each -> each.contains(end));
            case 3 -> Text.of("w'" + start + "?" + word.substring(3, 4) + "*'", each -> each.matches(start + "." + word.charAt(3) + ".*"));
            default -> Text.of(word, word::equals);
        };
    }

    /** Two words in this order, with some others between them. */
    private static Text phrase(Random random) {
        List<String> words = words(random, 2).map(word -> word.equals("the") ? "tree" : word).toList();
        int slop = random.nextInt(3);
        String query = slop == 0
                ? "\"" + String.join(" ", words) + "\"" : "(" + String.join(" ", words) + ")=>{$slop:" + slop + "; $inorder:true}";
        return new Text(query, text -> IntStream.range(0, text.size()).anyMatch(first -> text.get(first).equals(words.getFirst())
                && text.subList(first + 1, Math.min(text.size(), first + 2 + slop)).contains(words.getLast())));
    }
}
