package io.granary.tools.trial;

import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs real processes on the machine of the test. */
final class ThisMachine implements Machine {

    private static final int SIGNAL_SECONDS = 10;

    private @Nullable Process process;

    @Override
    public void start(List<String> words, Path log) throws IOException {
        process = new ProcessBuilder(words).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
        process.getOutputStream().close();
    }

    private Process process() {
        return Objects.requireNonNull(process, "the node was not started");
    }

    @Override
    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    @Override
    public void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void terminate() {
        process().destroy();
    }

    @Override
    public void pause() throws IOException {
        signal("STOP");
        TrialCluster.require(Deadline.inSeconds(SIGNAL_SECONDS).await(this::standsStill), "process " + pid() + " does not stand still");
    }

    /**
     * Whether the process has really stopped. On a busy machine, its threads may run on for a while after the signal. Without
     * /proc, the result is always true.
     */
    private boolean standsStill() throws IOException {
        Path tasks = Path.of("/proc", Long.toString(pid()), "task");
        if (!Files.isDirectory(tasks)) {
            return true;
        }
        try (Stream<Path> threads = Files.list(tasks)) {
            for (Path thread : threads.toList()) {
                String status = Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1);
                if (status.charAt(status.lastIndexOf(')') + 2) != 'T') {
                    return false;
                }
            }
            return true;
        } catch (NoSuchFileException _) {
            return false;   // this thread has ended meanwhile
        }
    }

    @Override
    public void resume() throws IOException {
        signal("CONT");
    }

    private void signal(String name) throws IOException {
        Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid())).redirectErrorStream(true).start();
        try {
            if (!kill.waitFor(SIGNAL_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("kill -" + name + " does not end");
            }
            if (kill.exitValue() != 0) {
                String reason = new String(kill.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                throw new IOException("kill -" + name + " failed: " + reason);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        } finally {
            kill.destroyForcibly();
        }
    }

    @Override
    public long pid() {
        return process().pid();
    }
}
