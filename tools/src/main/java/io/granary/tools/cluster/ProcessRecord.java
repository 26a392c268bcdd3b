package io.granary.tools.cluster;

import io.granary.persistence.disk.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The file that records the started process: its ID and its start time. The system reuses process IDs. So the start time is
 * compared before a process is taken for the node, and before it gets a signal.
 *
 * <p>On Linux, each step of the clock moves the start times of all processes, as in WSL after the sleep of a laptop. So a process with
 * another start time is also the node if it writes to the node's output file.
 */
final class ProcessRecord {

    /** The system reports start times in coarse ticks since the boot time, and may correct the boot time by a second. */
    private static final Duration TOLERANCE = Duration.ofSeconds(2);

    private final Path file;
    private final Path output;

    /** @param output the standard output of the process */
    ProcessRecord(Path file, Path output) {
        this.file = file;
        this.output = output;
    }

    void write(ProcessHandle process) throws IOException {
        String line = process.pid() + " " + process.info().startInstant().orElse(Instant.EPOCH) + "\n";
        PrivateFiles.write(file, line.getBytes(StandardCharsets.UTF_8));
    }

    /** The recorded process if it still runs. */
    Optional<ProcessHandle> process() throws IOException {
        String[] words;
        try {
            words = Files.readString(file).strip().split(" ");
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
        if (words.length != 2 || !words[0].matches("\\d+")) {
            throw new IOException(file + " does not hold a process id");
        }
        Instant began = Instant.parse(words[1]);
        return ProcessHandle.of(Long.parseLong(words[0])).filter(ProcessHandle::isAlive)
                .filter(process -> beganAt(process, began) || writesOutput(process));
    }

    private static boolean beganAt(ProcessHandle process, Instant began) {
        return process.info().startInstant().map(instant -> Duration.between(began, instant).abs().compareTo(TOLERANCE) <= 0).orElse(false);
    }

    private boolean writesOutput(ProcessHandle process) {
        try {
            return Files.isSameFile(Path.of("/proc/" + process.pid() + "/fd/1"), output);
        } catch (IOException _) {
            return false;
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(file);
    }
}
