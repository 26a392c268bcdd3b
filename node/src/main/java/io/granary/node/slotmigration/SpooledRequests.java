package io.granary.node.slotmigration;

import io.granary.node.spool.Spool;
import io.granary.node.spool.Spools;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** The way from {@link RequestBlocks} to the thread that sends them, which may lead over the disk. Its owner's monitor guards it. */
final class SpooledRequests implements Spool.Source {

    private final Object owner;
    private final RequestBlocks blocks;
    private final Runnable seal;
    private final Spool spool;
    private volatile long movableBytes;
    /** All bytes that have left the blocks for the spool, and those that have left the spool. */
    private long takenBytes;
    private long sentBytes;

    /** @param seal completes the last request in the blocks */
    SpooledRequests(Object owner, RequestBlocks blocks, Runnable seal, Spools spools) {
        this.owner = owner;
        this.blocks = blocks;
        this.seal = seal;
        spool = spools.open(this);
    }

    /** A thread that holds the owner's monitor must not read from it, or close it. */
    Spool spool() {
        return spool;
    }

    /** The blocks may have changed. */
    void count() {
        long before = movableBytes;
        if (blocks.bytes() != before) {
            movableBytes = blocks.bytes();
        }
        if (blocks.bytes() / RequestBlocks.BLOCK_BYTES != before / RequestBlocks.BLOCK_BYTES) {
            spool.check();
        }
    }

    long takenBytes() {
        return takenBytes;
    }

    long sentBytes() {
        return sentBytes;
    }

    void sent(int bytes) {
        sentBytes += bytes;
    }

    /** The bytes in the blocks and in the spool. */
    long waitingBytes() {
        return blocks.bytes() + takenBytes - sentBytes;
    }

    @Override
    public @Nullable ByteBuf next() {
        synchronized (owner) {
            if (!blocks.hasFull()) {
                seal.run();
            }
            ByteBuf next = blocks.next();
            takenBytes += next == null ? 0 : next.readableBytes();
            movableBytes = blocks.bytes();
            return next;
        }
    }

    @Override
    public long movableBytes() {
        return movableBytes;
    }

    /** The owner limits all waiting bytes. */
    @Override
    public long diskBytesMax() {
        return Long.MAX_VALUE;
    }
}
