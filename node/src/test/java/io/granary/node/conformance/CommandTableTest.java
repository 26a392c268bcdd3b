package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.CommandReference;
import io.granary.slots.commands.CommandComparison;
import io.granary.slots.commands.CommandComparison.Difference;
import io.granary.slots.commands.DocumentedDifferences;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Compares the command table of a node with that of redis-server, and the reference page with the table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommandTableTest {

    private TestNode node;

    @BeforeAll
    void start() {
        node = TestNode.start();
    }

    @AfterAll
    void stop() {
        node.close();
    }

    private void assertSame(BiFunction<Frame, Frame, List<Difference>> comparison, String... request) {
        try (LiveServer redis = LiveServer.Kind.REDIS.start(); Connection theirs = redis.connect();
                Connection ours = node.connect()) {
            TreeSet<String> unexplained = new TreeSet<>();
            for (Difference difference : comparison.apply(ours.ask(request), theirs.ask(request))) {
                if (!DocumentedDifferences.include(difference)) {
                    unexplained.add(difference.toString());
                }
            }
            assertThat(String.join("\n", unexplained)).isEmpty();
        }
    }

    @Test
    @Tag("system")
    void theTableIsThatOfRedis() {
        assertSame(CommandComparison::ofInfo, "COMMAND");
    }

    @Test
    @Tag("system")
    void theArgumentsAreThoseOfRedis() {
        assertSame(CommandComparison::ofDocs, "COMMAND", "DOCS");
    }

    @Test
    void everyRowHasTenElements() {
        try (Connection ours = node.connect()) {
            List<Frame> rows = ours.ask("COMMAND").items();
            assertThat(rows).hasSize(Integer.parseInt(ours.ask("COMMAND", "COUNT").text()))
                    .allSatisfy(row -> assertThat(row.items()).hasSize(10));
            for (Frame row : rows) {
                String name = row.items().getFirst().text();
                assertThat(ours.ask("COMMAND", "INFO", name.toUpperCase(Locale.ROOT)).items()).containsExactly(row);
            }
        }
    }

    /** Some subcommands are not in the help: nodes use some among themselves, and SLAVES is the old name of REPLICAS. */
    @Test
    void clusterHelpNamesEverySubcommand() {
        try (TestNode member = TestNode.start("--cluster-enabled", "yes"); Connection client = member.connect()) {
            List<String> subcommands = client.ask("COMMAND", "LIST", "FILTERBY", "PATTERN", "cluster|*").items().stream()
                    .map(name -> name.text().substring("cluster|".length()).toUpperCase(Locale.ROOT))
                    .filter(name -> !Set.of("SYNCSLOTS", "STANDALONE", "EXCHANGE", "FOLLOWED", "PORTS", "SPREAD", "SLAVES").contains(name))
                    .toList();
            assertThat(client.ask("CLUSTER", "HELP").items()).extracting(line -> line.text().split(" ")[0])
                    .contains("MYID").containsAll(subcommands);
        }
    }

    /** Run this test with {@code -Dgranary.write-docs=true} to write the page again. */
    @Test
    void theReferenceIsWrittenFromTheTable() throws IOException {
        Path page = Path.of("..", "docs", "reference", "commands.md");
        String text = CommandReference.markdown(node.node().table());
        if (Boolean.getBoolean("granary.write-docs")) {
            Files.writeString(page, text);
        }
        assertThat(Files.readString(page)).isEqualTo(text);
    }
}
