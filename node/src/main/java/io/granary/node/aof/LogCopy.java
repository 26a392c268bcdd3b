package io.granary.node.aof;

import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationLog;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.RequestScanner;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Copies a part of the replication log to one incremental file. If a write fails, its bytes are kept and written with the next
 * attempt. For one thread, except where a method says otherwise.
 */
final class LogCopy {

    private static final int SLICE_BYTES_MAX = 1 << 30;
    private static final int SCANNED_BYTES = 4096;

    private final ReplicationLog log;
    private final IncrementFile file;
    private final LogReader from;
    private final long begin;
    private final String ancestors;
    private final long committedOffset;
    private final int database;
    private final boolean continues;
    /** Bytes that were read from the log and not written yet. They end at the position of {@link #from}. */
    private final List<ByteBuf> batch = new ArrayList<>();
    private String historyId;
    private boolean begun;
    private volatile boolean closed;

    /**
     * Call this while the locks of all slots are held, or when nothing is appended to the log.
     *
     * @param from reads the log from the offset at which the file begins or continues
     * @param historyId the replication ID of the file's current content, or of its first line
     * @param database the database that is selected in the log at this point, by its number in an RDB; negative if the next change selects
     *     one, or if the file is not empty
     * @param continues whether the manifest names the file behind others that reach up to this offset
     */
    LogCopy(ReplicationLog log, IncrementFile file, LogReader from, String historyId, int database, boolean continues) {
        this.log = log;
        this.file = file;
        this.from = from;
        this.historyId = historyId;
        this.database = database;
        this.continues = continues;
        begin = from.offset();
        ancestors = log.ids().ancestors();
        committedOffset = log.committedOffset();
    }

    /** From any thread. */
    IncrementFile file() {
        return file;
    }

    /** The offset after which the file begins or continues. From any thread. */
    long begin() {
        return begin;
    }

    /** The replication ID and offset at which the file begins or continues. From any thread. */
    ReplicationPoint point() {
        return new ReplicationPoint(historyId, begin, Math.max(0, database), ancestors, committedOffset);
    }

    /** Whether the history of this copy has ended. From any thread. */
    boolean lost() {
        return from.lost();
    }

    /** Whether no more changes will be in the file. From any thread. */
    boolean over() {
        return closed || lost();
    }

    /** Whether nothing may be missing in the files before this one, even before the next base file is complete. From any thread. */
    boolean continues() {
        return continues;
    }

    /** Lets the log free the changes that are not in the file yet, even if the thread that writes is blocked. From any thread. */
    void abandon() {
        from.abandon();
    }

    /** The offset up to which the log was read. */
    long offset() {
        return from.offset();
    }

    /** How many bytes of the log were not read yet. From any thread. */
    long behind() {
        return from.behind();
    }

    /** The part of {@link #behind} that takes memory. From any thread. */
    long memoryBytes() {
        return from.behind() - from.spilledBytes();
    }

    /** Whether the log has unread bytes that may be written now. */
    boolean hasWritable() {
        return log.offset() > from.offset();
    }

    /** Whether the file contains the log up to this offset. */
    boolean reaches(long offset) {
        return begun && batch.isEmpty() && from.offset() >= offset;
    }

    /** The end of a unit soon after so many further bytes, but at most {@code end}. A replica may be megabytes ahead of its file. */
    long endAfter(long bytes, long end) {
        long start = from.offset();
        if (end - start <= bytes) {
            return end;
        }
        try (LogReader ahead = log.reader(start)) {
            RequestScanner scanner = new RequestScanner();
            while (ahead != null && scanner.unitEnd() <= bytes) {
                ByteBuf part = ahead.next(SCANNED_BYTES);
                if (part == null) {
                    break;
                }
                try {
                    scanner.scan(part.nioBuffer());
                } finally {
                    part.release();
                }
            }
            return scanner.unitEnd() > bytes ? Math.min(end, start + scanner.unitEnd()) : end;
        }
    }

    /**
     * Writes the log up to an offset, which must be the end of a request. Uses one write if possible.
     *
     * @param unixSeconds the timestamp for the file; 0 for none
     * @return false if there was nothing to write
     */
    boolean copy(long end, long unixSeconds) throws IOException {
        if (!begun) {
            file.begin(historyId, database);
            begun = true;
        }
        if (batch.isEmpty()) {
            take(end);
        }
        if (batch.isEmpty()) {
            return false;
        }
        // after the bytes were read: a new replication ID is set before anything is appended under it
        String id = log.ids().id();
        if (!id.equals(historyId)) {
            file.history(id);
            historyId = id;
        }
        List<ByteBuffer> parts = new ArrayList<>(batch.size());
        batch.forEach(part -> parts.add(part.nioBuffer()));
        file.log(parts, from.offset(), unixSeconds);
        release();
        return true;
    }

    private void take(long end) {
        while (from.offset() < end) {
            ByteBuf part = from.next((int) Math.min(SLICE_BYTES_MAX, end - from.offset()));
            if (part == null) {
                return;
            }
            batch.add(part);
        }
    }

    private void release() {
        batch.forEach(ByteBuf::release);
        batch.clear();
    }

    /** Closes the file and the reader of the log. */
    void close() throws IOException {
        closed = true;
        release();
        from.close();
        file.close();
    }
}
