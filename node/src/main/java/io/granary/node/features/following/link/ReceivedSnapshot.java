package io.granary.node.features.following.link;

import io.granary.node.system.FilterChannel;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.resp.ReplyReader;
import io.granary.resp.SnapshotFraming;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;

/**
 * The file with the snapshot of an upstream. One thread receives it as fast as the upstream sends. Another thread checks it meanwhile, and
 * waits for what has not arrived.
 */
final class ReceivedSnapshot implements AutoCloseable {

    private final Disk disk;
    private final Path file;
    private final Disk.OpenFile channel;
    private volatile long expected;
    private volatile long received;
    private boolean complete;
    private boolean closed;
    private boolean deleted;

    ReceivedSnapshot(Disk disk, Path file) throws IOException {
        this(disk, file, disk.create(file));
    }

    private ReceivedSnapshot(Disk disk, Path file, Disk.OpenFile channel) {
        this.disk = disk;
        this.file = file;
        this.channel = channel;
    }

    /** The complete snapshot that an earlier run of this node has received. */
    static ReceivedSnapshot reopen(Disk disk, Path file) throws IOException {
        ReceivedSnapshot snapshot = new ReceivedSnapshot(disk, file, disk.append(file));
        snapshot.expected = disk.size(file);
        snapshot.received = snapshot.expected;
        snapshot.complete = true;
        return snapshot;
    }

    // ---- the thread that receives

    /** Receives the whole snapshot. */
    void receive(String announcement, ReplyReader upstream, DiskSpaceGuard diskGuard) throws IOException {
        SnapshotFraming framing = SnapshotFraming.require(announcement);
        expected = Math.max(0, framing.length());
        upstream.readSnapshot(framing, piece -> {
            diskGuard.await(piece.remaining());
            append(piece);
        });
        synchronized (this) {
            complete = true;
            notifyAll();
        }
    }

    private void append(ByteBuffer piece) throws IOException {
        while (piece.hasRemaining()) {
            int written = channel.write(piece);
            synchronized (this) {
                received += written;
                notifyAll();
            }
        }
    }

    // ---- the thread that reads

    /** Reads from the beginning, and waits for what has not arrived. */
    void read(RdbVisitor visitor) throws IOException {
        try (ReadableByteChannel content = new TailingChannel(disk.open(file))) {
            // the length is known when the first bytes have arrived
            awaitMore(0);
            try (RdbReader reader = new RdbReader(content, expected > 0 ? expected : RdbReader.UNKNOWN_LENGTH, true, _ -> true)) {
                reader.streamsInParts().read(visitor);
            }
        }
    }

    /** Waits until the snapshot is complete. */
    void awaitEnd() throws IOException {
        awaitMore(Long.MAX_VALUE);
    }

    private final class TailingChannel extends FilterChannel {

        private long position;

        TailingChannel(ReadableByteChannel content) {
            super(content);
        }

        @Override
        public int read(ByteBuffer into) throws IOException {
            if (!awaitMore(position)) {
                return -1;
            }
            int read = source.read(into);
            position += Math.max(0, read);
            return read;
        }
    }

    /** Waits for bytes after a position. Returns false at the end of the snapshot. */
    private synchronized boolean awaitMore(long position) throws IOException {
        try {
            while (received <= position && !complete && !closed) {
                wait();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        }
        if (closed) {
            throw new IOException("the snapshot was abandoned");
        }
        return received > position;
    }

    // ---- any thread

    /** The bytes that have arrived. */
    long received() {
        return received;
    }

    /** The length of the snapshot in bytes; 0 if the upstream has not announced it. */
    long expected() {
        return expected;
    }

    synchronized boolean isComplete() {
        return complete;
    }

    /** Deletes the file, but only once: the next copy uses the same name. */
    synchronized void delete() throws IOException {
        if (!deleted) {
            deleted = true;
            channel.close();
            disk.delete(file);
        }
    }

    /** Closes the file. A thread that still reads it gets an exception. The next run of this node may need the file. */
    void leave() throws IOException {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        channel.close();
    }

    /** Closes and deletes the file. */
    @Override
    public void close() throws IOException {
        leave();
        delete();
    }
}
