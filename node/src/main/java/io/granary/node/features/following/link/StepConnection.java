package io.granary.node.features.following.link;

import io.granary.node.changes.CompressionEntry;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.NameHash;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.network.ByteConnection;
import io.granary.node.system.Signal;
import io.granary.resp.RequestEncoder;
import io.granary.resp.RequestWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries steps to one slot owner. One thread sends. It buffers no step for a retry: if the connection fails, the steps
 * are read from the journal again.
 */
final class StepConnection implements AutoCloseable {

    private static final int BATCH_BYTES = 64 * 1024;
    private static final int NO_DATABASE = -1;
    private static final byte[] TYPE = {'T', 'Y', 'P', 'E'};
    private static final byte[] KEEP = RequestWriter.beginning(7, "CLUSTER", "FOLLOWED", "KEEP");
    private static final byte[] NAMES = RequestWriter.beginning(4, "CLUSTER", "FOLLOWED", "NAMES");
    private static final byte[] SHRINK = RequestWriter.beginning(6, "CLUSTER", "FOLLOWED", "SHRINK");
    private static final byte[] STEP = RequestWriter.beginning(7, "CLUSTER", "FOLLOWED", "STEP");

    private final ByteConnection connection;
    private final ByteBufAllocator allocator;
    private final Signal wakeup;
    private final RequestWriter<IOException> writer = new RequestWriter<>(bytes -> write(bytes, 0, bytes.byteSize()));
    private ByteBuf batch;
    private int database = NO_DATABASE;
    private long sent;
    private volatile long done;
    /** A slot of the owner. */
    private int slot;
    private int barriersSent;
    private volatile int barriersReplied;
    private volatile @Nullable StepRefusal refusal;

    /**
     * Takes over a connection that has begun a copy.
     *
     * @param wakeup is raised when steps are acknowledged, or the connection fails
     */
    StepConnection(ByteConnection connection, ByteBufAllocator allocator, Signal wakeup, NodeThreads threads) {
        this.connection = connection;
        this.allocator = allocator;
        this.wakeup = wakeup;
        batch = allocator.directBuffer(BATCH_BYTES);
        threads.startVirtual("followed-steps", this::listen);
    }

    /** Reads the acknowledgements. */
    private void listen() {
        int replied = 0;
        try {
            while (true) {
                String line = connection.line();
                if (line.startsWith(":")) {
                    done = Long.parseLong(line.substring(1));
                    wakeup.raise();
                } else if (line.startsWith("+")) {
                    replied++;
                    barriersReplied = replied;
                    wakeup.raise();
                } else if (line.startsWith("-")) {
                    refusal = StepRefusal.of(line.substring(1));
                    break;
                }
            }
        } catch (IOException | NumberFormatException failure) {
            refusal = new StepRefusal.Retryable(connection + ": " + failure.getMessage());
        }
        wakeup.raise();
        connection.close();
    }

    // ---- steps

    /** Makes the next {@link #clear} keep this many keys. Their hashes follow. */
    void keep(int keySlot, long count, NameHash function) throws IOException {
        write(KEEP);
        writer.argument(keySlot);
        writer.argument(count);
        writer.argument(function.secret().getMostSignificantBits());
        writer.argument(function.secret().getLeastSignificantBits());
    }

    /** Sends the remaining hashes of a buffer. */
    void names(LongBuffer hashes) throws IOException {
        byte[] bytes = new byte[hashes.remaining() * Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().put(hashes);
        write(NAMES);
        writer.argument(bytes);
    }

    /** Deletes the other keys of a slot, unless that was done for this copy before. */
    void clear(int keySlot, long copyNumber) throws IOException {
        slot = keySlot;
        write(RequestEncoder.encode("CLUSTER", "FOLLOWED", "CLEAR", Integer.toString(keySlot), Long.toString(copyNumber)));
        sent++;
    }

    /** Sets the dictionary of some slots of the owner. */
    void compress(CompressionEntry entry) throws IOException {
        slot = entry.slots().next(0);
        write(RequestEncoder.encode(entry.words()));
        sent++;
    }

    /** Begins a step. The caller appends one unit. */
    void begin(int keySlot, int inDatabase, long copyNumber, long previous, long position) throws IOException {
        begin(STEP, keySlot, inDatabase, copyNumber);
        writer.argument(previous);
        writer.argument(position);
    }

    /** Begins an early step of a snapshot. The owner applies only the values that free memory. */
    void beginToShrink(int keySlot, int inDatabase, long copyNumber, long position) throws IOException {
        begin(SHRINK, keySlot, inDatabase, copyNumber);
        writer.argument(position);
    }

    private void begin(byte[] request, int keySlot, int inDatabase, long copyNumber) throws IOException {
        slot = keySlot;
        if (inDatabase != database) {
            write(RequestEncoder.encode("SELECT", Integer.toString(inDatabase)));
            database = inDatabase;
        }
        write(request);
        writer.argument(keySlot);
        writer.argument(copyNumber);
        sent++;
    }

    void write(byte[] bytes) throws IOException {
        write(MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    void write(MemorySegment bytes, long from, long length) throws IOException {
        long at = from;
        while (at < from + length) {
            int part = (int) Math.min(batch.writableBytes(), from + length - at);
            batch.writeBytes(bytes.asSlice(at, part).asByteBuffer());
            at += part;
            if (batch.writableBytes() == 0) {
                flush();
            }
        }
    }

    /** Sends a barrier, to which the owner replies when it has applied all steps so far, without waiting for its replicas. */
    void sendBarrier() throws IOException {
        write(RequestEncoder.encode("CLUSTER", "FOLLOWED", "READ", Integer.toString(slot)));
        write(RequestEncoder.encode(TYPE, ReservedNames.link(slot)));
        barriersSent++;
    }

    /** Whether the owner has replied to all barriers. */
    boolean hasReachedBarriers() {
        return barriersReplied == barriersSent;
    }

    /** Called when the unit has selected another database. */
    void databaseChanged() {
        database = NO_DATABASE;
    }

    /** Sends what was written. */
    void flush() throws IOException {
        if (batch.isReadable()) {
            ByteBuf full = batch;
            batch = allocator.directBuffer(BATCH_BYTES);
            try {
                connection.send(full);
            } catch (IOException failure) {
                // a refusal closes the connection, and the next attempt depends on its reason
                check();
                throw failure;
            }
        }
    }

    // ---- acknowledgements

    /** The number of steps that were written. */
    long sent() {
        return sent;
    }

    /** The number of steps that the owner and its replicas have. */
    long done() {
        return done;
    }

    /** Throws an exception if the owner has refused a step, or the connection has failed. */
    void check() throws StepException {
        StepRefusal reason = refusal;
        if (reason != null) {
            throw new StepException(reason);
        }
    }

    @Override
    public void close() {
        connection.close();
        batch.release();
    }
}
