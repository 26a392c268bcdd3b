package io.granary.node.network;

import io.granary.node.client.ClientSession;
import io.granary.node.client.InputBuffer;
import io.granary.node.client.LoopBuffers;
import io.granary.node.replay.AppliedStream;
import io.granary.node.replay.StreamException;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * This node's end of the stream from its primary. It keeps received bytes until they are complete units. The event loop of the
 * connection then applies them in place. A unit that exceeds the free memory is spilled. CLIENT LIST shows the session with the flag M.
 */
public final class PrimarySession implements LoopBuffers.Room {

    /** After a shorter read, the socket is probably empty. */
    private static final int LARGE_READ_BYTES = 8 * 1024;

    private final ClientSession session;
    private final LoopBuffers buffers;
    private final InputBuffer input;
    private final AppliedStream stream;
    private final Spill.Source spills;
    /** Holds the unfinished unit instead of the input buffer. */
    private @Nullable Spill spill;

    PrimarySession(ClientSession session, LoopBuffers buffers, InputBuffer input, AppliedStream stream, Spill.Source spills) {
        this.session = session;
        this.buffers = buffers;
        this.input = input;
        this.stream = stream;
        this.spills = spills;
    }

    /** Call this before the first bytes if the primary is Redis. */
    public void isRedis(boolean value) {
        session.isRedis(value);
    }

    /** Selects the database in which the stream goes on. */
    public void select(int database) {
        session.database(database);
    }

    /**
     * Keeps the bytes of a large read if the stream wants more at once. Returns whether it has done so. Then the caller has to call
     * {@link #read} before it waits for the socket, if need be without bytes.
     */
    public boolean gathers(ByteBuf bytes) {
        int length = bytes.readableBytes();
        if (spill != null || length < LARGE_READ_BYTES || input.size() >= stream.wantedBytes() - length) {
            return false;
        }
        keep(bytes);
        return true;
    }

    /** Bytes that follow kept ones are read to their place, so that they need no copy. */
    @Override
    public @Nullable ByteBuf roomForRead() {
        return input.isEmpty() ? null : input.lend(missingBytes());
    }

    /** More than the present request is on its way, as a rule. */
    private long missingBytes() {
        return Math.max(session.decoder().missing(), LoopBuffers.READ_BYTES);
    }

    private void keep(ByteBuf bytes) {
        if (!input.takeBack(bytes)) {
            int length = bytes.readableBytes();
            int from = buffers.indexOf(bytes);
            input.append(buffers.segmentOf(bytes), from, length);
        }
    }

    /** Applies the units that are complete with these bytes, from their reader index on. The caller releases the buffer. */
    public void read(ByteBuf bytes) throws StreamException {
        try {
            apply(bytes);
        } catch (RuntimeException | Error fault) {
            // Drops the replies of this session. The next client of the event loop would receive them otherwise.
            buffers.replies().close();
            throw fault;
        }
    }

    private void apply(ByteBuf bytes) throws StreamException {
        int length = bytes.readableBytes();
        if (spill != null) {
            applySpilled(spill, bytes);
        } else if (input.isEmpty()) {
            int from = buffers.indexOf(bytes);
            MemorySegment segment = buffers.segmentOf(bytes);
            int used = stream.apply(segment, from, from + length);
            if (used < from + length) {
                input.reserve(from + length - used, missingBytes());
                input.append(segment, used, from + length - used);
            }
        } else {
            requireRoom(length);
            keep(bytes);
            input.consumeTo(stream.apply(input.segment(), input.from(), input.to()));
            input.shrink();
            spillIfShort();
        }
    }

    private void spillIfShort() {
        spill = spills.openIfShort(input.size());
        if (spill != null) {
            spill.append(input.segment(), input.from(), input.size());
            if (spill.commit()) {
                input.release();
            } else {
                closeSpill();
            }
        }
    }

    private void applySpilled(Spill unit, ByteBuf bytes) throws StreamException {
        unit.append(MemorySegment.ofBuffer(bytes.nioBuffer()), 0, bytes.readableBytes());
        if (!unit.commit()) {
            throw StreamException.unreadable("a transaction that exceeds both the free memory and the free disk space");
        }
        int length = (int) unit.content().byteSize();
        int used = stream.apply(unit.content(), 0, length);
        if (used > 0) {
            if (used < length) {
                input.append(unit.content(), used, length - used);
            }
            closeSpill();
        }
    }

    private void closeSpill() {
        if (spill != null) {
            spill.close();
            spill = null;
        }
    }

    /** Refuses a unit that is too long for int positions before its bytes are added. */
    private void requireRoom(int length) throws StreamException {
        if ((long) input.size() + length > InputBuffer.BYTES_MAX) {
            throw StreamException.unreadable("a request or transaction of more than " + InputBuffer.BYTES_MAX + " bytes");
        }
    }

    /** Frees the kept bytes. No further bytes are read. */
    public void close() {
        closeSpill();
        input.release();
    }
}
