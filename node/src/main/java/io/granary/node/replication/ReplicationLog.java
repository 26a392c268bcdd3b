package io.granary.node.replication;

import io.granary.node.changes.UnitBatch;
import io.granary.node.changes.UnitLog;
import io.granary.node.spool.Spills;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.KeyHashes;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.memory.SpinLock;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node's one history: every change as the request that repeats it, byte after byte, in the order in which it happened.
 * The bytes lie in {@link LogBlocks}.
 *
 * <h2>Writers</h2>
 * A unit (a command, an EXEC) is appended with the locks of its slots held, so that the log has the order of the changes of
 * each slot. Writers of different slots meet at a spin lock, which is held for a claim and a copy; {@link #offset()} is
 * published behind the bytes, and readers never look beyond it.
 *
 * <h2>Three states</h2>
 * A log without history keeps nothing: this node has no replica. One that is written to has history, and {@link #active()}
 * is true. A replica's log has history, which {@link #appendRaw} gets as it came from the primary, byte for byte, so that
 * offsets are the same along a chain of replicas. The state changes only while the locks of all slots are held.
 */
public final class ReplicationLog implements UnitLog, AutoCloseable {

    private static final VarHandle OFFSET;

    static {
        try {
            OFFSET = MethodHandles.lookup().findVarHandle(ReplicationLog.class, "offset", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final LogFeatures features = new LogFeatures();
    private final LogDatabases databases = new LogDatabases();
    private final SpinLock lock = new SpinLock();
    private final Effects.Sink copying;
    private final boolean clustered;
    private volatile Runnable waker = () -> { };
    private Runnable onActivity = () -> { };
    private Runnable onDropped = () -> { };
    private boolean active;
    private volatile boolean recorded;
    private volatile boolean confirmed;
    /** Not null while replies may wait for the log: for the append-only file, or for replicas. Changed under the lock. */
    private volatile @Nullable ChangeEnds ends;
    /** Written under the monitor, for {@link #position}. */
    private volatile ReplicationIds ids;
    /** Written by {@link #publish} after the bytes. Reads are volatile. */
    private volatile long offset;
    private volatile long committedOffset;

    /** How many histories were given up. A reader of an older history reads nothing more. */
    private volatile int generation;

    // Below: guarded by the lock.
    private final LogBlocks blocks;
    private int database = Effects.NO_DATABASE;
    /** The database that the stream had selected when {@link #database} was reset last. */
    private int formerDatabase = Effects.NO_DATABASE;

    /**
     * @param allocator allocates the blocks; called when the first one is needed
     * @param backlogBytes the least number of latest bytes that are kept
     * @param clustered whether the changes come from a keyspace in cluster mode
     */
    public ReplicationLog(
            Supplier<ByteBufAllocator> allocator, LongSupplier backlogBytes, ReplicationIds ids, boolean clustered) {
        this.clustered = clustered;
        blocks = new LogBlocks(allocator, backlogBytes);
        copying = blocks::append;
        this.ids = ids;
    }

    /** Lets the log refer to spilled units instead of copying them. Call this before anything is appended. */
    public void share(Spills spills) {
        blocks.share(spills);
    }

    // ---- what any thread may ask ----

    @Override
    public boolean active() {
        return active;
    }

    public ReplicationIds ids() {
        return ids;
    }

    /** The name and the end of a history at one moment. */
    public record Position(ReplicationIds ids, long offset) {}

    /** A full sync replaces both the IDs and the offset. A caller without the lock of a slot must not read them one by one. */
    public synchronized Position position() {
        return new Position(ids, offset);
    }

    /** Which feature level the log needs, and which its readers have. */
    public LogFeatures features() {
        return features;
    }

    /** How many databases the log needs, and how many its readers have. */
    public LogDatabases databases() {
        return databases;
    }

    /** The offset of the last byte. */
    public long offset() {
        return offset;
    }

    /** Whether there is a history, so that bytes are kept. */
    public boolean hasHistory() {
        lock.lock();
        boolean kept = !blocks.isEmpty();
        lock.unlock();
        return kept;
    }

    /** The offset of the first byte that is kept; 0 without history. */
    public long firstOffset() {
        lock.lock();
        long at = blocks.isEmpty() ? 0 : blocks.start() + 1;
        lock.unlock();
        return at;
    }

    /** The database that is selected at the end of the stream; {@link Effects#NO_DATABASE} if the next change selects one. */
    public int database() {
        lock.lock();
        int at = database;
        lock.unlock();
        return at;
    }

    /** As {@link #database}, but the number that this database has in files. */
    public int databaseInFile() {
        return DatabaseNumbers.inFile(database(), clustered);
    }

    /**
     * As {@link #databaseInFile}, but also if this primary's next change would select a database again. A node's own files need this: the
     * node may become a replica before it writes, and its primary's stream then continues without a selection.
     */
    public int lastDatabaseInFile() {
        lock.lock();
        int at = database == Effects.NO_DATABASE ? formerDatabase : database;
        lock.unlock();
        return DatabaseNumbers.inFile(at, clustered);
    }

    /** Sets the selected database by its number in files. The stream continues there. */
    void select(int databaseInFile) {
        appendRaw(MemorySegment.NULL, 0, 0, DatabaseNumbers.fromFile(databaseInFile, clustered));
    }

    /** The offset up to which this node knows that a write quorum has committed the history; 0 if it knows none. */
    public long committedOffset() {
        return Math.min(committedOffset, offset);
    }

    /** Records the offset of a {@link CommitNotice}, from the one thread that sends, receives or loads them. */
    public void committedUpTo(long end) {
        committedOffset = end == CommitNotice.REVOKED ? 0 : Math.max(committedOffset, end);
    }

    /** Bytes of memory that the history takes. */
    public long memoryBytes() {
        return blocks.memoryBytes();
    }

    // ---- changes of state: the locks of all slots are held ----

    /** Starts to record changes. Begins a history with a new ID if there is none. The next change selects its database again. */
    public void activate(String newId) {
        if (!hasHistory()) {
            name(ReplicationIds.of(newId));
            begin(offset);
        }
        write(true);
    }

    /**
     * Gives up the history together with its data: a replica that comes back needs a full sync, and therefore the replication ID
     * changes too.
     */
    public void giveUp(String newId) {
        free(newId);
        onDropped.run();
    }

    /** As {@link #giveUp}, but the data stay. So clients still get the replies to their writes. */
    public void free(String newId) {
        write(false);
        drop();
        name(ReplicationIds.of(newId));
    }

    /** Begins a copy of another node's history after {@code offset}. This node has the data of that moment. */
    public void follow(ReplicationIds history, long from) {
        write(false);
        drop();
        onDropped.run();
        synchronized (this) {
            name(history);
            begin(from);
        }
    }

    /** Continues the same history as a replica: from now on only {@link #appendRaw} writes. */
    public void follow() {
        write(false);
        if (!hasHistory()) {
            begin(offset);
        }
    }

    /** As {@link #follow()}, but under another ID. Nothing may have been appended since the history had that ID. */
    public void follow(ReplicationIds history) {
        follow();
        name(history);
    }

    /** Gives the history a new ID. The old ID stays valid up to this point. */
    public void rename(String newId) {
        name(ids.renamed(newId, offset));
    }

    /** As {@link ReplicationIds#inheriting}. */
    void inherit(String ancestors) {
        name(ids.inheriting(ancestors));
    }

    /** Takes the last {@link #rename} back. Nothing may have been appended since. */
    void unrename() {
        name(ids.beforeRenaming());
    }

    /** Gives the history a new ID and drops the old one, so that no replica can continue from it. */
    public void renameAlone(String newId) {
        // a replica without cluster mode has to recognize the history of its primary at the next full sync: see LastCopy
        boolean remembers = !clustered && !active && hasHistory();
        name(ReplicationIds.of(newId).inheriting(remembers ? ids.renamed(newId, offset).ancestors() : ""));
    }

    /** Continues the history as a primary, under a new ID. Replicas of the old one may continue here. */
    public void lead(String newId) {
        rename(newId);
        if (!hasHistory()) {
            begin(offset);
        }
        write(true);
    }

    /** Sets the listener that is called, with the locks of all slots held, when {@link #active} may have changed. */
    public void onActivity(Runnable told) {
        onActivity = told;
    }

    /** Sets the listener that is called, with the locks of all slots held, when a history was given up together with its data. */
    public void onDropped(Runnable told) {
        onDropped = told;
    }

    private synchronized void name(ReplicationIds next) {
        ids = next;
    }

    private void write(boolean on) {
        lock.lock();
        active = on;
        formerDatabase = database == Effects.NO_DATABASE ? formerDatabase : database;
        database = Effects.NO_DATABASE;
        // a new primary may have received changes that are not in its append-only file yet, or that its replicas lack
        noteChange(Effects.NO_SLOT);
        lock.unlock();
        onActivity.run();
    }

    private void begin(long from) {
        lock.lock();
        try {
            blocks.begin(from);
            publish();
        } finally {
            lock.unlock();
        }
    }

    private void drop() {
        lock.lock();
        try {
            // before a new offset is published, so that no reader looks for it in a block of the old history
            generation++;
            committedOffset = 0;
            blocks.drop();
            formerDatabase = Effects.NO_DATABASE;
            if (ends != null) {
                // the offsets of the old history say nothing about the new one
                ends = new ChangeEnds();
            }
        } finally {
            lock.unlock();
        }
    }

    // ---- writing ----

    @Override
    public void require(FeatureLevel level, boolean streamed) {
        features.use(level, streamed, offset);
    }

    @Override
    public boolean hasReader(FeatureLevel level) {
        return recorded || features.highest().includes(level);
    }

    @Override
    public void requireDatabase(int number, boolean streamed) {
        databases.use(number, streamed, offset);
    }

    @Override
    public long append(Effects unit) {
        lock.lock();
        try {
            database = unit.write(database, clustered, copying);
            publish();
            ChangeEnds noted = ends;
            if (noted != null) {
                noted.changed(unit, blocks.end());
            }
            return blocks.end();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public boolean gather(Effects unit, UnitBatch batch) {
        // Another thread may select another database until the batch is appended.
        return unit.slot() >= 0 && !unit.hasSeveralSlots() && batch.add(unit, database, clustered);
    }

    @Override
    public long append(UnitBatch batch) {
        lock.lock();
        try {
            database = batch.write(database, clustered, copying);
            publish();
            long end = blocks.end();
            ChangeEnds noted = ends;
            if (noted != null) {
                noted.changed(batch, end);
            }
            return end;
        } finally {
            lock.unlock();
        }
    }

    /** Lets replies about a slot wait for the present end of the log, as after a change of its keys. */
    public void touch(int slot) {
        lock.lock();
        try {
            if (active) {
                noteChange(slot);
            }
        } finally {
            lock.unlock();
        }
    }

    private void noteChange(int slot) {
        ChangeEnds noted = ends;
        if (noted != null) {
            noted.changed(slot, blocks.end());
        }
    }

    @Override
    public boolean tracksChanges() {
        return ends != null;
    }

    @Override
    public long endOf(int slot, KeyHashes keys) {
        ChangeEnds noted = ends;
        return noted == null ? 0 : noted.of(slot, keys);
    }

    @Override
    public long endOf(int slot) {
        ChangeEnds noted = ends;
        return noted == null ? 0 : noted.of(slot);
    }

    /**
     * Appends a request that changes no data (PING, REPLCONF GETACK) and is sent to all replicas. Does nothing unless the log is
     * active. Returns the offset of the request's last byte.
     */
    public long append(byte[] request) {
        lock.lock();
        try {
            if (active) {
                blocks.append(MemorySegment.ofArray(request), 0, request.length);
                publish();
            }
            return offset;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Appends complete requests exactly as they came from the primary. Only one thread does so, and it has held the lock of a slot
     * since they have run. So a thread that holds all locks finds data and log at the same point.
     *
     * @param databaseBehind the database that is selected in the primary's stream after these requests
     */
    public void appendRaw(MemorySegment bytes, long from, long length, int databaseBehind) {
        lock.lock();
        try {
            blocks.append(bytes, from, length);
            if (length > 0) {
                features.appended(offset, blocks.end());
                databases.appended(offset, blocks.end());
            }
            database = databaseBehind;
            publish();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Makes the copied bytes visible to readers. There is no fence here, because it would cost as much as the copy. {@link #wake}
     * has one fence for many units.
     */
    private void publish() {
        OFFSET.setRelease(this, blocks.end());
    }

    // ---- reading ----

    /** Adds a listener that is called, with no lock held, when there is more to read. */
    public void onMore(Runnable told) {
        Runnable before = waker;
        waker = () -> {
            before.run();
            told.run();
        };
    }

    /** Whether the log is kept even without replicas, because the append-only file reads it. */
    public boolean recorded() {
        return recorded;
    }

    public void recorded(boolean on) {
        lock.lock();
        recorded = on;
        keepEnds();
        lock.unlock();
    }

    /** Whether the log is kept even without replicas, because replies wait for those that come back: {@code cluster-promise}. */
    public boolean confirmed() {
        return confirmed;
    }

    public void confirmed(boolean on) {
        lock.lock();
        boolean begins = on && !confirmed;
        confirmed = on;
        keepEnds();
        if (begins && active) {
            // any slot may have changes that the replicas lack
            noteChange(Effects.NO_SLOT);
        }
        lock.unlock();
    }

    private void keepEnds() {
        if (!recorded && !confirmed) {
            ends = null;
        } else if (ends == null) {
            ends = new ChangeEnds();
        }
    }

    @Override
    public void wake() {
        // The reader may find nothing new and go to sleep. The fence makes sure that a writer that appends after this sees that.
        VarHandle.fullFence();
        waker.run();
    }

    /** Opens a reader after the offset {@code after}. Returns null if the log does not contain that position. */
    public @Nullable LogReader reader(long after) {
        lock.lock();
        try {
            if (blocks.isEmpty() || after < blocks.start() || after > offset) {
                return null;
            }
            return new LogReader(this, blocks.pinAt(after), after, generation);
        } finally {
            lock.unlock();
        }
    }

    /** As {@link #reader(long)}, for a position in the history with this ID. Returns null if the log has another ID by now. */
    public @Nullable LogReader reader(String id, long after) {
        LogReader place = reader(after);
        // a new history gets its ID before its first byte, so this check has to come last
        if (place != null && !ids.id().equals(id)) {
            place.close();
            return null;
        }
        return place;
    }

    /** Moves a reader to the next block. Returns null if there is nothing more to read for it. */
    @Nullable LogBlock move(LogReader reader) {
        lock.lock();
        try {
            if (reader.lost()) {
                return null;
            }
            reader.pinned = blocks.pinNext(reader.pinned);
            return reader.pinned;
        } finally {
            lock.unlock();
        }
    }

    int generation() {
        return generation;
    }

    /** No longer keeps the bytes that a reader has not read. */
    void abandon(LogReader reader) {
        lock.lock();
        try {
            if (!reader.lost()) {
                reader.abandoned = true;
                blocks.unpin(reader.pinned);
            }
        } finally {
            lock.unlock();
        }
    }

    void close(LogReader reader) {
        lock.lock();
        try {
            if (!reader.abandoned) {
                blocks.unpin(reader.pinned);
            }
            reader.pinned.bytes.release();
        } finally {
            lock.unlock();
        }
    }

    /** Frees the memory. There must be no more writers. */
    @Override
    public void close() {
        write(false);
        drop();
    }
}
