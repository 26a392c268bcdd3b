package io.granary.tools.docs;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a command of the manual, and compares what it prints with the page. A comment may stand in the place of the output. */
final class PrintedOutput {

    private static final Duration PAUSE = Duration.ofMillis(200);
    /** Each call of granary starts a JVM, which takes the processor from the nodes. */
    private static final Duration CLI_PAUSE = Duration.ofSeconds(1);
    private static final Pattern CLI = Pattern.compile("(bin/)?granary");

    /**
     * A question may be asked again until the answer is the one that the page shows; anything else is done once. All nodes know a new user
     * a moment later.
     */
    private static final Pattern QUESTION = Pattern.compile(
            "curl .*|(bin/)?granary (check|info|status)\\b.*|granary following (?!.*--(stop|open|copy-again)).*"
                    + "|redis-cli .*(--user |\\b(PING|GET|LRANGE|INFO|DBSIZE|ROLE|WAIT|DRYRUN|CKQUORUM|cluster check)\\b).*");

    /** What redis-cli says if a server that runs in the background does not listen yet. It has sent nothing then. */
    private static final String NOT_STARTED = "Could not connect to Redis";

    private PrintedOutput() {}

    static void require(Shell shell, Story.Run step) throws IOException, InterruptedException {
        String expected = shell.withAddresses(String.join("\n", step.printed()));
        Pattern pattern = pattern(expected.isEmpty() && step.command().contains(" # ") ? "..." : expected);
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Shell.Result result = shell.run(step.command());
        while (!isAsWritten(result, pattern) && (QUESTION.matcher(step.command()).lookingAt() || result.printed().startsWith(NOT_STARTED))
                && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos((CLI.matcher(step.command()).lookingAt() ? CLI_PAUSE : PAUSE).toNanos());
            result = shell.run(step.command());
        }
        if (!isAsWritten(result, pattern)) {
            fail(step.place() + ": $ " + shell.withAddresses(step.command()) + "\nexit status "
                    + result.status() + ", printed:\n" + result.printed() + "\n--- the page says:\n" + expected);
        }
    }

    private static boolean isAsWritten(Shell.Result result, Pattern printed) {
        return result.status() == 0 && printed.matcher(result.printed().strip()).matches();
    }

    /** Three dots stand for the rest of a line's word, alone on a line for any lines; spaces may be more or fewer. */
    private static Pattern pattern(String expected) {
        return Pattern.compile(Stream.of(expected.strip().split("\n"))
                .map(line -> line.strip().equals("...") ? "(?s:.*)" : (line.startsWith(" ") ? " *" : "") + line(line.strip()))
                .collect(Collectors.joining("\n")).replace("(?s:.*)\n", "(?s:.*)").replace("\n(?s:.*)", "(?s:.*)"));
    }

    private static String line(String line) {
        return Stream.of(line.split("\\.\\.\\.", -1))
                .map(part -> Stream.of(part.split(" +", -1)).map(Pattern::quote).collect(Collectors.joining(" +")))
                .collect(Collectors.joining(".*")).replace("\\Q\\E", "") + " *\r?";
    }
}
