package io.granary.node.aof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.granary.node.snapshot.OwnMark;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A small file beside the folder of the append-only file, which records whether that file or the RDB file is newer. The files themselves
 * cannot always tell, because they need not share a replication ID.
 *
 * <p>Each line describes one RDB file, and the states of the append-only file that it supersedes. In any other state, the append-only
 * file is newer. So a new base file needs no new line.
 *
 * <p>The mark is written ahead. The line of a new RDB file is on disk before that file gets its name, and the line of the previous file
 * stays. After a crash at any moment, the mark therefore describes the RDB file that the node finds, unless another program has written it.
 */
final class OrderMark {

    private static final Pattern LINE = Pattern.compile("(\\S+) (\\S+) (\\d{1,18}) (\\d{1,18}) (.+)");

    private final Disk disk;
    private final AtomicFile file;
    private final Supplier<Path> rdb;

    /**
     * The states of the append-only file that are older than an RDB file.
     *
     * @param base identifies their first file
     * @param bytesMax their greatest length. Only another program can continue them beyond it
     * @param offset the replication offset that they have not reached
     */
    record Superseded(String base, long bytesMax, long offset) {

        /** The limit that all files are below. */
        static final long ANY = 999_999_999_999_999_999L;
        static final Superseded NOTHING = new Superseded("-", 0, 0);

        /** Also the states that a running writer may still produce. */
        Superseded atAnyLength() {
            return new Superseded(base, ANY, offset);
        }

        /** Only the states that end before an offset, at any length. */
        Superseded before(long end) {
            return new Superseded(base, ANY, end);
        }
    }

    private record Line(String fingerprint, Superseded superseded, String rdbName) {

        String text() {
            return fingerprint + " " + superseded.base() + " " + superseded.bytesMax() + " " + superseded.offset() + " " + rdbName + "\n";
        }
    }

    /** @param rdb the path of the RDB file, which need not exist */
    OrderMark(Disk disk, Path file, Supplier<Path> rdb) {
        this.disk = disk;
        this.file = new AtomicFile(disk, file);
        this.rdb = rdb;
    }

    /** What the present RDB file supersedes; null if the mark does not describe that file. */
    @Nullable Superseded ofPresentRdb() throws IOException {
        String present = OwnMark.fingerprint(disk, rdb.get());
        return ofThisName().stream().filter(line -> line.fingerprint().equals(present)).map(Line::superseded)
                .reduce((_, later) -> later).orElse(null);
    }

    /** What the latest RDB file has superseded; null unless the last server with this append-only file had the same {@code dbfilename}. */
    @Nullable Superseded ofLatestRdb() throws IOException {
        List<Line> lines = ofThisName();
        return lines.isEmpty() ? null : lines.getLast().superseded();
    }

    /** The {@code dbfilename} of the last server with this append-only file, if this server has never used the file; otherwise null. */
    @Nullable String rdbNameOfOtherServer() throws IOException {
        List<Line> lines = read();
        return lines.isEmpty() || !ofThisName().isEmpty() ? null : lines.getLast().rdbName();
    }

    /** Describes the present RDB file, and no other one. */
    synchronized void set(Superseded superseded) throws IOException {
        replace(List.of(new Line(OwnMark.fingerprint(disk, rdb.get()), superseded, nameOf(rdb.get()))));
    }

    /** Describes a complete file that is about to be renamed to {@code target}, in the directory of this mark. */
    synchronized void announce(Path next, Path target, Superseded superseded) throws IOException {
        List<Line> lines = new ArrayList<>();
        for (Line line : read()) {
            if (line.fingerprint().equals(OwnMark.fingerprint(disk, target.resolveSibling(line.rdbName())))) {
                lines.removeIf(earlier -> earlier.rdbName().equals(line.rdbName()));
                lines.add(line);
            }
        }
        lines.add(new Line(OwnMark.fingerprint(disk, next), superseded, nameOf(target)));
        replace(lines);
    }

    /** No RDB file supersedes this new base file, even if an earlier one had the same name and content. */
    synchronized void renewed(String base) throws IOException {
        replace(read().stream().map(line -> line.superseded().base().equals(base)
                ? new Line(line.fingerprint(), Superseded.NOTHING, line.rdbName()) : line).toList());
    }

    /** The removal is on disk when this method returns. */
    synchronized void remove() throws IOException {
        disk.delete(file.file());
        syncDirectory();
    }

    private void replace(List<Line> lines) throws IOException {
        List<Line> before = read();
        if (lines.equals(before)) {
            return;
        }
        if (!lines.containsAll(before)) {
            // a killed process may have renamed a file, and a power failure must not bring back one that has no line
            syncDirectory();
        }
        file.replace(lines.stream().map(Line::text).collect(Collectors.joining()).getBytes(UTF_8));
    }

    private void syncDirectory() throws IOException {
        disk.syncDirectory(Objects.requireNonNull(file.file().getParent()));
    }

    private List<Line> ofThisName() throws IOException {
        String name = nameOf(rdb.get());
        return read().stream().filter(line -> line.rdbName().equals(name)).toList();
    }

    private List<Line> read() throws IOException {
        String text = disk.exists(file.file()) ? new String(disk.read(file.file()), UTF_8) : "";
        return text.lines().map(LINE::matcher).filter(Matcher::matches).map(line -> new Line(
                line.group(1), new Superseded(line.group(2), Long.parseLong(line.group(3)), Long.parseLong(line.group(4))), line.group(5)))
                .toList();
    }

    private static String nameOf(Path file) {
        return Objects.toString(file.getFileName());
    }
}
