package io.granary.node.replication;

import io.granary.node.network.BytePipe;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongPredicate;

/** A file with the snapshot of a primary. The file has no name, so nothing is left behind even if the node crashes. */
final class ReceivedFile implements AutoCloseable {

    private static final int PART_BYTES = 256 * 1024;

    private final FileChannel channel;
    private final BytePipe pipe;

    private ReceivedFile(FileChannel channel, BytePipe pipe) {
        this.channel = channel;
        this.pipe = pipe;
    }

    /** Stores all bytes of a pipe until its end. */
    static ReceivedFile of(BytePipe pipe, Path folder) throws IOException {
        ReceivedFile file = new ReceivedFile(unnamed(folder), pipe);
        try {
            file.fill();
            return file;
        } catch (IOException | RuntimeException | Error failure) {
            file.close();
            throw failure;
        }
    }

    private static FileChannel unnamed(Path folder) throws IOException {
        Path path = Files.createTempFile(folder, "temp-from-master-", ".rdb");
        try {
            return FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } finally {
            Files.delete(path);
        }
    }

    private void fill() throws IOException {
        ByteBuffer part = ByteBuffer.allocateDirect(PART_BYTES);
        while (pipe.read(part) >= 0) {
            part.flip();
            while (part.hasRemaining()) {
                channel.write(part);
            }
            part.clear();
        }
    }

    long length() throws IOException {
        return channel.size();
    }

    /** Reads the file from its beginning. Fails as soon as the link to the primary is given up. */
    ReadableByteChannel reading() throws IOException {
        channel.position(0);
        return new Reading();
    }

    /**
     * Reads the whole file without storing anything. Fails if it is not an RDB that this node can load. Returns the length of the
     * file or the total length of its keys and values, whichever is larger, in bytes.
     */
    long requireLoadable(LongPredicate databases) throws IOException {
        Looking looking = new Looking();
        try (RdbReader reader = new RdbReader(reading(), length(), true, databases)) {
            reader.read(looking);
            if (reader.position() < length()) {
                throw new IOException("there are bytes after the end of the RDB");
            }
        }
        return Math.max(looking.bytes, length());
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private final class Reading implements ReadableByteChannel {

        @Override
        public int read(ByteBuffer into) throws IOException {
            pipe.requireWhole();
            return channel.read(into);
        }

        @Override
        public boolean isOpen() {
            return channel.isOpen();
        }

        @Override
        public void close() {
            // the file is read twice
        }
    }

    private static final class Looking implements RdbVisitor {

        private long bytes;

        @Override
        public void value(RdbEntry entry) {
            bytes += entry.key().length() + entry.value().bytes().length();
        }
    }
}
