package io.granary.node.snapshot;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A small file that describes the data file which a node has written last. It is beside the RDB file, or beside the folder of
 * the append-only file. So the next start can tell a file of the operator from one that a crash has left.
 *
 * <p>A missing or torn mark says nothing. So the node removes the mark before it replaces the file, and need not sync the new one.
 */
public final class OwnMark {

    /** An RDB begins with its time and its place in the history, and ends with its checksum. */
    private static final int SAMPLE_BYTES = 512;
    private static final Pattern TEXT = Pattern.compile("(\\S+) (\\d{1,18})\n");

    private final Disk disk;
    private final Supplier<Path> marked;

    public OwnMark(Disk disk, Supplier<Path> marked) {
        this.disk = disk;
        this.marked = marked;
    }

    private Path file() {
        Path beside = marked.get().toAbsolutePath();
        return beside.resolveSibling(beside.getFileName() + ".own");
    }

    boolean exists() {
        return disk.exists(file());
    }

    /** The removal is on disk when this method returns. */
    public void remove() throws IOException {
        if (exists()) {
            disk.delete(file());
            disk.syncDirectory(Objects.requireNonNull(file().getParent()));
        }
    }

    /**
     * Describes the present files.
     *
     * @param snapshot need not exist
     * @param laterBytes how many bytes of changes after the snapshot are on disk at least
     */
    public void set(Path snapshot, long laterBytes) {
        try {
            disk.write(file(), (fingerprint(disk, snapshot) + " " + laterBytes + "\n").getBytes(StandardCharsets.US_ASCII));
        } catch (IOException _) {
            // the data do not depend on the mark
        }
    }

    /** Whether the node has left another snapshot, or more changes after it. */
    public boolean contradicts(Path snapshot, long laterBytes) {
        try {
            Matcher mark = TEXT.matcher(new String(disk.read(file()), StandardCharsets.US_ASCII));
            return mark.matches()
                    && (!mark.group(1).equals(fingerprint(disk, snapshot)) || laterBytes < Long.parseLong(mark.group(2)));
        } catch (IOException _) {
            return false;
        }
    }

    /** Tells a data file from others by its length, its beginning and its end. */
    public static String fingerprint(Disk disk, Path snapshot) throws IOException {
        if (!disk.exists(snapshot)) {
            return "none";
        }
        long bytes = disk.size(snapshot);
        CRC32C sum = new CRC32C();
        sum.update(disk.read(snapshot, 0, SAMPLE_BYTES));
        sum.update(disk.read(snapshot, Math.max(0, bytes - SAMPLE_BYTES), SAMPLE_BYTES));
        return bytes + ":" + Long.toHexString(sum.getValue());
    }
}
