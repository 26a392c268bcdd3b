package io.granary.node.replication;

import io.granary.node.fault.NodeThreads;
import io.granary.node.network.BytePipe;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Uncaught;
import io.granary.persistence.rdb.RdbReader;
import io.granary.resp.SnapshotFraming;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received from the primary. The event loop of the link passes on the bytes as they arrive, and a separate
 * thread loads them ({@link SnapshotIntake}).
 *
 * <p>The end that its {@link SnapshotFraming} finds is checked: the RDB has its own end and a checksum, and its end must be at the same
 * position.
 */
final class SnapshotTransfer {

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
    private final SnapshotFraming framing;
    private final long length;
    private volatile long received;
    private boolean whole;

    private SnapshotTransfer(ByteBufAllocator allocator, SnapshotFraming framing, Runnable onRoom) {
        this.allocator = allocator;
        this.framing = framing;
        length = framing.length() == SnapshotFraming.UNKNOWN_LENGTH ? RdbReader.UNKNOWN_LENGTH : framing.length();
        pipe = new BytePipe(onRoom);
    }

    /** Creates a transfer from its first line. Returns null if the line does not announce a snapshot. */
    static @Nullable SnapshotTransfer of(String line, ByteBufAllocator allocator, Runnable onRoom) {
        SnapshotFraming framing = SnapshotFraming.of(line);
        return framing == null ? null : new SnapshotTransfer(allocator, framing, onRoom);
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
        int taken = framing.readable(bytes.readableBytes());
        ByteBuf chunk = allocator.directBuffer(Math.max(1, taken));
        framing.accept(bytes.readSlice(taken).nioBuffer(), chunk::writeBytes);
        received += taken;
        boolean accepts = pipe.write(chunk);
        if (framing.isComplete()) {
            whole = true;
            pipe.end();
        }
        return accepts;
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
        return Math.max(0, framing.length());
    }
}
