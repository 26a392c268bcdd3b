package io.granary.node.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Compares the feature levels of the write commands with those of the last release, which {@code released-writes.txt} lists. A wrong
 * level sends replicas of this release commands that they do not know.
 */
class ReleasedWritesTest {

    private static final String LIST = "/released-writes.txt";

    /** New commands that need no level, because the replication log gets only released commands for them. */
    private static final Set<String> REPLICATED_AS_OLDER = Set.of();

    private final Map<String, FeatureLevel> released = new TreeMap<>();
    private final Map<String, FeatureLevel> present = new TreeMap<>();

    ReleasedWritesTest() throws IOException {
        try (InputStream list = Objects.requireNonNull(ReleasedWritesTest.class.getResourceAsStream(LIST))) {
            new String(list.readAllBytes(), StandardCharsets.US_ASCII).lines().forEach(line -> {
                String[] words = line.split(" ");
                released.put(words[0], FeatureLevel.of(Integer.parseInt(words[1])));
            });
        }
        try (TestNode node = TestNode.start()) {
            for (Command<?> row : node.node().table().all()) {
                if (row.is(CommandFlag.WRITE)) {
                    present.put(row.fullName(), row.level());
                }
            }
        }
    }

    @Test
    void theLevelOfAReleasedCommandStays() {
        assertThat(present).containsAllEntriesOf(released);
    }

    @Test
    void aNewCommandHasTheLevelOfTheNextRelease() {
        present.keySet().removeAll(released.keySet());
        assertThat(present).as("declare .since(FeatureLevel.LATEST), or replicate older commands and say so in this test")
                .allSatisfy((name, level) -> assertThat(level).as(name)
                        .isEqualTo(REPLICATED_AS_OLDER.contains(name) ? FeatureLevel.REDIS : FeatureLevel.LATEST));
    }
}
