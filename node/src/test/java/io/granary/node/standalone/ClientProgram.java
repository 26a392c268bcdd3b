package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A running program of {@code resources/clients}. It prints {@code done} for each unit of its work, and ends with its standard input. */
public final class ClientProgram implements AutoCloseable {

    private static final int MORE_UNITS = 3;

    private final List<String> command = new ArrayList<>();
    private final Process process;
    private final AtomicInteger done = new AtomicInteger();
    private final List<String> errors = new CopyOnWriteArrayList<>();

    public ClientProgram(String interpreter, String file, String... arguments) throws IOException {
        command.addAll(List.of(interpreter, "src/test/resources/clients/" + file));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
        process = builder.redirectErrorStream(true).start();
        Thread.ofVirtual().start(this::read);
    }

    private void read() {
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.equals("done")) {
                    done.incrementAndGet();
                } else {
                    errors.add(line);
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    public int done() {
        return done.get();
    }

    List<String> errors() {
        return List.copyOf(errors);
    }

    public void awaitMoreUnits() {
        int before = done.get();
        await().failFast(() -> assertThat(process.isAlive()).as("%s runs: %s", this, errors).isTrue())
                .untilAsserted(() -> assertThat(done.get()).as("units of %s: %s", this, errors)
                        .isGreaterThanOrEqualTo(before + MORE_UNITS));
    }

    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        try {
            if (!process.waitFor(TIMEOUT)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public String toString() {
        return String.join(" ", command);
    }
}
