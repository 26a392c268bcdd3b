package io.granary.node.replication.replicas;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A file with a snapshot that is sent to replicas. It has no name, so no file remains if the node ends. The operating system frees
 * its space when the last replica has received it.
 */
final class SnapshotFile {

    private static final int PART_BYTES = 256 * 1024;

    private final FileChannel channel;
    private final AtomicInteger users = new AtomicInteger(1);
    private long length;

    private SnapshotFile(FileChannel channel) {
        this.channel = channel;
    }

    /** Creates an empty file. The caller counts as its first user. */
    static SnapshotFile create(Path folder) throws IOException {
        Path path = Files.createTempFile(folder, "temp-sync-", ".rdb");
        try {
            return new SnapshotFile(FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
        } finally {
            Files.delete(path);
        }
    }

    /** Appends bytes. */
    void write(ByteBuf bytes) throws IOException {
        while (bytes.isReadable()) {
            length += bytes.readBytes(channel, length, bytes.readableBytes());
        }
    }

    void sync() throws IOException {
        channel.force(false);
    }

    long length() {
        return length;
    }

    /** Counts one more user. */
    SnapshotFile retain() {
        users.incrementAndGet();
        return this;
    }

    /** Reads some bytes at a position. Returns null if the file cannot be read. */
    ByteBuf read(long from, ByteBufAllocator allocator) {
        int wanted = (int) Math.min(PART_BYTES, length - from);
        ByteBuf part = allocator.directBuffer(wanted);
        try {
            int read = 0;
            while (part.readableBytes() < wanted && read >= 0) {
                read = part.writeBytes(channel, from + part.readableBytes(), wanted - part.readableBytes());
            }
            return part.readableBytes() == wanted ? part.retain() : null;
        } catch (IOException _) {
            return null;
        } finally {
            part.release();
        }
    }

    /** Counts one user less. The last one closes the file. */
    void release() {
        if (users.decrementAndGet() > 0) {
            return;
        }
        try {
            channel.close();
        } catch (IOException _) {
            // the content is no longer needed
        }
    }
}
