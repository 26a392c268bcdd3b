package io.granary.node.spool;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.DiskReason;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The spools of a node: decides when they use the disk, and runs the thread that does so. This thread exists only while a spool needs it.
 * There is only one, so a disk that hangs keeps one batch in memory, however many readers come and go.
 */
public final class Spools implements AutoCloseable {

    private static final long SMALL_BYTES_MIN = 64 << 10;
    private static final long SMALL_BYTES_MAX = 2 << 20;
    private static final int SMALL_IN_LIMIT = 256;
    /** A source may take this part of the room in the budget. The rest gives the disk time. */
    private static final int ROOM_DIVISOR = 4;
    /** How often spools with files check the free space. */
    private static final long CHECK_MS = 100;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long CLOSE_MS_MAX = 1000;

    private final SpoolFolder folder;
    private final MemoryBudget budget;
    private final Supplier<ByteBufAllocator> allocator;
    private final Faults faults;
    private final Clock clock;
    private final NodeLog log;
    private final Spills spills;
    private final AtomicLong writtenBytes = new AtomicLong();
    private volatile LongConsumer throttle = _ -> { };
    private volatile boolean refused;
    private volatile long refusedNanos;

    @GuardedBy("this")
    private final List<Spool> served = new ArrayList<>();
    /** Whether a spool has asked for the thread since its round began. */
    @GuardedBy("this")
    private boolean asked;
    @GuardedBy("this")
    private @Nullable Thread thread;

    /** @param allocator called when blocks are fetched */
    public Spools(SpoolFolder folder, MemoryBudget budget, Supplier<ByteBufAllocator> allocator, Faults faults, Clock clock, NodeLog log) {
        this.folder = folder;
        this.budget = budget;
        this.allocator = allocator;
        this.faults = faults;
        this.clock = clock;
        this.log = log;
        spills = new Spills(folder, budget, faults, clock, log);
    }

    /** A spool costs nothing until its source is too large. */
    public Spool open(Spool.Source source) {
        return new Spool(this, source);
    }

    /** Sets the listener that gets each growth of a source with which the disk does not keep up, in bytes. Locks of slots may be held. */
    public void onCrowded(LongConsumer listener) {
        throttle = listener;
    }

    public Spills spills() {
        return spills;
    }

    public MemoryBudget budget() {
        return budget;
    }

    /** The bytes that wait in files. */
    public synchronized long diskBytes() {
        return served.stream().mapToLong(Spool::diskBytes).sum();
    }

    /** All bytes that have gone to disk. */
    public long writtenBytes() {
        return writtenBytes.get() + spills.writtenBytes();
    }

    /** Whether the last attempt to write has failed. */
    public boolean isRefused() {
        return refused;
    }

    /** Fails if the folder is a tmpfs, and the node has no memory for so many further bytes in it. May wait for the disk. */
    public void requireMemoryForFile(long bytes) throws IOException {
        if (budget.ledger().includesTmpfs() && budget.request(MemoryConsumer.BACKGROUND, bytes) != Grant.NOW && folder.isMemory()
                && !budget.tryReclaim(MemoryConsumer.BACKGROUND, bytes)) {
            throw new IOException("its file takes memory, and " + budget.report().shortage());
        }
    }

    // ---- for the spools ----

    boolean lacksMemoryFor(long bytes) {
        return budget.isLimited() && bytes > smallBytes()
                && (bytes > (budget.knownRoomBytes() - budget.claims().waitingBytes()) / ROOM_DIVISOR || isMemoryLow());
    }

    void grown(long bytes, long addedBytes) {
        // One batch is being written, and the next one is complete. Fast writers can use up the low memory between two regular checks.
        if (bytes > 2 * batchBytes() && budget.recount().stops(MemoryConsumer.SPARE)) {
            throttle.accept(addedBytes);
        }
    }

    private boolean isMemoryLow() {
        return budget.pressure().stops(MemoryConsumer.SPARE);
    }

    /** So many bytes may always stay in memory, because a healthy reader is a little behind, too. As many are fetched ahead. */
    long smallBytes() {
        return budget.isLimited() ? Math.clamp(budget.limit().bytes() / SMALL_IN_LIMIT, SMALL_BYTES_MIN, SMALL_BYTES_MAX) : SMALL_BYTES_MAX;
    }

    /** The bytes between two syncs. */
    long batchBytes() {
        return 2 * smallBytes();
    }

    boolean hasDisk() {
        return !refused || clock.nanos() - refusedNanos >= RETRY_NANOS;
    }

    ByteBufAllocator allocator() {
        return allocator.get();
    }

    void stored(long bytes) {
        refused = false;
        writtenBytes.addAndGet(bytes);
        budget.recount();
    }

    void refused(IOException reason) {
        long now = clock.nanos();
        if (!refused || now - refusedNanos > WARNING_NANOS) {
            log.warning("The bytes that wait for a replica, a snapshot or a slot move stay in memory: " + DiskReason.of(reason));
        }
        refusedNanos = now;
        refused = true;
    }

    /** Lets the thread work for a spool, until this has no files. */
    synchronized void serve(Spool spool) {
        if (!served.contains(spool)) {
            served.add(spool);
        }
        asked = true;
        if (thread == null) {
            thread = faults.threads().start("spool", this::run);
        }
        notifyAll();
    }

    // ---- the thread ----

    private void run() {
        boolean busy = true;
        for (List<Spool> round = nextRound(busy); !round.isEmpty(); round = nextRound(busy)) {
            busy = false;
            for (Spool spool : round) {
                try {
                    busy |= spool.work(folder);
                } catch (RuntimeException | Error fault) {
                    spool.fail(fault);
                    faults.report("a spool", fault);
                }
            }
        }
    }

    /** Empty if the thread has to end. */
    @SuppressWarnings("WaitNotInLoop") // an early round does no harm
    private synchronized List<Spool> nextRound(boolean busy) {
        if (!busy && !asked) {
            served.removeIf(spool -> !spool.hasFiles());
            try {
                wait(CHECK_MS);
            } catch (InterruptedException _) {
                // the spools still need the thread
            }
        }
        asked = false;
        if (served.isEmpty()) {
            thread = null;
        }
        return List.copyOf(served);
    }

    /** Waits for the end of the thread, unless the disk hangs. The readers have closed their spools. */
    @Override
    public void close() {
        Thread last;
        synchronized (this) {
            last = thread;
            notifyAll();
        }
        if (last != null) {
            NodeThreads.join(last, CLOSE_MS_MAX);
        }
    }
}
