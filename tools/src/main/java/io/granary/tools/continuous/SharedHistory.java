package io.granary.tools.continuous;

import io.granary.node.shared.SavedState;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.backup.SharedFile;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The shared users and settings of the cluster over time: a file for each state, whose name is the first second with this state in unix
 * time.
 */
final class SharedHistory {

    private static final String SUFFIX = ".shared";

    private final Path folder;

    SharedHistory(Path folder) {
        this.folder = folder;
    }

    /** Adds a state that begins with a second. */
    void write(SavedState state, long second) throws IOException {
        Path draft = folder.resolve(second + ".tmp");
        try {
            PrivateFiles.createDirectories(folder);
            SharedFile.write(draft, state);
            Disk disk = new FileDisk();
            disk.move(draft, folder.resolve(second + SUFFIX));
            disk.syncDirectory(folder);
        } catch (IOException failure) {
            Files.deleteIfExists(draft);
            throw new IOException("the backup in " + folder.getParent() + " has ended: " + Reason.of(failure)
                    + ContinuousBackup.UNAFFECTED, failure);
        }
    }

    /**
     * The state at a time. Before the first state, it is the first one, because the backup had just begun.
     *
     * @param damage gets a text for each damaged file; the state before it takes its place
     */
    SavedState at(Instant time, Consumer<String> damage) throws IOException {
        List<Path> files = files();
        int last = 0;
        while (last + 1 < files.size() && !second(files.get(last + 1)).isAfter(time)) {
            last++;
        }
        for (Path file : files.subList(0, Math.min(files.size(), last + 1)).reversed()) {
            try {
                return SharedFile.read(file);
            } catch (IOException damaged) {
                damage.accept(Reason.of(damaged));
            }
        }
        return SavedState.EMPTY;
    }

    /** Removes the states that no later time needs. */
    void removeBefore(Instant time) throws IOException {
        List<Path> files = files();
        for (int i = 0; i + 1 < files.size() && !second(files.get(i + 1)).isAfter(time); i++) {
            Files.delete(files.get(i));
        }
    }

    /** Removes the states of a time that comes again, because the clock was set back. */
    void removeAfter(long second) throws IOException {
        for (Path file : files()) {
            if (second(file).getEpochSecond() > second) {
                Files.delete(file);
            }
        }
    }

    /** The files, oldest first. */
    private List<Path> files() throws IOException {
        return Recording.filesIn(folder).filter(file -> file.getFileName().toString().matches("\\d{1,12}\\" + SUFFIX))
                .sorted(Comparator.comparing(SharedHistory::second)).toList();
    }

    private static Instant second(Path file) {
        return Instant.ofEpochSecond(Long.parseLong(file.getFileName().toString().replace(SUFFIX, "")));
    }
}
