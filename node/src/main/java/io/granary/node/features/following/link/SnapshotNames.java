package io.granary.node.features.following.link;

import io.granary.node.features.following.NameHash;
import io.granary.persistence.disk.Disk;
import io.granary.slots.Slot;
import io.granary.slots.packed.NativeBytes;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The hashes of the keys of a snapshot, by slot, from which each owner makes its {@code KeptNames}. A snapshot has its keys in any order,
 * and the heap must not grow with it. So each slot has one block in memory, and its full blocks form a chain in a file. Not thread-safe.
 *
 * <pre>
 * block     the position of the slot's previous block in the file, or -1; up to 31 hashes
 * </pre>
 */
final class SnapshotNames implements AutoCloseable {
    private static final String NAME = "names";
    private static final int BLOCK_BYTES = 256;
    private static final long NO_BLOCK = -1;

    private final Disk disk;
    private final Path file;
    private final NameHash function = new NameHash();
    private final long[] counts = new long[Slot.COUNT];
    private final @Nullable ByteBuffer[] lastBlocks = new ByteBuffer[Slot.COUNT];
    /** Null as long as no block is full. */
    private Disk.@Nullable OpenFile channel;
    /** The complete file; null until a block is read. */
    private @Nullable MemorySegment content;
    private long fileBytes;
    private boolean closed;

    SnapshotNames(Directory directory) {
        disk = directory.disk();
        file = directory.file(NAME);
    }

    void add(int slot, int database, NativeBytes key) throws IOException {
        ByteBuffer block = lastBlocks[slot];
        if (block == null) {
            block = ByteBuffer.allocate(BLOCK_BYTES).putLong(NO_BLOCK);
            lastBlocks[slot] = block;
        } else if (!block.hasRemaining()) {
            write(block.flip());
            block.clear().putLong(fileBytes - BLOCK_BYTES);
        }
        block.putLong(function.of(database, key.segment(), 0, key.length()));
        counts[slot]++;
    }

    private void write(ByteBuffer block) throws IOException {
        if (channel == null) {
            channel = disk.create(file);
        }
        while (block.hasRemaining()) {
            fileBytes += channel.write(block);
        }
    }

    /** Sends the hashes of a slot to its owner. */
    void send(int slot, StepConnection owner) throws IOException {
        owner.keep(slot, counts[slot], function);
        ByteBuffer last = lastBlocks[slot];
        LongBuffer block = last == null ? null : last.duplicate().flip().asLongBuffer();
        while (block != null) {
            long previous = block.get();
            owner.names(block);
            block = previous == NO_BLOCK ? null : read(previous);
        }
    }

    private LongBuffer read(long position) throws IOException {
        if (content == null) {
            content = disk.content(file);
        }
        if (content.byteSize() < fileBytes) {
            throw new EOFException(file + " has become shorter");
        }
        return content.asSlice(position, BLOCK_BYTES).asByteBuffer().asLongBuffer();
    }

    /** Frees the blocks, and deletes the file. Further calls do nothing. */
    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            Arrays.fill(lastBlocks, null);
            content = null;
            if (channel != null) {
                channel.close();
                disk.delete(file);
            }
        }
    }
}
