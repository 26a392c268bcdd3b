package io.granary.node.trial;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A snapshot of the folder of a node, without its log. The node must be down while the snapshot is made or restored. */
public final class FolderCopy {
    private static final String LOG = "log";

    private record Entry(Path file, byte[] content, FileTime modified) {}

    private final Path folder;
    private final TrialDisk disk;
    private final List<Entry> entries = new ArrayList<>();

    private FolderCopy(Path folder, TrialDisk disk) {
        this.folder = folder;
        this.disk = disk;
    }

    public static FolderCopy of(Path folder, TrialDisk disk) {
        FolderCopy copy = new FolderCopy(folder, disk);
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.filter(each -> Files.isRegularFile(each) && !each.endsWith(LOG)).sorted().toList()) {
                copy.entries.add(new Entry(file, Files.readAllBytes(file), Files.getLastModifiedTime(file)));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return copy;
    }

    /** Sets the folder back. */
    public void restore() {
        disk.erase(folder, Set.of(LOG));
        writeTo(folder);
    }

    /** Writes the files into an empty folder. */
    public void writeTo(Path target) {
        try {
            for (Entry each : entries) {
                Path file = target.resolve(folder.relativize(each.file()));
                Files.createDirectories(file.getParent());
                Files.setLastModifiedTime(Files.write(file, each.content()), each.modified());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
