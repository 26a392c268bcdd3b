package io.granary.node.spool;

import io.granary.persistence.disk.Disk;
import io.granary.slots.memory.MappedMemory;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A {@link Spill} in an unlinked file. It is written with system calls, so that a full disk is an error and not a signal. It is read
 * through a mapping, whose pages the kernel can drop. The file exists until it is closed and all its slices are released.
 */
public final class MappedSpill implements Spill {

    /** Readers address a unit with ints. */
    private static final long BYTES_MAX = 2000L << 20;
    private static final int BUFFER_BYTES = 64 << 10;
    /** The kernel cannot drop dirty pages, and they count in a cgroup. */
    private static final long DIRTY_BYTES_MAX = 4 << 20;

    private final Spills spills;
    private final boolean ofClient;
    private final Disk.OpenFile file;
    private final Arena arena = Arena.ofShared();
    private final MemorySegment mapping;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private final AtomicInteger users = new AtomicInteger(1);
    private int bufferedBytes;
    private long writtenBytes;
    private long syncedBytes;
    private long committedBytes;
    private boolean failed;

    MappedSpill(Spills spills, boolean ofClient, Disk disk, Path path) throws IOException {
        this.spills = spills;
        this.ofClient = ofClient;
        file = disk.create(path);
        try {
            try {
                mapping = MappedMemory.withoutScope(disk.map(path, BYTES_MAX, arena));
            } finally {
                disk.delete(path);
            }
        } catch (IOException failure) {
            free();
            throw failure;
        }
    }

    @Override
    public void append(MemorySegment source, long offset, long length) {
        for (long done = 0; done < length && !failed; ) {
            int part = (int) Math.min(length - done, BUFFER_BYTES - bufferedBytes);
            MemorySegment.copy(source, offset + done, MemorySegment.ofArray(buffer), bufferedBytes, part);
            bufferedBytes += part;
            done += part;
            if (bufferedBytes == BUFFER_BYTES) {
                flush();
            }
        }
    }

    @Override
    public boolean commit() {
        if (failed || !flush()) {
            return false;
        }
        committedBytes = writtenBytes;
        return true;
    }

    private boolean flush() {
        try {
            if (writtenBytes + bufferedBytes > BYTES_MAX) {
                throw new IOException("it is longer than " + BYTES_MAX + " bytes");
            }
            for (ByteBuffer rest = ByteBuffer.wrap(buffer, 0, bufferedBytes); rest.hasRemaining(); ) {
                writtenBytes += file.write(rest);
            }
            spills.wrote(bufferedBytes);
            bufferedBytes = 0;
            if (writtenBytes - syncedBytes >= DIRTY_BYTES_MAX) {
                file.sync();
                syncedBytes = writtenBytes;
                spills.requireSpace(ofClient, writtenBytes, 0);
            }
        } catch (IOException reason) {
            failed = true;
            spills.refused(reason);
        }
        return !failed;
    }

    @Override
    public MemorySegment content() {
        return mapping.asSlice(0, committedBytes);
    }

    /** False for a spilled buffer, whose owner may overwrite or close it. From any thread. */
    boolean contains(MemorySegment bytes) {
        return bytes.scope().equals(mapping.scope()) && mapping.asOverlappingSlice(bytes).isPresent();
    }

    /** A buffer with a part of the content, which stays valid after {@link #close}. Any thread may release it. */
    public ByteBuf slice(MemorySegment part) {
        return slice(part, () -> { });
    }

    ByteBuf slice(MemorySegment part, Runnable onRelease) {
        users.incrementAndGet();
        return new UnpooledDirectByteBuf(UnpooledByteBufAllocator.DEFAULT, part.asByteBuffer(), (int) part.byteSize()) {
            @Override
            protected void deallocate() {
                onRelease.run();
                close();
            }
        };
    }

    @Override
    public void close() {
        if (users.decrementAndGet() == 0) {
            spills.discard(this);
        }
    }

    void free() {
        arena.close();
        SpoolFile.discard(file);
    }
}
