package io.granary.node.features.following.link;

import io.granary.node.network.ByteConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The file with the snapshot of a source. One thread receives it as fast as the source sends. Another thread reads it meanwhile, and
 * waits for what has not arrived.
 */
final class ReceivedSnapshot implements AutoCloseable {

    private static final int PIECE_BYTES = 256 * 1024;
    private static final String STREAMED = "$EOF:";
    private static final int MARK_BYTES = 40;

    private final Path file;
    private final FileChannel channel;
    private volatile long expected;
    private volatile long received;
    private boolean complete;
    private boolean closed;

    ReceivedSnapshot(Path file) throws IOException {
        this(file, FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    private ReceivedSnapshot(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** The complete snapshot that an earlier run of this node has received. */
    static ReceivedSnapshot reopen(Path file) throws IOException {
        ReceivedSnapshot snapshot = new ReceivedSnapshot(file, FileChannel.open(file, StandardOpenOption.READ));
        snapshot.expected = snapshot.channel.size();
        snapshot.received = snapshot.expected;
        snapshot.complete = true;
        return snapshot;
    }

    // ---- the thread that receives

    /**
     * Receives the whole snapshot.
     *
     * @param announcement the line before it: its length ({@code $<length>}), or the mark at its end ({@code $EOF:<40 characters>})
     */
    void receive(String announcement, ByteConnection source, FreeDisk disk) throws IOException {
        if (announcement.startsWith(STREAMED) && announcement.length() == STREAMED.length() + MARK_BYTES) {
            receiveToMark(announcement.substring(STREAMED.length()).getBytes(StandardCharsets.ISO_8859_1), source, disk);
        } else if (announcement.matches("\\$\\d{1,18}")) {
            expected = Long.parseLong(announcement.substring(1));
            receiveCounted(source, disk);
        } else {
            throw new IOException(announcement.startsWith("-") ? announcement.substring(1) : "no snapshot: " + announcement);
        }
        synchronized (this) {
            complete = true;
            notifyAll();
        }
    }

    private void receiveCounted(ByteConnection source, FreeDisk disk) throws IOException {
        ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES);
        while (received < expected) {
            piece.clear().limit((int) Math.min(PIECE_BYTES, expected - received));
            disk.await(source.read(piece));
            append(piece.flip());
        }
    }

    /** The source sends nothing behind the mark before it gets an acknowledgement. So the mark is the last that arrives. */
    private void receiveToMark(byte[] mark, ByteConnection source, FreeDisk disk) throws IOException {
        ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES);
        ByteBuffer end = ByteBuffer.wrap(mark);
        while (true) {
            disk.await(source.read(piece));
            int before = piece.position() - MARK_BYTES;
            if (before >= 0 && piece.slice(before, MARK_BYTES).equals(end)) {
                append(piece.flip().limit(before));
                return;
            }
            if (before > 0) {
                append(piece.slice(0, before));
                piece.flip().position(before);
                piece.compact();
            }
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

    ReadableByteChannel reading() {
        return new Reading();
    }

    private final class Reading implements ReadableByteChannel {

        private long position;

        @Override
        public int read(ByteBuffer into) throws IOException {
            if (!awaitMore(position)) {
                return -1;
            }
            int read = channel.read(into, position);
            position += Math.max(0, read);
            return read;
        }

        @Override
        public boolean isOpen() {
            return channel.isOpen();
        }

        @Override
        public void close() {
            // the file may be read again
        }
    }

    /** Waits for bytes behind a position. Returns false at the end of the snapshot. */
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
            throw new IOException("the snapshot was given up");
        }
        return received > position;
    }

    // ---- any thread

    /** The bytes that have arrived. */
    long received() {
        return received;
    }

    /** The length of the snapshot in bytes; 0 if the source has not told it. */
    long expected() {
        return expected;
    }

    synchronized boolean isComplete() {
        return complete;
    }

    /** Deletes the file, because it was sent. */
    void delete() throws IOException {
        if (channel.isOpen()) {
            channel.close();
            Files.deleteIfExists(file);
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
        Files.deleteIfExists(file);
    }
}
