package io.granary.tools.granary;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Service;
import io.granary.tools.cluster.Survey;
import java.io.PrintWriter;
import picocli.CommandLine;

/**
 * The output of a verb: lines and tables for people, or a single JSON document for programs. Errors go to the error stream in
 * both cases.
 */
final class Screen {

    private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    private final CommandLine line;
    private final boolean json;

    Screen(CommandLine line, boolean json) {
        this.line = line;
        this.json = json;
    }

    /** Whether the output is one JSON document for a program. The verb then calls {@link #print(Object)} once. */
    boolean json() {
        return json;
    }

    /**
     * Whether the output can still be written. It returns false after the reader has closed its end of the pipe. The writer of
     * the command line does not see the errors of the standard output below it.
     */
    boolean isRead() {
        return !line.getOut().checkError() && !System.out.checkError();
    }

    /** How many characters a line of the terminal has, or {@link Integer#MAX_VALUE} if the output goes elsewhere. */
    static int width() {
        return GranaryCli.onTerminal() ? Terminal.width() : Integer.MAX_VALUE;
    }

    /** Prints a line for people. */
    void say(String text) {
        if (!json) {
            line.getOut().println(text);
            line.getOut().flush();
        }
    }

    /** Prints a line that people must also see beside a JSON document, then on the error stream. */
    void sayAlways(String text) {
        if (json) {
            warn(text);
        } else {
            say(text);
        }
    }

    /** Prints a line with a finding and the next step. */
    void say(Finding finding) {
        say((finding.isProblem() ? bad("problem") : doubtful("warning")) + "  " + finding.withAdvice());
    }

    /** Prints the line with the promise of a cluster. */
    void say(ClusterPromise promise) {
        say("Promise: " + (promise.isKept() ? promise.text() : doubtful(promise.text())));
    }

    /** Prints text for people without a line end. Later text continues the line, or overwrites it. */
    void sayPart(String text) {
        if (!json) {
            line.getOut().print(text);
            line.getOut().flush();
        }
    }

    /** Prints a table for people. */
    void print(Table table) {
        if (!json) {
            table.print(line.getOut());
            line.getOut().flush();
        }
    }

    /** Prints the document for programs. It consists of maps, lists, texts and numbers. */
    void print(Object facts) {
        if (json) {
            try {
                line.getOut().println(JSON.writeValueAsString(facts));
            } catch (JsonProcessingException e) {
                throw new IllegalStateException(e);
            }
            line.getOut().flush();
        }
    }

    /** Prints a line on the error stream, in JSON mode as well. */
    void warn(String text) {
        PrintWriter err = line.getErr();
        err.println(text);
        err.flush();
    }

    /** Prints first whether clients are served, unless everything is in order. */
    void sayService(Survey survey) {
        Service service = survey.service();
        if ((!survey.healthy() || service.level() != Service.Level.COMPLETE)
                && (survey.isLocked() || !survey.members().answering().isEmpty())) {
            say(inColour(service.level(), service.text()
                    + (service.level() == Service.Level.COMPLETE ? ", but the nodes do not agree about the cluster yet" : "")));
        }
    }

    /** A text about something that is wrong: red if clients are not served, else yellow. */
    String inColour(Service.Level level, String text) {
        return level == Service.Level.INTERRUPTED ? bad(text) : doubtful(text);
    }

    String good(String text) {
        return styled("bold,green", text);
    }

    String bad(String text) {
        return styled("bold,red", text);
    }

    String doubtful(String text) {
        return styled("yellow", text);
    }

    String strong(String text) {
        return styled("bold", text);
    }

    private String styled(String style, String text) {
        return line.getColorScheme().ansi().string("@|" + style + " " + text + "|@");
    }
}
