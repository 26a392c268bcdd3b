package io.granary.node.aof;

import io.granary.node.aof.OrderMark.Superseded;
import io.granary.node.snapshot.FileMark;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.OwnMark;
import io.granary.node.snapshot.RdbHeader;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.IncrementTail;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.rdb.RdbDialect;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The folder of the append-only file. The manifest is always replaced as a whole, and is on disk when the method returns. So after
 * a crash at any moment, the manifest names either the old files or the new ones. From any thread.
 */
final class AofFolder implements ObsoleteFiles.Files {

    private final Disk disk;
    private final Path path;
    private final String fileName;
    private final Path stem;
    private final OwnMark own;
    private final OrderMark order;
    private AofManifest manifest = AofManifest.EMPTY;

    /**
     * @param fileName the first part of all file names
     * @param stem see {@link AofSettings#stem}
     * @param rdbName the name of the RDB file beside the folder
     */
    AofFolder(Disk disk, Path path, String fileName, Path stem, Supplier<String> rdbName) {
        this.disk = disk;
        this.path = path;
        this.fileName = fileName;
        this.stem = stem;
        own = new OwnMark(disk, () -> stem);
        order = new OrderMark(disk, stem.resolveSibling(stem.getFileName() + ".order"), () -> path.resolveSibling(rdbName.get()));
    }

    Path stem() {
        return stem;
    }

    OrderMark order() {
        return order;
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

    /** Whether there is a manifest, or the single file of Redis before version 7. */
    boolean isStored() {
        return exists() || disk.exists(singleFile());
    }

    /** Where Redis before version 7 has its single file. */
    Path singleFile() {
        return path.resolveSibling(fileName);
    }

    /** Reads the manifest, and returns the files that a start would load, in their order. */
    synchronized List<Path> storedParts() throws IOException {
        read();
        return parts();
    }

    private List<Path> parts() {
        return hasSingleFile() ? List.of(singleFile()) : manifest.loaded().stream().map(this::file).toList();
    }

    // ---- the order of these files and the RDB file

    /** The present state of the files, and each shorter one that a power failure can leave. */
    synchronized Superseded stored() throws IOException {
        if (disk.exists(path)) {
            // a killed process may have replaced the manifest, and the previous one must not come back
            disk.syncDirectory(path);
        }
        return parts().isEmpty() ? Superseded.NOTHING : new Superseded(baseIdentity(), presentBytes(), Superseded.ANY);
    }

    /** Whether the present state of the files is one of these. */
    synchronized boolean isAmong(Superseded states) throws IOException {
        return states.base().equals(baseIdentity()) && presentBytes() <= states.bytesMax()
                && (states.offset() == Superseded.ANY || offset() < states.offset());
    }

    private String baseIdentity() throws IOException {
        Path first = parts().getFirst();
        return URLEncoder.encode(Objects.toString(first.getFileName()), StandardCharsets.UTF_8) + ":" + OwnMark.fingerprint(disk, first);
    }

    private long presentBytes() throws IOException {
        long bytes = 0;
        for (Path part : parts()) {
            bytes += disk.exists(part) ? disk.size(part) : 0;
        }
        return bytes;
    }

    /** The files lack data of the node, and a base file begins. The RDB file stays newer than these files, and will be older than it. */
    synchronized void beforeFirstBase() throws IOException {
        Superseded known = order.ofPresentRdb();
        order.set(known == null ? stored() : known);
    }

    /** Replaces the manifest by one with a new base file. */
    synchronized void rebase(AofManifest next) throws IOException {
        replace(next);
        order.renewed(baseIdentity());
    }

    // ---- the manifest and its files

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
            removeMarkOfFolder();
        }
        disk.move(temporary, manifestFile());
        // even if the sync fails, the files of this manifest must stay
        manifest = next;
        disk.syncDirectory(path);
        if (rewritten && base != null && disk.exists(file(base))) {
            own.set(file(base), 0);
        }
    }

    /** Release 0.7.0 names its mark after the folder alone. After a downgrade, it would take a new base file for an operator's. */
    private void removeMarkOfFolder() throws IOException {
        OwnMark ofFolder = new OwnMark(disk, () -> path);
        AofManifest.Part base = manifest.base();
        if (base != null && !ofFolder.contradicts(file(base), Long.MAX_VALUE)) {
            ofFolder.remove();
        }
    }

    /** Notes that these files are this node's, and that they are on disk with their present length. */
    synchronized void markAsOwn() throws IOException {
        AofManifest.Part base = manifest.base();
        if (base != null) {
            own.set(file(base), size() - size(base));
        }
    }

    /** Whether the folder does not have the files that this node has left. */
    synchronized boolean isReplaced() throws IOException {
        AofManifest.Part base = manifest.base();
        return base != null && own.contradicts(file(base), size() - size(base));
    }

    /** Hands the folder to a keeper if it {@link #isReplaced}. */
    synchronized void checkOrigin(Consumer<Path> keeper) throws IOException {
        if (isReplaced()) {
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
    synchronized void takeOver() throws IOException {
        replace(AofManifest.ofSingleFile(fileName));
        disk.move(singleFile(), path.resolve(fileName));
        disk.syncDirectory(path);
    }

    /** Whether that single file is still in its old place, and the manifest names no other. */
    synchronized boolean hasSingleFile() {
        AofManifest.Part base = manifest.base();
        boolean awaited = manifest.increments().isEmpty() && (base == null || (base.name().equals(fileName) && !disk.exists(file(base))));
        return awaited && disk.exists(singleFile());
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
        return RdbHeader.read(disk, file(part)).point();
    }

    /** Whether a file begins with an RDB. */
    boolean beginsWithSnapshot(AofManifest.Part part) throws IOException {
        return beginsWithSnapshot(disk, file(part));
    }

    static boolean beginsWithSnapshot(Disk disk, Path file) throws IOException {
        byte[] first = Arrays.copyOf(disk.read(file, 0, RdbDialect.HEADER_BYTES), RdbDialect.HEADER_BYTES);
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
