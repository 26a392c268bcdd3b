package io.granary.node.aof;

import io.granary.node.snapshot.FileMark;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.OwnMark;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.IncrementTail;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.rdb.RdbDialect;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The folder of the append-only file. The manifest is always replaced as a whole, and is on disk when the method returns. So after
 * a crash at any moment, the manifest names either the old files or the new ones. From any thread.
 */
final class AofFolder implements ObsoleteFiles.Files {

    private final Disk disk;
    private final Path path;
    private final String fileName;
    private final OwnMark own;
    private AofManifest manifest = AofManifest.EMPTY;

    /** @param fileName the first part of all file names */
    AofFolder(Disk disk, Path path, String fileName, boolean clustered) {
        this.disk = disk;
        this.path = path;
        this.fileName = fileName;
        own = new OwnMark(disk, () -> path, clustered);
    }

    /** Whether this is the folder with this path, and its files have names that begin with {@code ofFiles}. */
    boolean is(Path folder, String ofFiles) {
        return path.equals(folder) && fileName.equals(ofFiles);
    }

    /** The manifest as it is on disk. */
    synchronized AofManifest manifest() {
        return manifest;
    }

    private Path manifestFile() {
        return path.resolve(fileName + ".manifest");
    }

    /** Whether there is a manifest. */
    boolean exists() {
        return disk.exists(manifestFile());
    }

    /** Reads the manifest; it is empty if there is none. */
    synchronized void read() throws IOException {
        manifest = disk.exists(manifestFile()) ? AofManifest.read(disk.read(manifestFile())) : AofManifest.EMPTY;
    }

    /** Whether the manifest names a file, so that the file must not be deleted. */
    synchronized boolean names(AofManifest.Part part) {
        return manifest.loaded().contains(part);
    }

    /** Replaces the manifest, and creates the folder if need be. */
    synchronized void replace(AofManifest next) throws IOException {
        create();
        Path temporary = path.resolve("temp-" + fileName + ".manifest");
        disk.write(temporary, next.toBytes());
        disk.sync(temporary);
        AofManifest.Part base = next.base();
        boolean rewritten = !Objects.equals(base, manifest.base());
        if (rewritten) {
            own.remove();
        }
        disk.move(temporary, manifestFile());
        // even if the sync fails, the files of this manifest must stay
        manifest = next;
        disk.syncDirectory(path);
        if (rewritten && base != null && disk.exists(file(base))) {
            own.set(file(base), 0);
        }
    }

    /** Notes that these files are this node's, and that they are on disk with their present length. */
    synchronized void markAsOwn() throws IOException {
        AofManifest.Part base = manifest.base();
        if (base != null) {
            own.set(file(base), size() - size(base));
        }
    }

    /** Hands the folder to a keeper if it does not have the files that this node has left. */
    synchronized void checkOrigin(Consumer<Path> keeper) throws IOException {
        AofManifest.Part base = manifest.base();
        if (base != null && own.contradicts(file(base), size() - size(base))) {
            keeper.accept(path);
            own.remove();
        }
    }

    /**
     * Makes durable what a killed process has left. Otherwise a power failure could still take the end of a file that has successors by
     * then, or the manifest that names them.
     */
    synchronized void secure() throws IOException {
        if (exists()) {
            for (AofManifest.Part part : manifest.increments()) {
                disk.sync(file(part));
            }
            disk.syncDirectory(path);
        }
    }

    /**
     * Moves the single file of Redis before version 7 into the folder. The manifest is written first. If the node crashes in
     * between, it finds the file in its old place and repeats this.
     */
    synchronized void takeOver(Path single) throws IOException {
        replace(AofManifest.ofSingleFile(fileName));
        disk.move(single, path.resolve(fileName));
        disk.syncDirectory(path);
    }

    /** Whether the manifest names only that single file, and the file is still in its old place. */
    synchronized boolean awaitsSingleFile() {
        return manifest.increments().isEmpty() && manifest.base() != null && manifest.base().name().equals(fileName)
                && !disk.exists(file(manifest.base()));
    }

    /** Creates the folder if there is none. */
    synchronized void create() throws IOException {
        if (!disk.exists(path)) {
            disk.createDirectory(path);
            disk.syncDirectory(Objects.requireNonNull(path.getParent()));
        }
    }

    /** The first part of all file names. */
    String fileName() {
        return fileName;
    }

    Path path() {
        return path;
    }

    Path file(AofManifest.Part part) {
        return path.resolve(part.name());
    }

    long size(AofManifest.Part part) throws IOException {
        return disk.size(file(part));
    }

    /** The length of all files that have to be loaded, in bytes. */
    synchronized long size() throws IOException {
        long bytes = 0;
        for (AofManifest.Part part : manifest.loaded()) {
            bytes += size(part);
        }
        return bytes;
    }

    /**
     * The last replication offset that the files contain; 0 if they contain none. After a loss of power, the last file may lack even its
     * first line, and an earlier one has the offset. A primary that claimed too little would be replaced by a replica with less data.
     */
    synchronized long offset() throws IOException {
        for (AofManifest.Part part : manifest.loaded().reversed()) {
            long offset = offsetIn(part);
            if (offset != IncrementTail.UNKNOWN) {
                return offset;
            }
        }
        return 0;
    }

    private long offsetIn(AofManifest.Part part) throws IOException {
        if (size(part) == 0) {
            return IncrementTail.UNKNOWN;
        }
        if (!beginsWithSnapshot(part)) {
            return IncrementTail.offset(disk, file(part));
        }
        ReplicationPoint point = pointOfSnapshot(part);
        return point == null ? IncrementTail.UNKNOWN : point.offset();
    }

    /** The last replication ID that the files contain; null if they contain none. */
    synchronized @Nullable String historyId() throws IOException {
        for (AofManifest.Part part : manifest.loaded().reversed()) {
            String id = size(part) == 0 ? null : historyIdIn(part);
            if (id != null) {
                return id;
            }
        }
        return null;
    }

    private @Nullable String historyIdIn(AofManifest.Part part) throws IOException {
        if (!beginsWithSnapshot(part)) {
            return IncrementTail.historyId(disk, file(part));
        }
        ReplicationPoint point = pointOfSnapshot(part);
        return point == null ? null : point.id();
    }

    private @Nullable ReplicationPoint pointOfSnapshot(AofManifest.Part part) throws IOException {
        try (ReadableByteChannel source = disk.open(file(part))) {
            return LoadedRdb.point(source, size(part));
        }
    }

    /** Whether a file begins with an RDB. */
    boolean beginsWithSnapshot(AofManifest.Part part) throws IOException {
        byte[] first = Arrays.copyOf(disk.read(file(part), 0, RdbDialect.HEADER_BYTES), RdbDialect.HEADER_BYTES);
        return RdbDialect.isHeader(new String(first, StandardCharsets.ISO_8859_1));
    }

    /** Deletes the files that a rewrite has replaced. */
    synchronized void deleteHistory() throws IOException {
        if (!manifest.history().isEmpty()) {
            // a power failure must not bring back the previous manifest, which needs these files
            disk.syncDirectory(path);
            for (AofManifest.Part part : manifest.history()) {
                obsolete(part).remove();
                disk.delete(file(part));
            }
            replace(manifest.withoutHistory());
        }
    }

    // ---- the mark of files whose data a full sync has replaced; it is beside the first file, so it ends with the next base file

    private FileMark obsolete(AofManifest.Part first) {
        return FileMark.obsolete(disk, () -> file(first));
    }

    @Override
    public synchronized boolean isObsolete() {
        return !manifest.isEmpty() && obsolete(manifest.loaded().getFirst()).isSet(0, null);
    }

    @Override
    public synchronized void mark(boolean asObsolete) throws IOException {
        if (manifest.isEmpty()) {
            return;
        }
        FileMark mark = obsolete(manifest.loaded().getFirst());
        if (asObsolete) {
            // without the length, because an incremental file may still grow
            mark.set(0, null);
        } else {
            mark.remove();
        }
    }
}
