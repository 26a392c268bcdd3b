package io.granary.tools.granary;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine;

/** {@code granary dashboard} in the test's own process, until it is closed as by Ctrl-C. */
final class RunningDashboard implements AutoCloseable {

    private static final int SECONDS = 60;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final CompletableFuture<Integer> code = new CompletableFuture<>();
    private final Thread thread;

    /** @param arguments behind the verb */
    RunningDashboard(String... arguments) throws IOException {
        this(0, arguments);
    }

    /** @param port 0 for any */
    RunningDashboard(int port, String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of("dashboard", "--json", "--listen", "127.0.0.1:" + port));
        words.addAll(List.of(arguments));
        CommandLine line = GranaryCli.commandLine();
        line.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        thread = Thread.ofPlatform().name("granary dashboard").start(
                () -> code.complete(line.execute(words.toArray(String[]::new))));
        Deadline.inSeconds(SECONDS).await(() -> code.isDone() || out.toString().contains("}"));
    }

    /** The address of the page, with the token. */
    String url() throws IOException {
        return new ObjectMapper().readTree(out.toString()).path("url").asText();
    }

    String errors() {
        return err.toString();
    }

    /** Interrupts the verb and returns its exit code. */
    int end() {
        thread.interrupt();
        return code.join();
    }

    @Override
    public void close() {
        end();
    }
}
