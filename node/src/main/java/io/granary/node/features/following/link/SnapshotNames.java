package io.granary.node.features.following.link;

import io.granary.node.features.following.KeptNames;
import io.granary.persistence.disk.Disk;
import io.granary.slots.Slot;
import io.granary.slots.packed.NativeBytes;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The hashes of the keys of a snapshot, by slot, from which each owner makes its {@link KeptNames}. A snapshot has its keys in any order,
 * and the heap must not grow with it. So each slot has one block in memory, and its full blocks form a chain in a file. For one thread.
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
    private final long copyNumber;
    private final @Nullable ByteBuffer[] lastBlocks = new ByteBuffer[Slot.COUNT];
    /** Null as long as no block is full. */
    private Disk.@Nullable OpenFile channel;
    private long fileBytes;
    private boolean closed;

    SnapshotNames(Folder folder, long copyNumber) {
        disk = folder.disk();
        file = folder.file(NAME);
        this.copyNumber = copyNumber;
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
        block.putLong(KeptNames.hash(copyNumber, database, key.segment(), 0, key.length()));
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
    void send(int slot, Outlet owner) throws IOException {
        ByteBuffer last = lastBlocks[slot];
        LongBuffer block = last == null ? null : last.duplicate().flip().asLongBuffer();
        while (block != null) {
            long previous = block.get();
            owner.keep(block);
            block = previous == NO_BLOCK ? null : read(previous);
        }
    }

    private LongBuffer read(long position) throws IOException {
        byte[] block = disk.read(file, position, BLOCK_BYTES);
        if (block.length < BLOCK_BYTES) {
            throw new EOFException(file + " has become shorter");
        }
        return ByteBuffer.wrap(block).asLongBuffer();
    }

    /** Frees the blocks, and deletes the file. Further calls do nothing. */
    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            Arrays.fill(lastBlocks, null);
            if (channel != null) {
                channel.close();
                disk.delete(file);
            }
        }
    }
}
