package io.granary.tools.docs;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every command of the manual is run in order, and prints what the page says. {@code -Dgranary.story=a|b} runs two stories.
 */
@Tag("system")
@EnabledOnOs(OS.LINUX)
class OperationsTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    /** In this order a story continues from one page on the next. */
    private static final List<Path> PAGES = Stream.of("../README", "start/cache", "start/job-queue", "start/sharded-cluster",
                    "operating/setup", "operating/administration", "operating/troubleshooting", "operating/migrate-from-redis",
                    "operating/high-availability", "operating/tenants")
            .map(name -> REPOSITORY.resolve("docs").resolve(name + ".md")).toList();
    /** The one command that is left out, because it runs the tests. */
    private static final String BUILD = "./mvnw verify";
    private static final int REPORT_LINES = 30;
    private static final List<String> TOOLS = List.of("bash", "curl", "setsid", "openssl", "redis-benchmark", "redis-cli", "redis-server");

    @TempDir
    private static Path folder;

    private static Path programs;

    @BeforeAll
    static void prepare() throws IOException {
        TOOLS.forEach(Programs::find);
        programs = TestDistribution.builtOrIn(folder.resolve("distribution"), REPOSITORY);
    }

    @TestFactory
    Stream<DynamicTest> theManualIsTrue() throws IOException {
        return Story.of(PAGES).stream()
                .filter(story -> !story.steps().isEmpty() && story.name().matches(System.getProperty("granary.story", ".*")))
                .map(story -> DynamicTest.dynamicTest(story.name(), () -> play(story)));
    }

    private static void play(Story story) throws IOException, InterruptedException {
        Path place = Files.createDirectories(folder.resolve(story.name()));
        TestDistribution.checkoutOr(place, REPOSITORY);
        try (Shell shell = new Shell(place, programs, NodePorts.next(Shell.PORTS))) {
            for (Story.Step step : story.steps()) {
                switch (step) {
                    case Story.WriteFile file -> shell.write(file.path(), file.content());
                    case Story.Run run when run.command().startsWith(BUILD) -> { }
                    case Story.Run run -> PrintedOutput.require(shell, run);
                    case Story.Event event -> throw new AssertionError("this test cannot cause " + event);
                }
            }
        } catch (AssertionError failure) {
            throw new AssertionError(failure.getMessage() + bugReports(place), failure);
        }
    }

    /** The logs of the nodes are deleted after the test. */
    private static String bugReports(Path place) throws IOException {
        StringBuilder reports = new StringBuilder();
        try (Stream<Path> files = Files.walk(place)) {
            for (Path log : files.filter(file -> file.toString().endsWith(".log")).toList()) {
                Files.readAllLines(log, StandardCharsets.ISO_8859_1).stream().dropWhile(line -> !line.contains("internal fault"))
                        .limit(REPORT_LINES).forEach(line -> reports.append('\n').append(line));
            }
        }
        return reports.toString();
    }
}
