package io.granary.node.trial;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs any program in real processes. The last one ends with this JVM at the latest. */
public final class ProcessMachine implements Machine {

    private static final int SIGNAL_SECONDS = 10;
    private static final long POLL_NANOS = 1_000_000;

    private final ProcessBuilder program;
    private final Path output;
    private volatile @Nullable Process process;

    /** @param output gets the output of the processes, after what it contains; its folder is made if it is missing */
    public ProcessMachine(ProcessBuilder program, Path output) {
        this.program = program.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
        this.output = output;
        Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
    }

    @Override
    public void start() {
        try {
            Files.createDirectories(output.getParent());
            process = program.start();
            process.getOutputStream().close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private Process process() {
        return Objects.requireNonNull(process, "the node was not started");
    }

    public long pid() {
        return process().pid();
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
    public boolean pause() {
        if (!isRunning()) {
            return false;
        }
        signal(pid(), "STOP");
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SIGNAL_SECONDS);
        while (!standsStill()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("process " + pid() + " does not stand still");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    /** On a busy machine, the threads of a process may run on for a while after the signal. Without /proc, the result is always true. */
    private boolean standsStill() {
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
        } catch (IOException _) {
            return false;   // this thread has ended meanwhile
        }
    }

    @Override
    public void resume() {
        if (isRunning()) {
            signal(pid(), "CONT");
        }
    }

    /** A thread that holds the monitor of this machine keeps other threads from pausing it. */
    @Override
    public synchronized void pauseWhile(Runnable action) {
        Machine.super.pauseWhile(action);
    }

    /** Sends a signal to a process, as {@code kill -NAME} does. */
    public static void signal(long pid, String name) {
        try {
            Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid).redirectErrorStream(true).start();
            if (kill.onExit().orTimeout(SIGNAL_SECONDS, TimeUnit.SECONDS).join().exitValue() != 0) {
                throw new IOException("kill -" + name + " failed: "
                        + new String(kill.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
