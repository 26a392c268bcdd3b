package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.OwnMark;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A small file beside the folder of the append-only file. It records whether that file or the RDB file is newer, because two files need
 * not share a replication history. Its three lines are the name of the RDB file, its fingerprint, and the fingerprint of an append-only
 * file that is older than it. Any other append-only file is newer than this RDB file. So the mark stays true while the append-only file
 * grows or is rewritten, also by an earlier release or by Redis.
 *
 * <p>The node sets the mark at its start, before a new base file counts, and after a save while the append-only file is off. A save while
 * it is on needs no mark, because its offset shows its place in that file. If the mark cannot be written, {@link FileAges} decides.
 */
final class OrderMark {

    private static final String NONE = "-";

    private final Disk disk;
    private final NodeLog log;
    private final AtomicFile file;
    private final Supplier<Path> rdb;

    /** @param rdb the path of the RDB file, which need not exist */
    OrderMark(Disk disk, NodeLog log, Path file, Supplier<Path> rdb) {
        this.disk = disk;
        this.log = log;
        this.file = new AtomicFile(disk, file);
        this.rdb = rdb;
    }

    /** Whether the server that has set the mark had the same {@code dbfilename} as this one. */
    boolean namesThisRdb() throws IOException {
        return read().getFirst().equals(rdbName());
    }

    /** Whether the RDB file has not changed since the mark was set. */
    boolean knowsRdb() throws IOException {
        return namesThisRdb() && read().get(1).equals(fingerprint(List.of(rdb.get())));
    }

    /** Whether the node has written or loaded the RDB file after these parts of the append-only file. */
    boolean supersedes(List<Path> parts) throws IOException {
        return namesThisRdb() && read().getLast().equals(fingerprint(parts));
    }

    /** The RDB file is newer than these parts, and older than any others. */
    void rdbIsNewerThan(List<Path> parts) {
        set(() -> fingerprint(parts));
    }

    void aofIsNewer() {
        set(() -> NONE);
    }

    /** The next base file will be newer than the RDB file. Until then, the order stays as it is. */
    void beforeNewBase() {
        set(() -> read().getLast());
    }

    /** The removal is on disk when this method returns. */
    synchronized void remove() throws IOException {
        disk.delete(file.file());
        disk.syncDirectory(Objects.requireNonNull(file.file().getParent()));
    }

    private interface Line {
        String read() throws IOException;
    }

    private synchronized void set(Line superseded) {
        try {
            List<String> lines = List.of(rdbName(), fingerprint(List.of(rdb.get())), superseded.read());
            if (!lines.equals(read())) {
                file.replace((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException reason) {
            log.warning(file.file() + " cannot be written: " + DiskReason.of(reason));
        }
    }

    private List<String> read() throws IOException {
        List<String> lines = disk.exists(file.file())
                ? new String(disk.read(file.file()), StandardCharsets.UTF_8).lines().toList() : List.of();
        return lines.size() == 3 ? lines : List.of("", NONE, NONE);
    }

    private String rdbName() {
        return Objects.toString(rdb.get().getFileName());
    }

    private String fingerprint(List<Path> files) throws IOException {
        List<String> each = new ArrayList<>();
        for (Path part : files) {
            each.add(OwnMark.fingerprint(disk, part));
        }
        return String.join(" ", each);
    }
}
