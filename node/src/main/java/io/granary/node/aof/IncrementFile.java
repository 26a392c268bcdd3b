package io.granary.node.aof;

import io.granary.persistence.aof.IncrementWriter;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An incremental file that is open for the changes of the replication log. One thread writes it. Another thread may call fsync
 * meanwhile.
 *
 * <p>A failed write leaves nothing in the file and may be repeated. The file is broken for good after a failed fsync, or if the
 * remains of a failed write cannot be removed. After a failed fsync, the operating system may have dropped bytes that it could not
 * write, but would still report success for the next fsync.
 */
final class IncrementFile {

    private final Disk.OpenFile file;
    private final IncrementWriter writer;
    private volatile long writtenOffset;
    private volatile long syncedOffset;
    private volatile long bytes;
    private volatile @Nullable IOException broken;
    private long syncedBytes;
    private boolean closed;

    private IncrementFile(Disk.OpenFile file, long bytes) {
        this.file = file;
        writer = new IncrementWriter(file, bytes);
        this.bytes = bytes;
        syncedBytes = bytes;
    }

    /** Creates an empty file. If an earlier process has left a file with this name, it is in no manifest and is replaced. */
    static IncrementFile create(Disk disk, Path path) throws IOException {
        disk.write(path, new byte[0]);
        return new IncrementFile(disk.append(path), 0);
    }

    /** Opens a file to append to it. All of its content must be on disk. */
    static IncrementFile open(Disk disk, Path path) throws IOException {
        return new IncrementFile(disk.append(path), disk.size(path));
    }

    /** The length of the file, in bytes. */
    long bytes() {
        return bytes;
    }

    /** The offset of the last byte of the replication log that was passed to the operating system. */
    long writtenOffset() {
        return writtenOffset;
    }

    /** The offset of the last byte of the replication log that is on disk. */
    long syncedOffset() {
        return syncedOffset;
    }

    /** Why the file can no longer be used; null if it can. */
    @Nullable IOException broken() {
        return broken;
    }

    // ---- by the thread that writes ----

    /** Sets the offset at which the file continues. All earlier bytes of the replication log are on disk, in this file or in others. */
    void expect(long offset) {
        writer.place(offset);
        writtenOffset = offset;
        syncedOffset = offset;
    }

    /** Writes the first lines of an empty file, or repeats that after a failure: see {@link IncrementWriter#begin}. */
    void begin(String historyId, int database) throws IOException {
        if (bytes == 0) {
            write(() -> writer.begin(historyId, database));
        }
    }

    /** Notes that the history has another replication ID from here on. */
    void history(String id) {
        writer.history(id);
    }

    /** Writes the next part of the log: see {@link IncrementWriter#log}. */
    void log(List<ByteBuffer> log, long to, long unixSeconds) throws IOException {
        write(() -> writer.log(log, to, unixSeconds));
    }

    private interface Write {
        void run() throws IOException;
    }

    private void write(Write write) throws IOException {
        if (broken != null) {
            throw broken;
        }
        try {
            write.run();
        } catch (IOException failure) {
            try {
                file.truncate(writer.bytes());
            } catch (IOException second) {
                failure.addSuppressed(second);
                broken = failure;
            }
            throw failure;
        }
        bytes = writer.bytes();
        writtenOffset = writer.offset();
    }

    // ---- by any thread ----

    /** Calls fsync for all bytes that were written so far. */
    synchronized void sync() throws IOException {
        if (broken != null) {
            throw broken;
        }
        long written = writtenOffset;
        // the first lines of a file do not change the offset
        long length = bytes;
        if (closed || (written == syncedOffset && length == syncedBytes)) {
            return;
        }
        try {
            file.sync();
        } catch (IOException failure) {
            broken = failure;
            throw failure;
        }
        syncedOffset = written;
        syncedBytes = length;
    }

    /** Closes the file. A power failure may lose the bytes after the last fsync. */
    synchronized void close() throws IOException {
        if (!closed) {
            closed = true;
            file.close();
        }
    }
}
