package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.system.Signal;
import io.granary.persistence.disk.Disk;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * The replication log of an upstream in files of this node, exactly as it arrives. One thread appends, another reads. The bytes of a file
 * begin after the offset in its name. Files that are no longer needed are deleted.
 */
final class ReceivedLog implements AutoCloseable {

    private static final long FILE_BYTES_MAX = 64L << 20;
    private static final int READ_BYTES_MAX = 128 * 1024;
    private static final String PREFIX = "log-";
    private static final byte[] PING = RequestEncoder.encode("PING");
    /** The argument of GETACK may be a committed offset. */
    private static final int ARGUMENT_BYTES_MAX = 20;
    private static final int LINE_END_BYTES = 2;

    private final Directory directory;
    private final Signal wakeup;
    /** The offsets in the names of the files. Never empty. */
    private final NavigableSet<Long> starts;
    @GuardedBy("this")
    private Disk.OpenFile lastFile;
    /** Whether a write has failed, and may have left bytes after the end. */
    @GuardedBy("this")
    private boolean torn;
    private volatile long end;
    private volatile long changesEnd;
    /** Once this is set, the next copy may have files with the same names. */
    private volatile boolean closed;

    private ReceivedLog(Directory directory, List<Long> starts, Disk.OpenFile lastFile, long end, Signal wakeup) {
        this.directory = directory;
        this.starts = new ConcurrentSkipListSet<>(starts);
        this.lastFile = lastFile;
        this.end = end;
        changesEnd = end;
        this.wakeup = wakeup;
    }

    /**
     * Starts after an offset.
     *
     * @param wakeup is raised when more of the log has arrived
     */
    ReceivedLog(Directory directory, long offset, Signal wakeup) throws IOException {
        this(directory, List.of(offset), directory.disk().create(file(directory, offset)), offset, wakeup);
    }

    /** Continues with the files of an earlier run of this node. Returns null if a part of the log is missing. */
    static @Nullable ReceivedLog reopen(Directory directory, Signal wakeup) throws IOException {
        List<Long> starts = directory.names().stream().filter(name -> name.matches(PREFIX + "\\d{1,18}"))
                .map(name -> Long.valueOf(name.substring(PREFIX.length()))).sorted().toList();
        if (starts.isEmpty()) {
            return null;
        }
        long end = starts.getFirst();
        for (long start : starts) {
            if (start != end) {
                return null;
            }
            end += directory.disk().size(file(directory, start));
        }
        return new ReceivedLog(directory, starts, directory.disk().append(file(directory, starts.getLast())), end, wakeup);
    }

    private static Path file(Directory directory, long start) {
        return directory.file(PREFIX + start);
    }

    /** Appends what has arrived. For the thread that receives. */
    synchronized void append(ByteBuffer bytes) throws IOException {
        requireOpen();
        if (torn) {
            lastFile.truncate(end - starts.last());
        }
        if (end - starts.last() >= FILE_BYTES_MAX) {
            Disk.OpenFile full = lastFile;
            lastFile = directory.disk().create(file(directory, end));
            starts.add(end);
            full.close();
        }
        int changes = lengthOfChanges(bytes);
        if (changes > 0) {
            changesEnd = end + changes;
        }
        torn = true;
        while (bytes.hasRemaining()) {
            end += lastFile.write(bytes);
        }
        torn = false;
        wakeup.raise();
    }

    /** The number of remaining bytes without the pings and GETACKs at their end. A request in parts counts as a change. */
    private static int lengthOfChanges(ByteBuffer bytes) {
        int length = bytes.remaining();
        int former = -1;
        while (length != former) {
            former = length;
            length = lengthWithout(PING, bytes, length);
            length = lengthWithout(getAck(bytes, length), bytes, length);
        }
        return length;
    }

    private static int lengthWithout(byte[] request, ByteBuffer bytes, int length) {
        int before = length - request.length;
        return before >= 0 && bytes.slice(bytes.position() + before, request.length).equals(ByteBuffer.wrap(request)) ? before : length;
    }

    /** The GETACK whose argument is the last line of some bytes. One line cannot hide another request. */
    private static byte[] getAck(ByteBuffer bytes, int length) {
        int end = Math.max(0, length - LINE_END_BYTES);
        int from = end;
        while (from > Math.max(0, end - ARGUMENT_BYTES_MAX) && bytes.get(bytes.position() + from - 1) != '\n') {
            from--;
        }
        String argument = StandardCharsets.US_ASCII.decode(bytes.slice(bytes.position() + from, end - from)).toString();
        return RequestEncoder.encode("REPLCONF", "GETACK", argument);
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("the log was abandoned");
        }
    }

    /** The offset after which the files begin. Thread-safe. */
    long start() {
        return starts.first();
    }

    /** The offset of the upstream up to which the log has arrived. Thread-safe. */
    long end() {
        return end;
    }

    /** The offset after which nothing has arrived that changes data. Thread-safe. */
    long changesEnd() {
        return changesEnd;
    }

    /** Whether the log after an offset is still here, or will arrive. Thread-safe. */
    boolean reaches(long offset) {
        return offset >= start() && offset <= end;
    }

    /** Reads bytes after an offset. Returns their number, which is 0 if none have arrived. */
    int read(long offset, ByteBuffer into) throws IOException {
        int wanted = Math.clamp(end - offset, 0, Math.min(into.remaining(), READ_BYTES_MAX));
        if (wanted == 0) {
            return 0;
        }
        Long start = starts.floor(offset);
        if (start == null) {
            throw new IOException("the log after offset " + offset + " was deleted");
        }
        byte[] bytes = directory.disk().read(file(directory, start), offset - start, wanted);
        requireOpen();
        into.put(bytes);
        return bytes.length;
    }

    /** Deletes files that only contain the log up to an offset. */
    synchronized void deleteTo(long offset) throws IOException {
        while (!closed && starts.headSet(offset, true).size() > 1) {
            directory.disk().delete(file(directory, starts.removeFirst()));
        }
    }

    /** Closes the files. The next run of this node may need them. */
    synchronized void leave() throws IOException {
        closed = true;
        lastFile.close();
    }

    /** Deletes the files, unless they were left or deleted before. */
    @Override
    public synchronized void close() throws IOException {
        if (!closed) {
            leave();
            for (long start : starts) {
                directory.disk().delete(file(directory, start));
            }
        }
    }
}
