package io.granary.node.slotmigration;

import io.granary.modules.DataTypes;
import io.granary.modules.LoadPartsCommand;
import io.granary.node.changes.Propagation;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPart;
import io.granary.node.spool.Spools;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.CutString;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.CutNote;
import io.granary.slots.tree.Trees;
import io.granary.slots.types.PackedParts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the source of a slot migration still has to send, as requests in one queue: the records of the snapshot and the changes of
 * the slots.
 *
 * <p><b>One queue guarantees the right order.</b> The snapshot thread adds a record while it holds the slot's lock. A writer that
 * is about to change a record adds it first, and appends the change before it releases the lock. So each key's state at the moment
 * of the snapshot comes before all of its changes, and the changes keep their order. A target that applies the queue from the front
 * ends up with the data of the source. Nothing is stored twice. The snapshot of each slot is taken when the thread reaches the
 * slot. Earlier changes of the slot are not queued, because its records will contain them.
 *
 * <p><b>Large values</b> are read without the lock, so a writer may change a value before all of its parts are in the queue.
 * Therefore the changes of the slot that is being read are held back, and follow when all records of the slot are in the queue. A
 * target never applies a change to an incomplete value. A large value enters the queue only as fast as the target takes it.
 *
 * <p><b>Limits.</b> The snapshot thread waits while more than {@value #READY_BYTES} bytes can be sent. It does not wait because of
 * changes that are held back, which only it can release. Writers cannot wait. If their changes exceed a limit, the queue is emptied and
 * accepts nothing more, and the migration fails. The parts of large values do not count as changes: one element may exceed the limit.
 * If the node lacks memory, the oldest bytes of the queue and of the held changes go to disk ({@link SpooledRequests}).
 */
final class SlotExportQueue implements SnapshotVisitor, Propagation.SlotFollower, AutoCloseable {

    private static final int READY_BYTES = 1024 * 1024;

    /** A longer value is sent as a list if the target could only pass it on as a whole ({@link LoadPartsCommand}). */
    private static final int WHOLE_BYTES_MAX = 1024 * 1024;

    private static final int NO_SLOT = -1;

    private static final byte[] SELECT_FIRST = RequestEncoder.encode("SELECT", "0");

    /** The slots whose snapshot has begun, so that their changes are queued. A slot is added with its lock held. */
    private final boolean[] followed = new boolean[Slot.COUNT];

    private final LongSupplier bytesMax;
    private final MemoryBudget memory;
    private final LastUse lastUse;
    private final boolean sendsExpired;
    private final FeatureLevel level;
    private final LargeValues largeValues;

    // Guarded by this, as all below.
    private final RequestBlocks blocks;

    /** Records at the end of the blocks. Their request is open until {@link #seal}. */
    private final RecordRequests records;

    /** Changes of the slot whose records are being read. */
    private final RequestBlocks held;

    private final SpooledRequests spooled;
    private final SpooledRequests spooledHeld;
    private final ArrayDeque<Insertion> insertions = new ArrayDeque<>();

    /**
     * The place of held changes that had gone to their spool.
     *
     * @param after so many bytes of {@link #spooled} come before them
     * @param end they end after so many bytes of {@link #spooledHeld}
     */
    private record Insertion(long after, long end) {}

    private int shownSlot = NO_SLOT;
    private boolean closed;
    private int shown;
    private int slotsReached;

    /** How many of the waiting bytes belong to large values. They count as the first that are sent. */
    private long ofLargeValues;

    private volatile long waiting;
    private volatile boolean crowded;
    private volatile @Nullable String broken;

    /**
     * @param bytesMax how many bytes of changes may wait; 0 for no limit
     * @param lastUse the eviction figures to send
     * @param sendsExpired whether to send the keys that have expired at the clock of {@code lastUse}
     * @param level what the target and its replicas understand
     * @param trees for the snapshot thread
     */
    SlotExportQueue(
            ByteBufAllocator allocator, LongSupplier bytesMax, Spools spools, LastUse lastUse, boolean sendsExpired,
            FeatureLevel level, Trees trees) {
        this.bytesMax = bytesMax;
        this.memory = spools.budget();
        this.lastUse = lastUse;
        this.sendsExpired = sendsExpired;
        this.level = level;
        this.blocks = new RequestBlocks(allocator);
        this.records = new RecordRequests(blocks, lastUse.unit());
        this.held = new RequestBlocks(allocator);
        spooled = new SpooledRequests(this, blocks, this::seal, spools);
        spooledHeld = new SpooledRequests(this, held, () -> { }, spools);
        this.largeValues = new LargeValues(level.includes(FeatureLevel.V0_7_0), trees);
    }

    // ---- with a slot's lock held

    @Override
    public boolean ready() {
        return !crowded && broken == null;
    }

    @Override
    public synchronized void reached(int slot, long keys) {
        followed[slot] = true;
        slotsReached++;
        shownSlot = slot;
        if (keys > 0 && !closed && broken == null) {
            seal();
            records.announce(slot, keys);
            written();
        }
    }

    @Override
    public synchronized void passed(int slot) {
        shownSlot = NO_SLOT;
        if (!closed && broken == null) {
            seal();
            if (spooledHeld.takenBytes() > spooledHeld.sentBytes()) {
                blocks.retire();
                insertions.add(new Insertion(spooled.takenBytes() + blocks.bytes(), spooledHeld.takenBytes()));
            }
            blocks.takeOver(held);
            count();
        }
    }

    @Override
    public boolean follows(int slot) {
        return followed[slot];
    }

    @Override
    public FeatureLevel level() {
        return level;
    }

    @Override
    public int wholeStringBytesMax() {
        return CutString.PIECE_BYTES;
    }

    @Override
    public synchronized void visit(int database, SlotStore store, NotedKeys notes, long record) {
        long expiryMs = store.expiry(record);
        if (isOver(expiryMs)) {
            return;
        }
        if (!ValueCheck.isIntact(DataTypes.KINDS.of(store, record), store, record)) {
            breakOffAtDamage(store.memory(), store.keyOffset(record), store.keyLength(record));
            return;
        }
        int length = (int) store.valueLength(record);
        int use = lastUse.number(store.accessClock(record), database, store.memory(), store.keyOffset(record), store.keyLength(record));
        shown++;
        requireRoom();
        boolean string = store.type(record) == ValueType.STRING.code;
        byte part = string ? PackedRecords.BEGINNING : PackedRecords.part(store.kind(record));
        records.add(database, store.slot(), part, expiryMs, use, store.memory(), store.keyOffset(record), store.keyLength(record),
                store.memory(), store.valueOffset(record), length);
        notes(database, notes.isBlessed(record), notes.limitNumber(record), store.memory(), store.keyOffset(record),
                store.keyLength(record));
        count();
    }

    /** Adds requests that protect a key from eviction and limit its collection. Its record comes before. */
    private void notes(int database, boolean blessed, long limit, MemorySegment memory, long key, int keyLength) {
        if (!blessed && limit == 0) {
            return;
        }
        seal();
        try (Effects effects = new Effects()) {
            if (blessed) {
                effects.request(database, 4).arg("BLESS").arg("SET").argCopy(memory, key, keyLength).arg("NO-EVICT");
            }
            if (limit != 0) {
                CollectionLimit size = CollectionLimit.ofNumber(limit);
                effects.request(database, 4).arg("LIMIT").argCopy(memory, key, keyLength).arg(size.word()).arg(size.most());
            }
            write(effects, blocks);
        }
    }

    /** Whether the queue accepts nothing more, or the key has expired and stays behind. */
    private boolean isOver(long expiryMs) {
        return closed || broken != null || (!sendsExpired && expiryMs >= 0 && expiryMs < lastUse.nowMs());
    }

    @Override
    public synchronized void append(Effects effects) {
        if (closed || broken != null) {
            return;
        }
        if (effects.isSpilled()) {
            giveWay();
            return;
        }
        if (effects.slot() == shownSlot) {
            write(effects, held);
        } else {
            seal();
            write(effects, blocks);
        }
        written();
    }

    @Override
    public synchronized void giveWay() {
        if (!closed && broken == null) {
            breakOff("the changes of a script cannot wait for the target, because " + memory.report().shortage());
        }
    }

    /** Writes a unit. Before and after it, database 0 is selected, because the units of two slots may change places. */
    private static void write(Effects effects, RequestBlocks into) {
        if (effects.write(0, true, into::copy) != 0) {
            into.add(SELECT_FIRST);
        }
    }

    /** Counts the bytes that wait, without those of an open request for records. */
    private void count() {
        spooled.count();
        spooledHeld.count();
        long sendable = spooled.waitingBytes();
        long now = sendable + spooledHeld.waitingBytes();
        if (waiting != now) {
            waiting = now;
        }
        boolean much = sendable >= READY_BYTES;
        if (crowded != much) {
            crowded = much;
        }
    }

    private void written() {
        count();
        requireRoom();
    }

    /**
     * Gives the queue up if too many bytes wait. A record is added after this check, because a single record may be longer than the
     * limit.
     */
    private void requireRoom() {
        long most = bytesMax.getAsLong();
        long changes = waiting - ofLargeValues - READY_BYTES;
        if (most > 0 && changes > most) {
            breakOff("writers changed more than the client-output-buffer-limit of replicas allows to wait");
        } else if (memory.pressure().stops(MemoryConsumer.BACKLOG)
                && memory.request(MemoryPart.MOVES, Math.min(changes, memoryBytes())) == Grant.NEVER) {
            breakOff("no more changes can wait for the target, because " + memory.report().shortage());
        }
    }

    private synchronized void breakOffAtDamage(MemorySegment memory, long key, int keyLength) {
        breakOff("the value of the key " + DamagedKeys.shown(memory, key, keyLength) + " is damaged. Remove it with DEL or SET");
    }

    private void breakOff(String reason) {
        broken = reason;
        free();
    }

    /** Completes the request with the latest records. */
    private void seal() {
        records.end();
    }

    // ---- the thread that walks, without a lock

    @Override
    public LargeValueVisitor largeValues() {
        return largeValues;
    }

    /**
     * Sends a large value in parts: first an empty value of its type and encoding, then each leaf as data to append. A string has pieces.
     */
    private final class LargeValues implements LargeValueVisitor {

        /** Whether the target and its replicas have the feature level of LOADPARTS. */
        private final boolean loadsParts;
        private final Trees trees;
        private final PackedParts parts;
        private final NativeBytes empty = new NativeBytes();

        /** The value that is being sent; it is set whenever a leaf comes. */
        @SuppressWarnings("NullAway.Init")
        private CutNote value;

        private boolean asList;

        LargeValues(boolean loadsParts, Trees trees) {
            this.loadsParts = loadsParts;
            this.trees = trees;
            parts = new PackedParts(DataTypes.KINDS, trees);
            new ListpackBuilder(empty).end();
        }

        @Override
        public void begins(CutNote next) {
            value = next;
            synchronized (SlotExportQueue.this) {
                shown++;
            }
            ValueKind kind = DataTypes.KINDS.of(ValueType.ofKind(next.kind()));
            if (!ValueCheck.isIntact(kind, next, trees, false)) {
                breakOffAtDamage(next.memory(), next.keyOffset(), next.keyLength());
                return;
            }
            parts.begin(next);
            asList = loadsParts && kind instanceof ByteKind bytes && bytes.isRepeatedWhole() && next.head().elements() > WHOLE_BYTES_MAX;
            int use = lastUse.number(next.accessClock(), next.database(), next.memory(), next.keyOffset(), next.keyLength());
            send(kind(), value.expiryMs(), use, empty);
        }

        @Override
        public void leaf(long leaf, long elements) {
            if (broken != null) {
                return;
            }
            send(PackedRecords.CONTINUED, -1, -1, parts.leaf(leaf));
        }

        @Override
        public boolean rest() {
            NativeBytes part = broken == null ? parts.rest() : null;
            if (part != null) {
                send(PackedRecords.CONTINUED, -1, -1, part);
            }
            return part != null;
        }

        private void send(byte part, long expiryMs, int use, NativeBytes bytes) {
            synchronized (SlotExportQueue.this) {
                if (!isOver(value.expiryMs())) {
                    long before = blocks.bytes();
                    records.add(value.database(), value.slot(), part, expiryMs, use, value.memory(), value.keyOffset(), value.keyLength(),
                            bytes.segment(), 0, (int) bytes.length());
                    added(before);
                }
            }
        }

        private void added(long bytesBefore) {
            ofLargeValues += blocks.bytes() - bytesBefore;
            count();
        }

        @Override
        public void piece(CutString string, int position, long offset, int length) {
            synchronized (SlotExportQueue.this) {
                if (isOver(string.expiryMs())) {
                    return;
                }
                long before = blocks.bytes();
                boolean first = position == 0;
                shown += first ? 1 : 0;
                int use = lastUse.number(string.accessClock(), string.database(), string.memory(), string.keyOffset(), string.keyLength());
                records.add(string.database(), string.slot(), first ? PackedRecords.BEGINNING : PackedRecords.CONTINUED,
                        first ? string.expiryMs() : position, first ? use : string.length(),
                        string.memory(), string.keyOffset(), string.keyLength(), string.memory(), offset, length);
                if (position + length == string.length()) {
                    notes(string.database(), string.isBlessed(), 0, string.memory(), string.keyOffset(), string.keyLength());
                }
                added(before);
            }
        }

        /** Type and encoding. The parts of a set of which no member expires any more consist of members only. */
        private byte kind() {
            if (asList) {
                return PackedRecords.part(Encoding.QUICKLIST.kind(ValueType.LIST));
            }
            ValueType type = ValueType.ofKind(value.kind());
            Encoding encoding = Encoding.ofKind(value.kind());
            if (type == ValueType.SET && encoding.hasExpiries() && !encoding.expires()) {
                return PackedRecords.part(Encoding.HASHTABLE.kind(type));
            }
            return PackedRecords.part(value.kind());
        }

        @Override
        public void ends() {
            ValueType type = ValueType.ofKind(value.kind());
            synchronized (SlotExportQueue.this) {
                if (!isOver(value.expiryMs())) {
                    if (asList) {
                        loadParts(type);
                    }
                    notes(value.database(), value.isBlessed(), value.limit(), value.memory(), value.keyOffset(), value.keyLength());
                    count();
                }
            }
        }

        private void loadParts(ValueType type) {
            seal();
            try (Effects effects = new Effects()) {
                effects.request(value.database(), 3).arg(LoadPartsCommand.NAME)
                        .argCopy(value.memory(), value.keyOffset(), value.keyLength()).arg(type.text());
                write(effects, blocks);
            }
        }

        void close() {
            parts.close();
            empty.close();
        }
    }

    // ---- the thread that sends

    /** Appends a request of the source itself. */
    synchronized void append(byte[] request) {
        if (!closed && broken == null) {
            seal();
            blocks.copy(MemorySegment.ofArray(request), 0, request.length);
            count();
        }
    }

    /** The bytes that come next, which the caller releases. Null if there are none, or if they are still on disk. */
    @Nullable ByteBuf next() {
        SpooledRequests from = origin();
        ByteBuf next = broken == null ? from.spool().poll() : null;
        sent(from, next == null ? 0 : next.readableBytes());
        return next;
    }

    private synchronized SpooledRequests origin() {
        while (!insertions.isEmpty() && insertions.getFirst().end() == spooledHeld.sentBytes()) {
            insertions.removeFirst();
        }
        return !insertions.isEmpty() && insertions.getFirst().after() == spooled.sentBytes() ? spooledHeld : spooled;
    }

    private synchronized void sent(SpooledRequests from, int bytes) {
        from.sent(bytes);
        ofLargeValues = Math.max(0, ofLargeValues - bytes);
        count();
        String failure = from.spool().failure();
        if (failure != null && broken == null) {
            breakOff(failure);
        }
    }

    /** Whether bytes will come from a spool, although {@link #next} has returned null. */
    synchronized boolean awaitsDisk() {
        SpooledRequests from = origin();
        return broken == null && from.takenBytes() > from.sentBytes();
    }

    /** The number of records that were added since the last call. */
    synchronized int takeShown() {
        int taken = shown;
        shown = 0;
        return taken;
    }

    /** The number of slots that the snapshot has reached. */
    synchronized int slotsReached() {
        return slotsReached;
    }

    /** Bytes that wait to be sent. From any thread. */
    long waiting() {
        return waiting;
    }

    /** The part of {@link #waiting} that is not on disk. From any thread. */
    long memoryBytes() {
        return broken == null ? waiting - spooled.spool().diskBytes() - spooledHeld.spool().diskBytes() : 0;
    }

    /** Why the queue has failed, or null. From any thread. */
    @Nullable String broken() {
        return broken;
    }

    private void free() {
        records.close();
        blocks.free();
        held.free();
        waiting = 0;
    }

    /** Accepts nothing more. Called by the snapshot thread. */
    @Override
    public void close() {
        spooled.spool().close();
        spooledHeld.spool().close();
        closeBlocks();
    }

    private synchronized void closeBlocks() {
        closed = true;
        free();
        largeValues.close();
    }
}
