package io.granary.node.replication;

import io.granary.node.fault.NodeThreads;
import io.granary.node.network.BytePipe;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Uncaught;
import io.granary.persistence.rdb.RdbReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received from the primary. The event loop of the link passes on the bytes as they arrive, and a separate
 * thread loads them ({@link SnapshotIntake}).
 *
 * <p>The first line either contains the length of the snapshot ({@code $<length>}) or names a mark that follows its last byte
 * ({@code $EOF:<40 characters>}). This is checked: the RDB has its own end and a checksum, and its end must be at the same
 * position.
 */
final class SnapshotTransfer {

    private static final int MARK_LENGTH = 40;
    private static final String MARK_LINE = "$EOF:";

    /** Gets the result of the load. Called by the loading thread. */
    interface Outcome extends SnapshotIntake.Receiver {

        /** The new data have replaced the old data, and clients no longer get LOADING. */
        void succeeded();

        /** The snapshot cannot be used. */
        void failed(String reason);

        /** The loading thread has ended and its memory is free. This is the last call. */
        void over();
    }

    private final ByteBufAllocator allocator;
    private final BytePipe pipe;
    /** The mark after a snapshot of unknown length; null if the length is known. */
    private final byte @Nullable [] mark;
    private final long length;
    /** The last bytes that arrived. They may be the mark, so they are not passed on yet. */
    private byte[] held = {};
    private volatile long received;
    private boolean whole;

    private SnapshotTransfer(ByteBufAllocator allocator, byte @Nullable [] mark, long length, Runnable onRoom) {
        this.allocator = allocator;
        this.mark = mark;
        this.length = length;
        pipe = new BytePipe(onRoom);
    }

    /** Creates a transfer from its first line. Returns null if the line does not announce a snapshot. */
    static @Nullable SnapshotTransfer of(String line, ByteBufAllocator allocator, Runnable onRoom) {
        if (line.startsWith(MARK_LINE) && line.length() == MARK_LINE.length() + MARK_LENGTH) {
            byte[] mark = line.substring(MARK_LINE.length()).getBytes(StandardCharsets.ISO_8859_1);
            return new SnapshotTransfer(allocator, mark, RdbReader.UNKNOWN_LENGTH, onRoom);
        }
        return line.matches("\\$[0-9]{1,18}")
                ? new SnapshotTransfer(allocator, null, Long.parseLong(line.substring(1)), onRoom) : null;
    }

    /** Starts the thread that loads. */
    void start(SnapshotIntake intake, Outcome outcome, NodeThreads threads) {
        threads.with(ThreadPriority.BATCH).start("load-from-primary", () -> load(intake, outcome));
    }

    private void load(SnapshotIntake intake, Outcome outcome) {
        try (pipe) {
            if (intake.take(pipe, length, outcome)) {
                outcome.succeeded();
            } else {
                outcome.failed("the link is no longer the current one");
            }
        } catch (IOException e) {
            outcome.failed(String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            Uncaught.reportIfBug(e);
            outcome.failed(e.toString());
        } finally {
            outcome.over();
        }
    }

    // ---- the event loop's side ----

    /** Takes the bytes that belong to the snapshot from {@code bytes}. Returns whether there is room for more. */
    boolean receive(ByteBuf bytes) {
        return mark == null ? receiveCounted(bytes) : receiveMarked(bytes);
    }

    private boolean receiveCounted(ByteBuf bytes) {
        int taken = (int) Math.min(bytes.readableBytes(), length - received);
        boolean room = pipe.write(allocator.directBuffer(Math.max(1, taken)).writeBytes(bytes, taken));
        received += taken;
        if (received == length) {
            complete();
        }
        return room;
    }

    private boolean receiveMarked(ByteBuf bytes) {
        received += bytes.readableBytes();
        ByteBuf chunk = allocator.directBuffer(held.length + bytes.readableBytes()).writeBytes(held).writeBytes(bytes);
        held = new byte[Math.min(MARK_LENGTH, chunk.readableBytes())];
        chunk.getBytes(chunk.writerIndex() - held.length, held);
        boolean room = pipe.write(chunk.writerIndex(chunk.writerIndex() - held.length));
        if (Arrays.equals(held, mark)) {
            complete();
        }
        return room;
    }

    private void complete() {
        whole = true;
        pipe.end();
    }

    /** Whether the snapshot has arrived completely. */
    boolean whole() {
        return whole;
    }

    /** Gives the snapshot up and frees the loaded data. From any thread. */
    void abort(String reason) {
        pipe.fail(reason);
    }

    /** Bytes that have come. From any thread. */
    long received() {
        return received;
    }

    /** Bytes that will come; 0 if that is unknown. From any thread. */
    long expected() {
        return mark == null ? length : 0;
    }
}
