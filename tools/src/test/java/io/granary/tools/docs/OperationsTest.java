package io.granary.tools.docs;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every command of the manual is run in order, and prints what the page says. {@code -Dgranary.story=name} runs one story.
 */
@Tag("system")
@EnabledOnOs(OS.LINUX)
class OperationsTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    /** In this order a story continues from one page on the next. */
    private static final List<Path> PAGES = Stream.of("setup", "operate", "troubleshooting", "move-in")
            .map(name -> REPOSITORY.resolve("docs/operating").resolve(name + ".md")).toList();
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final int STORIES_AT_ONCE = 3;
    private static final List<String> TOOLS = List.of("bash", "curl", "setsid", "openssl", "redis-cli", "redis-server");

    /**
     * A question may be asked again until the answer is the one that the page shows; anything else is done once. All nodes know a new user a
     * moment later.
     */
    private static final Pattern QUESTION = Pattern.compile(
            "curl .*|granary (check|info|status)\\b.*|redis-cli .*(--user |\\b(PING|GET|INFO|DBSIZE|ROLE|WAIT|DRYRUN|cluster check)\\b).*");

    /** What redis-cli says if a server that runs in the background does not listen yet. It has sent nothing then. */
    private static final String NOT_STARTED = "Could not connect to Redis";

    @TempDir
    private static Path folder;

    private static Path programs;

    @BeforeAll
    static void prepare() throws IOException {
        TOOLS.forEach(Programs::find);
        programs = TestDistribution.builtOrIn(folder.resolve("distribution"), REPOSITORY);
    }

    /** Stories mostly wait for their nodes, so several are played side by side. */
    @TestFactory
    Stream<DynamicTest> theManualIsTrue() throws IOException {
        List<Story> stories = Story.of(PAGES).stream()
                .filter(story -> !story.steps().isEmpty() && story.name().contains(System.getProperty("granary.story", ""))).toList();
        int firstPort = NodePorts.next(stories.size() * Shell.PORTS);
        ExecutorService players = Executors.newFixedThreadPool(STORIES_AT_ONCE);
        List<DynamicTest> tests = new ArrayList<>();
        for (Story story : stories) {
            int port = firstPort + tests.size() * Shell.PORTS;
            Future<?> end = players.submit(() -> play(story, port));
            tests.add(DynamicTest.dynamicTest(story.name(), end::get));
        }
        players.shutdown();
        return tests.stream();
    }

    private static Void play(Story story, int firstPort) throws IOException, InterruptedException {
        Path place = Files.createDirectories(folder.resolve(story.name()));
        try (Shell shell = new Shell(place, programs, firstPort)) {
            for (Story.Step step : story.steps()) {
                switch (step) {
                    case Story.WriteFile file -> shell.write(file.path(), file.content());
                    case Story.Run run -> run(shell, run);
                }
            }
        }
        return null;
    }

    private static void run(Shell shell, Story.Run step) throws IOException, InterruptedException {
        String expected = shell.withAddresses(String.join("\n", step.printed()));
        Pattern pattern = pattern(expected);
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        Shell.Result result = shell.run(step.command());
        while (!isAsWritten(result, pattern) && (QUESTION.matcher(step.command()).lookingAt() || result.printed().startsWith(NOT_STARTED))
                && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(PAUSE.toNanos());
            result = shell.run(step.command());
        }
        if (!isAsWritten(result, pattern)) {
            fail("docs/operating/" + step.place() + ": $ " + shell.withAddresses(step.command()) + "\nexit status "
                    + result.status() + ", printed:\n" + result.printed() + "\n--- the page says:\n" + expected);
        }
    }

    private static boolean isAsWritten(Shell.Result result, Pattern printed) {
        return result.status() == 0 && (printed.pattern().isEmpty() || printed.matcher(result.printed().strip()).matches());
    }

    /** Three dots stand for the rest of a line's word, alone on a line for any lines; spaces may be more or fewer. */
    private static Pattern pattern(String expected) {
        return Pattern.compile(Stream.of(expected.strip().split("\n"))
                .map(line -> line.strip().equals("...") ? "(?s:.*)" : line(line.strip()))
                .collect(Collectors.joining("\n")).replace("(?s:.*)\n", "(?s:.*)").replace("\n(?s:.*)", "(?s:.*)"));
    }

    private static String line(String line) {
        return Stream.of(line.split("\\.\\.\\.", -1))
                .map(part -> Stream.of(part.split(" +", -1)).map(Pattern::quote).collect(Collectors.joining(" +")))
                .collect(Collectors.joining(".*")).replace("\\Q\\E", "") + " *\r?";
    }
}
