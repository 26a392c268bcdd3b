package io.granary.slots.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The index finds each pattern that matches, and few others. */
class LiteralIndexTest {

    private static List<Glob> candidates(List<Glob> patterns, String name) {
        return new LiteralIndex<>(patterns, Glob::literals).candidates(name.getBytes(ISO_8859_1));
    }

    @ParameterizedTest
    @CsvSource({
        "user:%d:*, user:2711:mail",
        "*:user:%d, mail:user:2711",
        "room:*:%d, room:kitchen:2711",
        "__keyspace@*__:tenant:%d:sessions:*, __keyspace@0__:tenant:2711:sessions:abc",
        "[ab]?%d, ax2711"})
    void aNameHasFewCandidatesAmongThousandsOfSimilarPatterns(String form, String name) {
        List<Glob> patterns = new ArrayList<>();
        for (int i = 0; i < 4_000; i++) {
            patterns.add(Glob.of(form.replace("%d", Integer.toString(i)), false));
        }
        assertThat(candidates(patterns, name)).contains(patterns.get(2711)).hasSizeLessThan(12);
    }

    @Test
    @Tag("seeded")
    @Tag("system")
    void eachMatchingPatternIsACandidateOnce() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("LiteralIndexTest: seed " + seed);
        Random random = new Random(seed);
        List<Glob> patterns = new ArrayList<>();
        int matches = 0;
        for (int step = 0; step < 6_000; step++) {
            // the number of patterns rises to some hundred and falls to none, three times
            if (step % 2_000 < 1_000 ? random.nextInt(4) > 0 : patterns.isEmpty()) {
                patterns.add(Glob.of(text(random, "aaaaab\u00ff***?[]^-\\"), false));
            } else if (!patterns.isEmpty()) {
                patterns.remove(random.nextInt(patterns.size()));
            }
            String name = text(random, "aaaaaaaaab\u00ff*[]-\\");
            List<Glob> matching = patterns.stream().filter(pattern -> pattern.matches(name)).toList();
            Collection<Glob> candidates = candidates(patterns, name);
            assertThat(candidates.stream().filter(pattern -> pattern.matches(name))).containsExactlyInAnyOrderElementsOf(matching);
            matches += matching.size();
        }
        assertThat(matches).isGreaterThan(6_000);
    }

    private static String text(Random random, String letters) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(12), 0, letters.length()).forEach(i -> text.append(letters.charAt(i)));
        return text.toString();
    }
}
