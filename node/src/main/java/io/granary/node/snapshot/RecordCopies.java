package io.granary.node.snapshot;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPart;
import io.granary.node.spool.Spool;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Copies of records that a snapshot has read but not encoded yet. They are copied under the locks of their slots, and encoded without
 * a lock.
 *
 * <p>The snapshot thread copies into its own block. This block is small enough to stay in the processor's cache until the same thread
 * encodes it. Writers copy a record before they change it, into blocks that they share. The snapshot thread
 * encodes their copies before it reads more records. So the copies take as much memory as writers change during one step of the
 * snapshot and the transfer to its sink. They never take more than all data at the moment of the snapshot, because each record is
 * copied once. The blocks do not count as {@code used_memory}. If the node lacks memory, they go to disk ({@link Spool}), and near the
 * reserve a writer waits for that under its lock: one deletion can copy a million records. Old parts of large values cannot go to disk, so
 * writers slow down for them. If neither helps, the snapshot fails.
 *
 * <pre>
 * a copy: expiry (8) value length (4) key length (4) access clock (3) type and encoding (1) database (4) limit (8) key value,
 *         up to a multiple of 8
 * </pre>
 */
final class RecordCopies implements SnapshotVisitor, Spool.Source, AutoCloseable {

    static final String NO_MEMORY = "no memory is left for what writers change while the snapshot is made";

    /** No event reports that old parts of large values pile up, so they are checked at this interval. */
    private static final long WATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** Writers wait so long for a disk that takes no copy. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long POLL_NANOS = 100_000;
    private static final int WRITTEN_BYTES = 64 * 1024;
    /** A longer string is read where it is stored. */
    private static final int STRING_BYTES_MAX = 1 << 20;
    private static final int HEAD_BYTES = 32;
    private static final int CLOCK_BITS = 24;

    private final SnapshotServices services;
    private final Spool spool;
    private final Runnable onFailure;
    private final Heap heap;
    private final MemorySegment memory;
    private final Thread walker;
    private final LargeValueVisitor largeValues;
    private final Block walked;

    /** How many bytes the snapshot thread copies before it encodes them. */
    private long room = Pace.Purpose.SNAPSHOT.turnBytesMax;

    /** Full blocks of writers. A record that is larger than a block has its own block. Guarded by this. */
    private final ArrayDeque<Block> full = new ArrayDeque<>();

    /** The block that writers copy into, or null. Guarded by this. */
    private Block written;

    private volatile long bytes;
    private long bytesMost;
    /** When copies have last left the memory, or were few. */
    private volatile long drainedNanos;
    private volatile boolean writersWait;
    private volatile boolean closed;
    private final AtomicReference<String> failure = new AtomicReference<>();

    /** Whether a large value is being written. All copies have to wait for its end. */
    private boolean held;

    /** Receives the copies before their memory is freed. */
    interface Taker<E extends Exception> {
        void take(
                int database, boolean blessed, long limit, int accessClock, int kind, long expiryMs, MemorySegment memory,
                long key, int keyLength, int valueLength)
                throws E;
    }

    private static final class Block {
        final long start;
        final long bytes;
        long used;

        Block(long start, long bytes) {
            this.start = start;
            this.bytes = bytes;
        }
    }

    /**
     * Belongs to the thread that calls this constructor: the snapshot thread, which also takes the copies.
     *
     * @param largeValues reads large values directly, without a copy
     * @param onFailure called once, on any thread, while locks may be held
     */
    RecordCopies(SnapshotServices services, LargeValueVisitor largeValues, Runnable onFailure) {
        Keyspace keyspace = services.keyspace();
        this.services = services;
        this.onFailure = onFailure;
        this.largeValues = largeValues;
        heap = new Heap(keyspace.memory());
        memory = keyspace.memory().segment();
        walker = Thread.currentThread();
        walked = block(Pace.Purpose.SNAPSHOT.turnBytesMax);
        spool = services.spools().open(this);
        drainedNanos = services.clock().nanos();
        watch();
    }

    private void watch() {
        if (!closed && services.spools().budget().isLimited()) {
            spool.check();
            giveWayIfNeeded();
            services.timer().after(WATCH_NANOS, this::watch);
        }
    }

    private void giveWayIfNeeded() {
        if (services.spools().budget().request(MemoryPart.SNAPSHOT, (drains() ? 0 : bytes) + fixedBytes()) == Grant.NEVER) {
            giveWay();
        }
    }

    /** Whether the copies are few, or on their way to disk. */
    private boolean drains() {
        return !isLong() || (spool.hasDisk() && services.clock().nanos() - drainedNanos < STALL_NANOS);
    }

    private boolean isLong() {
        return bytes > services.spools().budget().limit().keptBytes() / 4 * 3;
    }

    private void awaitSpool() {
        MemoryBudget budget = services.spools().budget();
        if (!isLong()) {
            drainedNanos = services.clock().nanos();
            return;
        }
        while (isLong() && failure.get() == null && drains() && budget.roomBytes(MemoryConsumer.WRITE) < 0) {
            spool.check();
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    @Override
    public void giveWay() {
        fail(NO_MEMORY + ", because " + services.spools().budget().report().shortage());
    }

    private void fail(String reason) {
        if (failure.compareAndSet(null, reason)) {
            onFailure.run();
        }
    }

    private Block block(long size) {
        return new Block(heap.allocate(size), size);
    }

    // ---- under the lock of the record's slot ----

    @Override
    public boolean ready() {
        return failure.get() == null && (held || walked.used < room && !writersWait);
    }

    @Override
    public LargeValueVisitor largeValues() {
        return largeValues;
    }

    @Override
    public int wholeStringBytesMax() {
        return STRING_BYTES_MAX;
    }

    @Override
    public void visit(int database, SlotStore store, NotedKeys notes, long record) {
        if (failure.get() != null) {
            return;
        }
        long before = bytes;
        int keyLength = store.keyLength(record);
        long length = keyLength + store.valueLength(record);
        long size = HEAD_BYTES + length + 7 & -8;
        try {
            if (Thread.currentThread() == walker && size <= walked.bytes - walked.used) {
                copy(database, store, notes, record, walked);
                walked.used += size;
            } else if (size > WRITTEN_BYTES / 2) {
                visitLarge(database, store, notes, record, size);
            } else {
                visitAmongOthers(database, store, notes, record, size);
            }
        } catch (MemoryExhaustedException _) {
            fail(NO_MEMORY);
        }
        if (bytes > before && Thread.currentThread() != walker) {
            spool.check();
            awaitSpool();
            // the budget may take long to answer, and a slot is locked
            if (services.spools().budget().pressure().stops(MemoryConsumer.DATA)) {
                giveWayIfNeeded();
            }
        }
    }

    /** Copies a large record without delaying writers that copy other records. */
    private void visitLarge(int database, SlotStore store, NotedKeys notes, long record, long size) {
        Block own = block(size);
        copy(database, store, notes, record, own);
        own.used = size;
        add(own);
    }

    private synchronized void add(Block block) {
        full.add(block);
        count(block.bytes);
        writersWait = true;
    }

    private synchronized void visitAmongOthers(int database, SlotStore store, NotedKeys notes, long record, long size) {
        if (written != null && written.bytes - written.used < size) {
            full.add(written);
            written = null;
        }
        if (written == null) {
            written = block(WRITTEN_BYTES);
            count(WRITTEN_BYTES);
        }
        copy(database, store, notes, record, written);
        written.used += size;
        writersWait = true;
    }

    private void copy(int database, SlotStore store, NotedKeys notes, long record, Block to) {
        long at = to.start + to.used;
        int keyLength = store.keyLength(record);
        int valueLength = (int) store.valueLength(record);
        memory.set(LONG, at, store.expiry(record));
        memory.set(INT, at + 8, valueLength);
        memory.set(INT, at + 12, keyLength);
        memory.set(INT, at + 16, store.accessClock(record) | store.kind(record) << CLOCK_BITS);
        memory.set(INT, at + 20, notes.isBlessed(record) ? ~database : database);
        memory.set(LONG, at + 24, notes.limitNumber(record));
        MemorySegment.copy(memory, store.keyOffset(record), memory, at + HEAD_BYTES, keyLength);
        if (store.isReadable(record)) {
            MemorySegment.copy(memory, store.valueOffset(record), memory, at + HEAD_BYTES + keyLength, valueLength);
        } else {
            // Any bytes are a valid string, but zeros are no valid list. So the encoder leaves the key out, and reports it.
            memory.set(INT, at + 16, Encoding.LISTPACK.kind(ValueType.LIST) << CLOCK_BITS);
            memory.asSlice(at + HEAD_BYTES + keyLength, valueLength).fill((byte) 0);
        }
    }

    private synchronized void count(long added) {
        bytes += added;
        bytesMost = Math.max(bytesMost, bytes);
    }

    // ---- for the spool ----

    @Override
    public ByteBuf next() {
        Block block = nextInMemory();
        if (block == null) {
            return null;
        }
        try {
            return services.allocator().directBuffer(Math.toIntExact(block.used))
                    .writeBytes(memory.asSlice(block.start, block.used).asByteBuffer());
        } catch (RuntimeException | Error fault) {
            // before the snapshot thread can find that no copy is left
            fail(NO_MEMORY);
            throw fault;
        } finally {
            free(block);
        }
    }

    @Override
    public long movableBytes() {
        return bytes;
    }

    @Override
    public long fixedBytes() {
        return services.keyspace().snapshotBytes();
    }

    /** The data are the limit, because each record is copied once. */
    @Override
    public long diskBytesMax() {
        return Long.MAX_VALUE;
    }

    @Override
    public void wakeReader() {
        if (spool.failure() != null) {
            fail(spool.failure());
        }
    }

    // ---- on the thread that walks, without a lock ----

    /** Sets how many bytes the snapshot thread copies before it encodes them. It copies at least one record. */
    void room(int walkedBytes) {
        room = walkedBytes;
    }

    /** Makes the copies wait, or ends that. While a large value is being written, nothing else can be written. */
    void hold(boolean wait) {
        held = wait;
    }

    /** Passes all copies on, unless they have to wait. */
    <E extends Exception> void take(Taker<E> taker) throws E, InterruptedException {
        if (held) {
            return;
        }
        hand(walked, taker);
        walked.used = 0;
        for (Block next = nextToEncode(); next != null; next = nextToEncode()) {
            try {
                hand(next, taker);
            } finally {
                free(next);
            }
        }
    }

    /** Why copies are missing, so that the snapshot is incomplete; null if none is. */
    String failure() {
        return spool.failure() == null ? failure.get() : spool.failure();
    }

    /** The copies have no order, so those in memory come first. */
    private Block nextToEncode() throws InterruptedException {
        Block block = nextInMemory();
        ByteBuf spooled = block == null ? spool.take() : null;
        if (spooled == null) {
            return block;
        }
        try {
            block = block(spooled.readableBytes());
            block.used = block.bytes;
            spooled.readBytes(memory.asSlice(block.start, block.used).asByteBuffer());
            count(block.bytes);
        } catch (MemoryExhaustedException _) {
            fail(NO_MEMORY);
        } finally {
            spooled.release();
        }
        return block;
    }

    private synchronized Block nextInMemory() {
        Block next = full.poll();
        if (next == null) {
            next = written;
            written = null;
            writersWait = false;
        }
        return next;
    }

    private <E extends Exception> void hand(Block block, Taker<E> taker) throws E {
        long end = block.start + block.used;
        for (long at = block.start; at < end; ) {
            int valueLength = memory.get(INT, at + 8);
            int keyLength = memory.get(INT, at + 12);
            int clockAndKind = memory.get(INT, at + 16);
            int database = memory.get(INT, at + 20);
            boolean blessed = database < 0;
            taker.take(blessed ? ~database : database, blessed, memory.get(LONG, at + 24), clockAndKind & (1 << CLOCK_BITS) - 1,
                    clockAndKind >>> CLOCK_BITS, memory.get(LONG, at), memory, at + HEAD_BYTES, keyLength, valueLength);
            at += HEAD_BYTES + (long) keyLength + valueLength + 7 & -8;
        }
    }

    private synchronized void free(Block block) {
        heap.free(block.start);
        bytes -= block.bytes;
        drainedNanos = services.clock().nanos();
    }

    /** The most memory that the copies have taken at a time, in bytes. */
    synchronized long bytesMost() {
        return bytesMost + walked.bytes;
    }

    /** The memory that the copies take now, in bytes. */
    synchronized long bytes() {
        return bytes + walked.bytes;
    }

    /** Frees the remaining copies. Call this after the snapshot thread has read all records, so that no new copies are made. */
    @Override
    public void close() {
        closed = true;
        spool.close();
        freeAll();
    }

    private synchronized void freeAll() {
        bytes = 0;
        heap.free(walked.start);
        full.forEach(block -> heap.free(block.start));
        full.clear();
        if (written != null) {
            heap.free(written.start);
            written = null;
        }
    }
}
