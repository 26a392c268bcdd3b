package io.granary.node.features.following.link;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replication log of a source in files of this node, exactly as it arrives. One thread appends, another reads. The bytes of a file
 * begin behind the offset in its name. Files that are no longer needed are deleted.
 */
final class ReceivedLog implements AutoCloseable {

    private static final long FILE_BYTES_MAX = 64L << 20;
    private static final String PREFIX = "log-";

    /** A file with the log behind an offset. */
    private record Part(long from, Path file, FileChannel channel) {}

    private final Path folder;
    private final Signal news;
    /** Oldest first. */
    private final Deque<Part> parts = new ArrayDeque<>();
    private volatile long end;
    private boolean closed;

    private ReceivedLog(Path folder, Signal news) {
        this.folder = folder;
        this.news = news;
    }

    /**
     * Begins behind an offset.
     *
     * @param news is raised when more of the log has arrived
     */
    ReceivedLog(Path folder, long offset, Signal news) throws IOException {
        this(folder, news);
        end = offset;
        addPart();
    }

    /** Continues with the files of an earlier run of this node. Returns null if a part of the log is missing. */
    static @Nullable ReceivedLog reopen(Path folder, Signal news) throws IOException {
        ReceivedLog log = new ReceivedLog(folder, news);
        try (Stream<Path> files = Files.list(folder)) {
            for (long from : files.map(file -> String.valueOf(file.getFileName())).filter(name -> name.matches(PREFIX + "\\d{1,18}"))
                    .mapToLong(name -> Long.parseLong(name.substring(PREFIX.length()))).sorted().toArray()) {
                if (!log.parts.isEmpty() && from != log.end) {
                    log.leave();
                    return null;
                }
                Path file = folder.resolve(PREFIX + from);
                FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
                channel.position(channel.size());
                log.parts.add(new Part(from, file, channel));
                log.end = from + channel.size();
            }
        }
        return log.parts.isEmpty() ? null : log;
    }

    private synchronized void addPart() throws IOException {
        if (closed) {
            throw new IOException("the log was given up");
        }
        Path file = folder.resolve(PREFIX + end);
        parts.add(new Part(end, file, FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.READ, StandardOpenOption.WRITE)));
    }

    /** Appends what has arrived. For the thread that receives. */
    void append(ByteBuffer bytes) throws IOException {
        if (end - last().from() >= FILE_BYTES_MAX) {
            addPart();
        }
        FileChannel channel = last().channel();
        while (bytes.hasRemaining()) {
            end += channel.write(bytes);
        }
        news.raise();
    }

    private synchronized Part last() {
        return parts.getLast();
    }

    /** The offset behind which the files begin. From any thread. */
    synchronized long start() {
        return parts.getFirst().from();
    }

    /** The offset of the source up to which the log has arrived. From any thread. */
    long end() {
        return end;
    }

    /** Whether the log behind an offset is still here, or will arrive. From any thread. */
    synchronized boolean reaches(long offset) {
        return offset >= parts.getFirst().from() && offset <= end;
    }

    /** Reads bytes behind an offset. Returns their number, which is 0 if none have arrived. */
    int read(long offset, ByteBuffer into) throws IOException {
        if (offset >= end) {
            return 0;
        }
        Part part = partWith(offset);
        if (part == null) {
            throw new IOException("the log behind offset " + offset + " was deleted");
        }
        return Math.max(0, part.channel().read(into, offset - part.from()));
    }

    private synchronized @Nullable Part partWith(long offset) {
        Iterator<Part> latestFirst = parts.descendingIterator();
        while (latestFirst.hasNext()) {
            Part part = latestFirst.next();
            if (part.from() <= offset) {
                return part;
            }
        }
        return null;
    }

    /** Deletes files that only contain the log up to an offset. From any thread. */
    synchronized void deleteTo(long offset) throws IOException {
        while (parts.size() > 1) {
            Part first = parts.removeFirst();
            if (parts.getFirst().from() > offset) {
                parts.addFirst(first);
                return;
            }
            delete(first);
        }
    }

    private static void delete(Part part) throws IOException {
        part.channel().close();
        Files.deleteIfExists(part.file());
    }

    /** Closes the files. The next run of this node may need them. */
    synchronized void leave() throws IOException {
        closed = true;
        for (Part part : parts) {
            part.channel().close();
        }
    }

    /** Deletes the files. */
    @Override
    public synchronized void close() throws IOException {
        closed = true;
        for (Part part : parts) {
            delete(part);
        }
    }
}
