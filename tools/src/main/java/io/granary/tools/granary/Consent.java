package io.granary.tools.granary;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * The option that confirms all questions of a command. Commands without questions accept it as well, as in redis-cli, so that
 * scripts can always use it.
 */
final class Consent {

    @Option(names = {"--yes", "-y", "--cluster-yes"}, description = "answer yes to all prompts")
    private boolean given;

    /** States what a command gives up, and asks, unless it gives up nothing. */
    void requireFor(Screen screen, List<String> losses) throws IOException {
        if (!losses.isEmpty()) {
            losses.forEach(screen::sayAlways);
            require(screen, "Do this?");
        }
    }

    /**
     * Asks the question on the error stream and reads the answer. Any answer except {@code yes} ends the command, which has not
     * changed anything yet.
     */
    void require(Screen screen, String question) throws IOException {
        if (given) {
            return;
        }
        screen.warn(question + " (type 'yes' to accept)");
        String answer = new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())).readLine();
        if (answer == null || !answer.strip().equalsIgnoreCase("yes")) {
            throw new IOException("nothing was changed" + (answer == null ? "; --yes accepts without asking" : ""));
        }
    }
}
