package io.granary.tools.continuous;

import io.granary.persistence.aof.IncrementWriter;
import io.granary.persistence.aof.RequestScanner;
import io.granary.persistence.disk.PrivateFiles;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Appends the replication log to a recording, as the bytes arrive. It writes whole commands and transactions only. For one
 * thread.
 */
final class LogFile implements AutoCloseable {

    private static final long FILE_BYTES_MAX = 64L << 20;
    private static final int BUFFER_BYTES = 256 * 1024;
    private static final long SYNC_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Recording recording;
    private volatile String id;
    private FileChannel channel;
    private IncrementWriter writer;
    private volatile long offset;

    /** The bytes that are not written yet: the beginning of a command or transaction. */
    private Arena arena = Arena.ofConfined();
    private ByteBuffer pending = arena.allocate(BUFFER_BYTES).asByteBuffer();
    private RequestScanner scanner = new RequestScanner();
    private long syncedNanos = System.nanoTime();

    private LogFile(Recording recording, Recording.Segment segment, long offset, long bytes) throws IOException {
        this.recording = recording;
        this.id = segment.id();
        this.offset = offset;
        channel = open(segment, bytes);
        writer = writer(channel, bytes, offset);
    }

    /** Begins a file for the log behind an offset. Everything before is complete. */
    static LogFile begin(Recording recording, String id, long offset) throws IOException {
        Recording.Segment first = recording.next(id, offset);
        LogFile file = new LogFile(recording, first, offset, 0);
        file.name(first);
        return file;
    }

    /**
     * Continues a recording. An interrupted write may have left an incomplete command at its end. If the last file is damaged, or if only
     * a part of its log is continued, this file stays as it is, and the log continues in a new one.
     *
     * @param end the end of the recording
     * @param offset where the log continues, at most at the end
     */
    static LogFile resume(Recording recording, Recording.End end, long offset) throws IOException {
        Recording.Segment last = recording.segments().getLast();
        if (end.damaged() || offset < end.offset()) {
            return begin(recording, last.id(), offset);
        }
        return new LogFile(recording, last, offset, end.bytes());
    }

    private static FileChannel open(Recording.Segment segment, long bytes) throws IOException {
        FileChannel channel = PrivateFiles.open(segment.file());
        return channel.truncate(bytes).position(bytes);
    }

    private static IncrementWriter writer(FileChannel channel, long bytes, long offset) {
        IncrementWriter writer = new IncrementWriter(channel, bytes);
        writer.place(offset);
        return writer;
    }

    /** Continues in a new file. */
    private void startSegment() throws IOException {
        channel.force(false);
        channel.close();
        Recording.Segment segment = recording.next(id, offset);
        channel = open(segment, 0);
        writer = writer(channel, 0, offset);
        name(segment);
    }

    /** Writes the replication ID into a new file, and makes the file a part of the recording. */
    private void name(Recording.Segment segment) throws IOException {
        writer.begin(segment.id(), -1);
        channel.force(true);
        recording.add(segment);
    }

    /** The replication ID of the log at its end. From any thread. */
    String id() {
        return id;
    }

    /** The offset of the last command that was written. From any thread. */
    long offset() {
        return offset;
    }

    /** From here on, the log has another replication ID, because another primary continues it. */
    void rename(String newId) throws IOException {
        if (!newId.equals(id)) {
            id = newId;
            startSegment();
        }
    }

    void append(byte[] bytes, int length) throws IOException {
        reserve(length);
        int from = pending.position();
        pending.put(bytes, 0, length);
        if (!scanner.scan(pending.slice(from, length))) {
            throw new IOException("the primary sends something that is no command: " + scanner.error());
        }
        int whole = (int) scanner.unitEnd();
        if (whole == 0) {
            return;
        }
        long now = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
        writer.log(List.of(pending.slice(0, whole)), offset + whole, now);
        offset += whole;
        pending.flip().position(whole);
        pending.compact();
        scanner = new RequestScanner();
        scanner.scan(pending.slice(0, pending.position()));
        if (System.nanoTime() - syncedNanos > SYNC_NANOS) {
            channel.force(false);
            syncedNanos = System.nanoTime();
        }
        if (writer.bytes() > FILE_BYTES_MAX) {
            startSegment();
        }
    }

    /** Makes room for bytes that have arrived. */
    private void reserve(int length) throws IOException {
        if (pending.remaining() >= length) {
            return;
        }
        long needed = (long) pending.position() + length;
        if (needed > Integer.MAX_VALUE - 8) {
            throw new IOException("the primary sends a command or transaction of more than 2 GB");
        }
        Arena larger = Arena.ofConfined();
        long capacity = Math.min(Integer.MAX_VALUE - 8, Math.max(needed, 2L * pending.capacity()));
        pending = larger.allocate(capacity).asByteBuffer().put(pending.flip());
        arena.close();
        arena = larger;
    }

    @Override
    public void close() throws IOException {
        arena.close();
        channel.force(false);
        channel.close();
    }
}
