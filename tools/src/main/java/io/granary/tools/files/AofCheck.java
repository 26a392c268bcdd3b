package io.granary.tools.files;

import com.google.common.io.MoreFiles;
import io.granary.persistence.aof.AofException;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.IncrementReader;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.Replacement;
import io.granary.persistence.rdb.RdbDialect;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Reads all files that the manifest of an append-only file names. */
public final class AofCheck {

    private static final String MANIFEST = ".manifest";

    private final Path folder;
    private final Path manifestFile;
    private AofManifest manifest;

    /** @param path the folder {@code appenddirname} inside of the node's data folder, or the manifest in it */
    public AofCheck(Path path) throws IOException {
        if (Files.isRegularFile(path)) {
            if (!path.toString().endsWith(MANIFEST)) {
                throw new IOException(path + " is no manifest. Specify the directory of the append-only file, or its manifest");
            }
            manifestFile = path;
            folder = Objects.requireNonNullElse(path.getParent(), Path.of(""));
        } else {
            List<Path> found = MoreFiles.listFiles(path).stream().filter(file -> isManifest(String.valueOf(file.getFileName()))).toList();
            if (found.size() != 1) {
                throw new IOException(path + " has " + (found.isEmpty() ? "no manifest" : "several manifests. Specify one of them"));
            }
            manifestFile = found.getFirst();
            folder = path;
        }
        manifest = AofManifest.read(Files.readAllBytes(manifestFile));
    }

    private static boolean isManifest(String name) {
        return name.endsWith(MANIFEST) && !name.startsWith("temp-");
    }

    /** Checks each file, in the order in which a node loads them. */
    public List<FileReport> run() throws IOException {
        List<FileReport> reports = new ArrayList<>();
        for (AofManifest.Part part : manifest.loaded()) {
            Path file = folder.resolve(part.name());
            if (!Files.exists(file)) {
                reports.add(new FileReport(part.name(), 0, 0, 0, 0, 0, false, "the file is missing", List.of()));
            } else {
                reports.add(check(file));
            }
        }
        return reports;
    }

    private static FileReport check(Path file) throws IOException {
        if (!beginsWithSnapshot(file)) {
            return commands(file, new FileReport("", 0, 0, 0, 0, 0, false, null, List.of()));
        }
        FileReport snapshot = RdbCheck.of(file);
        return snapshot.good() ? commands(file, snapshot) : snapshot;
    }

    private static boolean beginsWithSnapshot(Path file) throws IOException {
        try (var source = Files.newInputStream(file)) {
            return RdbDialect.isHeader(new String(source.readNBytes(RdbDialect.HEADER_BYTES), StandardCharsets.ISO_8859_1));
        }
    }

    /** Checks the commands that follow the snapshot at the beginning of a file, if it has one. */
    private static FileReport commands(Path file, FileReport before) throws IOException {
        String name = String.valueOf(file.getFileName());
        long begin = before.bytes();
        try (FileChannel source = FileChannel.open(file, StandardOpenOption.READ).position(begin);
                IncrementReader reader = new IncrementReader(source)) {
            String problem = null;
            boolean torn = false;
            try {
                while (reader.next()) {
                    // the reader checks each command
                }
                torn = reader.torn() != null;
                problem = reader.torn();
            } catch (AofException damage) {
                problem = damage.reason() + " at offset " + (begin + damage.offset());
            }
            return new FileReport(name, source.size(), begin + reader.position(), before.keys(), before.expiring(),
                    reader.count(), torn, problem, before.remarks());
        }
    }

    /** Whether the report is about an incremental file that does not exist. */
    public boolean misses(FileReport report) {
        return !Files.exists(folder.resolve(report.name()))
                && manifest.increments().stream().anyMatch(part -> part.name().equals(report.name()));
    }

    /** Removes an incremental file from the manifest, so that a node starts with the others. */
    public void forget(FileReport report) throws IOException {
        List<AofManifest.Part> others =
                manifest.increments().stream().filter(part -> !part.name().equals(report.name())).toList();
        AofManifest shorter = new AofManifest(
                manifest.base(), manifest.history(), others, manifest.lastBase(), manifest.lastIncrement());
        FileDisk disk = new FileDisk();
        try (Replacement file = new Replacement(
                disk, manifestFile.resolveSibling("temp-" + manifestFile.getFileName()), manifestFile, 0)) {
            file.write(ByteBuffer.wrap(shorter.toBytes()));
            file.commit();
        }
        manifest = shorter;
    }

    /** Whether a file has no valid part because its snapshot has none. Without the snapshot, a node would start without its data. */
    public boolean lacksSnapshot(FileReport report) throws IOException {
        return report.goodBytes() == 0 && beginsWithSnapshot(folder.resolve(report.name()));
    }

    /** Truncates a file to its valid part. */
    public void cut(FileReport report) throws IOException {
        try (FileChannel file = FileChannel.open(folder.resolve(report.name()), StandardOpenOption.WRITE)) {
            file.truncate(report.goodBytes());
            file.force(true);
        }
    }
}
