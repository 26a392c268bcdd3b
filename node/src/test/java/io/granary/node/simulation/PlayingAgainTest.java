package io.granary.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the line that a failed play prints, in a shell. */
@Tag("soak")
class PlayingAgainTest {

    private static final String FAILED_PLAY = "(seed .* FAILS, hash \\p{XDigit}+)";

    @TempDir
    Path folder;

    @Test
    void thePrintedLineRepeatsTheShortestFailureOfATestWithAParameter() throws IOException, InterruptedException {
        String first = runFailing("TEST_OPTS=-Dgranary.seed=7 tools/test FailingPlay");

        String again = runFailing(find("to play it again: (.*)", first).getFirst());

        assertThat(find(FAILED_PLAY, again)).containsExactly(find(FAILED_PLAY, first).getLast());
        assertThat(first).contains("anotherTestPasses");
        assertThat(again).doesNotContain("anotherTestPasses");
    }

    /** Returns the output of a command line. */
    private String runFailing(String line) throws IOException, InterruptedException {
        Path output = folder.resolve("output");
        ProcessBuilder shell = new ProcessBuilder("bash", "-c", line).directory(Path.of("..").toFile())
                .redirectErrorStream(true).redirectOutput(output.toFile());
        shell.environment().put("TEST_CLASSPATH", System.getProperty("java.class.path"));
        Process process = shell.start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).as("'%s' ends", line).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(output)).isEqualTo(1);
        return Files.readString(output);
    }

    private static List<String> find(String regex, String output) {
        List<String> found = Pattern.compile(regex).matcher(output).results().map(match -> match.group(1)).toList();
        assertThat(found).as("'%s' in %s", regex, output).isNotEmpty();
        return found;
    }
}
