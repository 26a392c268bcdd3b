package io.granary.tools.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each error of a client and each problem of a node has an entry in {@code troubleshooting.md}: a row of a table that begins with its code.
 */
class TroubleshootingTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    private static final List<String> MODULES_THAT_REPLY = List.of("slots", "modules", "node");

    /** The first word of a text with which the sources make an error. */
    private static final Pattern ERROR = Pattern.compile(
            "(?:(?:CommandException|TransferException|Down|[rR]eply(?:\\(\\))?\\.error)\\(\\s*\"|\"-|return \")([A-Z]{3,}) (?![A-Z]{3})");
    /**
     * As in Redis, the errors of searches and Top-K have no code. The errors of a following's steps and of a slot move go only to other
     * nodes.
     */
    private static final Pattern WITHOUT_ENTRIES = Pattern.compile("modules/(search|topk)/|following/StepRefusal|slotmigration/Import");
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    @Test
    @Tag("system")
    void eachErrorOfAClientHasAnEntry() throws IOException {
        Set<String> errors = new TreeSet<>();
        for (String module : MODULES_THAT_REPLY) {
            try (Stream<Path> files = Files.walk(REPOSITORY.resolve(module).resolve("src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile)
                        .filter(each -> !WITHOUT_ENTRIES.matcher(each.toString()).find()).toList()) {
                    ERROR.matcher(Files.readString(file)).results().forEach(found -> errors.add(found.group(1)));
                }
            }
        }

        assertThat(errors).as("the search finds each way to make an error")
                .contains("ASK", "CLUSTERDOWN", "DENIED", "IOERR", "NOREPLICAS", "UNCONFIRMED");
        errors.removeAll(entries("Error"));
        assertThat(errors).as("errors without an entry").isEmpty();
    }

    @Test
    void eachProblemOfANodeHasAnEntry() throws IOException {
        assertThat(entries("Code")).containsExactlyInAnyOrderElementsOf(Stream.of(ProblemCode.values()).map(ProblemCode::label).toList());
        assertThat(entries("Effect")).containsExactlyElementsOf(Stream.of(Effect.values()).map(Effect::label).toList());
    }

    /** The codes in the first column of the tables with this heading. */
    private static List<String> entries(String heading) throws IOException {
        String page = Files.readString(REPOSITORY.resolve("docs/operating/troubleshooting.md"));
        return Stream.of(page.split("\n\n")).filter(block -> block.startsWith("| " + heading + " |")).flatMap(String::lines)
                .flatMap(row -> CODE.matcher(row.split("\\|", -1)[1]).results()).map(found -> found.group(1)).toList();
    }
}
