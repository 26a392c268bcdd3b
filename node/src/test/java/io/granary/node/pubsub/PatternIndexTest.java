package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.Glob;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.TableMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PatternIndexTest {

    @Test
    @Tag("seeded")
    void aChannelGetsEachMatchingPatternOnce() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("PatternIndexTest: seed " + seed);
        Random random = new Random(seed);
        try (NativeMemory region = NativeMemory.reserve(0, MemoryOptions.TEST)) {
            TableMemory memory = new TableMemory(region, random.nextLong(), random.nextLong());
            PatternIndex index = new PatternIndex(memory);
            List<Name> subscribed = new ArrayList<>();
            int matches = 0;
            for (int step = 0; step < 2_000; step++) {
                if (step % 200 < 100) {
                    subscribed.add(memory.name(text(random, "aaaaaab***?[]\\")));
                    index.add(subscribed.getLast());
                } else {
                    index.remove(subscribed.remove(random.nextInt(subscribed.size())));
                }
                byte[] channel = text(random, "aaab");
                List<Name> expected = subscribed.stream().distinct()
                        .filter(pattern -> new Glob(pattern.bytes(), false).matches(channel, channel.length)).toList();
                assertThat(index.matching(channel)).map(Topic::name).containsExactlyInAnyOrderElementsOf(expected);
                matches += expected.size();
            }
            assertThat(matches).isGreaterThan(1_000);
            assertThat(memory.usedBytes()).isZero();
        }
    }

    private static byte[] text(Random random, String letters) {
        byte[] text = new byte[random.nextInt(12)];
        for (int i = 0; i < text.length; i++) {
            text[i] = (byte) letters.charAt(random.nextInt(letters.length()));
        }
        return text;
    }
}
