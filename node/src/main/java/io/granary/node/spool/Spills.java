package io.granary.node.spool;

import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Spill}s of a node. Unlike a {@link Spool}, a spill is written by the thread that produces its bytes, even under the lock of a
 * slot: the alternative is to end an atomic unit halfway. From any thread.
 */
public final class Spills implements Spill.Source {

    /** A unit is in a buffer that grows by copying, in the queue of its transaction, in the log, and perhaps in the data. */
    private static final int COPIES = 4;
    /** A restart has a unit in the append-only file, and in up to three spills. One of these replaces the spill of the script. */
    private static final int COPIES_AT_RESTART = 3;
    /** Well below what a replica or a restart can read as one unit. */
    private static final long CLIENT_BYTES_MAX = 1 << 30;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final SpoolFolder folder;
    private final MemoryBudget budget;
    private final Faults faults;
    private final Clock clock;
    private final NodeLog log;
    private final List<MappedSpill> open = new CopyOnWriteArrayList<>();
    private final AtomicLong writtenBytes = new AtomicLong();
    private volatile long refusedNanos;

    Spills(SpoolFolder folder, MemoryBudget budget, Faults faults, Clock clock, NodeLog log) {
        this.folder = folder;
        this.budget = budget;
        this.faults = faults;
        this.clock = clock;
        this.log = log;
        refusedNanos = clock.nanos() - WARNING_NANOS;
    }

    /** For a save, a load or a replica. These have no alternative, so they may take all disk space but a margin. */
    @Override
    public @Nullable MappedSpill openIfShort(long bytes) {
        return isShort(bytes) ? open(false, bytes) : null;
    }

    /** Whether the memory lacks room for the copies of a buffer. */
    public boolean isShort(long bytes) {
        return bytes > AllocationGate.LARGE_BYTES && budget.request(MemoryConsumer.DATA, COPIES * bytes) != Grant.NOW;
    }

    /** An empty spill for a client's unit; null if that would take the disk space for the data files, or for its own replay. */
    public @Nullable MappedSpill openForClient(long bytes) {
        return open(true, bytes);
    }

    private @Nullable MappedSpill open(boolean ofClient, long bytes) {
        if (clock.nanos() - refusedNanos < RETRY_NANOS) {
            return null;
        }
        try {
            requireSpace(ofClient, 0, bytes);
            MappedSpill spill = new MappedSpill(this, ofClient, folder.disk(), folder.newPath());
            budget.ledger().countMappings(1);
            open.add(spill);
            return spill;
        } catch (IOException reason) {
            refused(reason);
            return null;
        }
    }

    /** The spill whose content these bytes are, if any. */
    public @Nullable MappedSpill containing(MemorySegment bytes) {
        return open.stream().filter(spill -> spill.contains(bytes)).findAny().orElse(null);
    }

    /**
     * Appends a chunk of a reply to a spill, and returns the copy; null if the disk refuses it.
     *
     * @param ofClient gets each change of the number of spilled bytes
     */
    public @Nullable ByteBuf copyReply(ByteBuf chunk, MappedSpill spill, LongConsumer ofClient) {
        long from = spill.content().byteSize();
        int length = chunk.readableBytes();
        spill.append(MemorySegment.ofBuffer(chunk.nioBuffer()), 0, length);
        if (!spill.commit()) {
            return null;
        }
        ofClient.accept(length);
        return spill.slice(spill.content().asSlice(from), () -> ofClient.accept(-length));
    }

    void requireSpace(boolean ofClient, long presentBytes, long furtherBytes) throws IOException {
        long bytes = presentBytes + furtherBytes;
        if (ofClient) {
            if (bytes > CLIENT_BYTES_MAX) {
                throw new IOException("it is longer than " + CLIENT_BYTES_MAX + " bytes");
            }
            folder.requireRoomToGrow();
        }
        folder.requireRoomToStay(furtherBytes + (ofClient ? COPIES_AT_RESTART * bytes : 0));
    }

    void wrote(long bytes) {
        writtenBytes.addAndGet(bytes);
    }

    long writtenBytes() {
        return writtenBytes.get();
    }

    void refused(IOException reason) {
        if (clock.nanos() - refusedNanos >= WARNING_NANOS) {
            log.warning("A large script, transaction, reply or value cannot be spilled to disk: " + DiskReason.of(reason));
        }
        refusedNanos = clock.nanos();
    }

    /** The last user may hold the lock of the log, and the removal of a large file takes long. */
    void discard(MappedSpill spill) {
        open.remove(spill);
        faults.threads().start("spill-removal", () -> {
            spill.free();
            budget.ledger().countMappings(-1);
        });
    }
}
