package io.granary.tools.continuous;

import com.google.common.io.MoreFiles;
import io.granary.persistence.aof.AofException;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.AofManifest.Part;
import io.granary.persistence.aof.IncrementReader;
import io.granary.persistence.aof.ManifestException;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.persistence.disk.Replacement;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.Backup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data of a primary at one moment, and its replication log since then. The files are those of an append-only file, so
 * {@code granary check-aof} can check them and a server can load them. The commands of each incremental file belong to one
 * replication ID.
 */
final class Recording {

    private static final String NAME = "appendonly.aof";
    private static final String MANIFEST = NAME + ".manifest";
    /** The first line of a file is shorter. */
    private static final int START_BYTES = 1024;

    /** One incremental file: the log with this replication ID, after this offset. */
    record Segment(Path file, String id, long first) {}

    private final Path folder;
    private final List<Segment> segments = new CopyOnWriteArrayList<>();
    private AofManifest manifest;

    private Recording(Path folder, AofManifest manifest) {
        this.folder = folder;
        this.manifest = manifest;
    }

    /** A recording whose snapshot has to be written to {@link #base} first. It becomes valid with its first segment. */
    static Recording create(Path folder) throws IOException {
        PrivateFiles.createDirectories(folder);
        return new Recording(folder, AofManifest.EMPTY.rewritten(NAME, "rdb", 0));
    }

    /** Deletes the folders of snapshots that were interrupted. The first incremental file comes behind a complete snapshot. */
    static void deleteIncomplete(Path parent) throws IOException {
        for (Path folder : foldersIn(parent)) {
            if (!isComplete(folder)) {
                deleteAll(folder);
            }
        }
    }

    private static boolean isComplete(Path folder) {
        return Files.exists(folder.resolve(MANIFEST)) || !foundIn(folder).increments().isEmpty();
    }

    /** The folders of all recordings, oldest first. */
    static List<Path> foldersIn(Path parent) throws IOException {
        return filesIn(parent).filter(Files::isDirectory).sorted(Comparator.comparing(Path::getFileName)).toList();
    }

    /** The entries of a directory; none if it does not exist yet. */
    static Stream<Path> filesIn(Path folder) throws IOException {
        return Files.isDirectory(folder) ? MoreFiles.listFiles(folder).stream() : Stream.empty();
    }

    /** When a file of a recording has changed last, or a new recording without any file has begun. */
    static Instant changed(Path folder) throws IOException {
        Instant latest = Files.getLastModifiedTime(folder).toInstant();
        for (Path file : MoreFiles.listFiles(folder)) {
            Instant time = Files.getLastModifiedTime(file).toInstant();
            latest = time.isAfter(latest) ? time : latest;
        }
        return latest;
    }

    /**
     * The recordings below a folder, oldest first, each as far as it can be used. A damaged file does not affect other recordings, nor the
     * log in front of it.
     *
     * @param damage gets a text for each damaged file
     */
    static List<Recording> allIn(Path parent, Consumer<String> damage) throws IOException {
        List<Recording> found = new ArrayList<>();
        for (Path folder : foldersIn(parent)) {
            if (isComplete(folder)) {
                Recording recording = new Recording(folder, manifest(folder, damage));
                recording.findSegments(damage);
                if (!recording.segments.isEmpty()) {
                    found.add(recording);
                }
            }
        }
        return found;
    }

    private static AofManifest manifest(Path folder, Consumer<String> damage) throws IOException {
        Path file = folder.resolve(MANIFEST);
        if (Files.exists(file)) {
            try {
                return AofManifest.read(new FileDisk().read(file));
            } catch (ManifestException damaged) {
                damage.accept(file + " is damaged: " + damaged.getMessage());
            }
        }
        return foundIn(folder);
    }

    /** A manifest for the files that a folder has. Their names are numbered without gaps. */
    private static AofManifest foundIn(Path folder) {
        AofManifest files = AofManifest.EMPTY.rewritten(NAME, "rdb", 0);
        AofManifest more = files.withIncrement(NAME);
        while (Files.exists(folder.resolve(more.increments().getLast().name()))) {
            files = more;
            more = files.withIncrement(NAME);
        }
        return files;
    }

    private void findSegments(Consumer<String> damage) throws IOException {
        boolean gap = false;
        for (Part part : manifest.increments()) {
            Segment segment = segment(folder.resolve(part.name()), damage);
            if (segment == null) {
                gap = true;
            } else if (gap && (segments.isEmpty() || end().offset() != segment.first())) {
                damage.accept(segment.file() + " cannot be used, because a part of the log before it is missing");
                return;
            } else {
                segments.add(segment);
                gap = false;
            }
        }
    }

    /** Reads the first line of an incremental file. Returns null if it does not tell the place of the file in the log. */
    private static @Nullable Segment segment(Path file, Consumer<String> damage) throws IOException {
        byte[] start;
        try {
            start = new FileDisk().read(file, 0, START_BYTES);
        } catch (NoSuchFileException _) {
            damage.accept(file + " is missing");
            return null;
        }
        try (IncrementReader reader = new IncrementReader(Channels.newChannel(new ByteArrayInputStream(start)))) {
            String reason = start.length == 0 ? "it is empty" : "it does not name its replication log";
            try {
                reader.next();
            } catch (AofException damaged) {
                reason = damaged.getMessage();
            }
            if (reader.historyId() != null) {
                return new Segment(file, reader.historyId(), reader.firstOffset());
            }
            damage.accept(file + " is damaged: " + reason);
            return null;
        }
    }

    Path folder() {
        return folder;
    }

    /** The RDB with the data at the beginning. */
    Path base() {
        return folder.resolve(manifest.newBase().name());
    }

    /** The offset of the data in {@link #base}. */
    long first() {
        return segments.getFirst().first();
    }

    List<Segment> segments() {
        return List.copyOf(segments);
    }

    /** Names the file for the log after an offset. The caller creates the file before it calls {@link #add}. */
    Segment next(String id, long offset) {
        return new Segment(folder.resolve(manifest.withIncrement(NAME).increments().getLast().name()), id, offset);
    }

    /** Adds a file, which must be on disk. */
    void add(Segment segment) throws IOException {
        AofManifest longer = manifest.withIncrement(NAME);
        try (Replacement next = new Replacement(new FileDisk(), folder.resolve(MANIFEST + ".tmp"), folder.resolve(MANIFEST), 0)) {
            next.write(ByteBuffer.wrap(longer.toBytes()));
            next.commit();
        }
        manifest = longer;
        segments.add(segment);
    }

    /**
     * Whether the log reaches an offset under one of these replication IDs.
     *
     * @param end the offset at which the last segment ends, from {@link #end}
     */
    boolean reaches(Collection<String> ids, long offset, long end) {
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            long last = i + 1 < segments.size() ? segments.get(i + 1).first() : end;
            if (ids.contains(segment.id()) && segment.first() <= offset && offset <= last) {
                return true;
            }
        }
        return false;
    }

    /**
     * The end of the log.
     *
     * @param offset that of the last complete command
     * @param bytes the length of the last file up to there
     * @param damaged whether the file has something else behind it than an incomplete command
     */
    record End(long offset, long bytes, boolean damaged) {}

    /** Finds the end of the log. This method reads the last file. */
    End end() throws IOException {
        Segment last = segments.getLast();
        try (FileChannel channel = FileChannel.open(last.file(), StandardOpenOption.READ);
                IncrementReader reader = new IncrementReader(channel)) {
            long bytes = 0;
            boolean damaged = false;
            try {
                while (reader.next()) {
                    bytes = reader.position();
                }
                bytes = reader.position();
            } catch (AofException _) {
                damaged = true;
            }
            return new End(Math.max(reader.offset(), last.first()), bytes, damaged);
        }
    }

    /**
     * Reads everything but the last file.
     *
     * @throws IOException that names the damaged file, if there is one; then no later moment can be restored from this recording
     */
    void check() throws IOException {
        Backup.Part.checked(base(), SlotSet.ALL, false);
        for (int i = 0; i + 1 < segments.size(); i++) {
            read(segments.get(i), segments.get(i + 1).first(), _ -> { });
        }
    }

    /** Gets the commands of a log. */
    interface Commands {
        void take(ByteBuffer requests) throws IOException;
    }

    /**
     * Reads a file up to an offset of the log. Behind this offset, the file may be damaged.
     *
     * @throws DamageException that names the file if it is damaged, or ends before this offset
     */
    static void read(Segment segment, long to, Commands commands) throws IOException {
        long at = segment.first();
        try (FileChannel file = FileChannel.open(segment.file(), StandardOpenOption.READ);
                IncrementReader reader = new IncrementReader(file)) {
            while (at < to && reader.next()) {
                ByteBuffer requests = reader.requests();
                int length = (int) Math.min(to - at, requests.remaining());
                commands.take(requests.slice(requests.position(), length));
                at += length;
            }
        } catch (AofException damage) {
            throw new DamageException(segment.file() + " is damaged: " + damage.getMessage(), damage);
        }
        if (at < to) {
            throw new DamageException(segment.file() + " is damaged: its log ends at " + at + " instead of " + to);
        }
    }

    long bytes() throws IOException {
        long bytes = 0;
        for (Segment segment : segments) {
            bytes += Files.size(segment.file());
        }
        return bytes;
    }

    static void delete(Path folder) throws IOException {
        // without its manifest, the rest is no recording
        Files.deleteIfExists(folder.resolve(MANIFEST));
        deleteAll(folder);
    }

    static void deleteAll(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
