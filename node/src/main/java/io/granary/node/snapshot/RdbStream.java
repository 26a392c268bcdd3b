package io.granary.node.snapshot;

import io.granary.modules.DataTypes;
import io.granary.node.system.Version;
import io.granary.persistence.RdbOrigin;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.SnapshotWriter;
import io.granary.persistence.aof.CommandWriter;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.granary.persistence.rdb.RdbWriter;
import io.granary.persistence.rdb.UnknownDialectException;
import io.granary.slots.SlotSet;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.AccessClock;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.CutString;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.HitsClock;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.SavedDeliveries;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.CutNote;
import io.granary.slots.tree.Trees;
import io.granary.slots.types.PackedParts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.WritableByteChannel;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being written to a sink. One thread does all steps in turn: it copies records while it locks one slot after
 * the other, encodes the copies without a lock, and passes the bytes to the sink. While the sink has no room, the thread reads no
 * further records.
 *
 * <p>The records are not sorted by database, so the RDB selects a database whenever it changes. The number of keys of a database
 * comes before its first key, so that the reader can reserve space. It is the number at the moment of the snapshot.
 */
public final class RdbStream {

    /** The most bytes of records that a step reads. The copies are full before that. */
    private static final long STEP_BYTES = 64 * 1024;
    private static final long CUT_WAIT_SECONDS = 5;

    private final SnapshotServices services;
    private final RdbForm form;
    private final boolean[] sized;
    private final long[] keys;
    private final long[] expiring;

    private final long startedMs;
    private final KeyDelay delay;
    /** Set at the cut, before any record is written. */
    @SuppressWarnings("NullAway.Init")
    private EvictionPolicy policy;
    private long nowMs;
    private int database = -1;
    @SuppressWarnings("NullAway.Init")
    private SnapshotWriter writer;
    private long keysAtTheCut;
    private boolean fieldsExpire;
    /** Whether slots were arriving at the cut. */
    private boolean arriving;
    private List<byte[]> functions = List.of();
    private volatile long keysDone;
    /** Null until the snapshot begins to read records. */
    @SuppressWarnings("NullAway.Init")
    private volatile RecordCopies copies;
    /** The most memory that parts of large values took because only this snapshot still needed them, in bytes. */
    private volatile long treeBytesMost;
    private volatile boolean aborted;
    private final CountDownLatch cutTaken = new CountDownLatch(1);

    /** The thread that runs this snapshot, while {@link #abort} may interrupt it. Guarded by this. */
    private @Nullable Thread interruptible;

    RdbStream(SnapshotServices services, RdbForm form) {
        this.services = services;
        this.form = form;
        startedMs = services.clock().unixMs();
        delay = services.saveDelay();
        int databases = services.keyspace().databases();
        sized = new boolean[databases];
        keys = new long[databases];
        expiring = new long[databases];
    }

    /** Cancels the snapshot, from any thread. The sink is told of the failure, unless the snapshot is already complete. */
    public void abort() {
        aborted = true;
        synchronized (this) {
            if (interruptible != null) {
                interruptible.interrupt();
            }
        }
    }

    /** The sink may keep the snapshot waiting. The interrupt gets its own thread, because it waits for a write to a disk that hangs. */
    private void abortSoon() {
        services.faults().threads().start("snapshot-abort", this::abort);
    }

    /**
     * How many keys have been written so far, of {@link #keysAtTheCut}. The total can be lower if writers have removed expired
     * keys.
     */
    long keysDone() {
        return keysDone;
    }

    long keysAtTheCut() {
        return keysAtTheCut;
    }

    /** Whether it is the base of an append-only file. */
    boolean aofBase() {
        return form.aofBase();
    }

    /** The start of the snapshot, in unix time in milliseconds. */
    long startedMs() {
        return startedMs;
    }

    /** The memory of the copies that the snapshot needs now, in bytes. */
    long copiedBytes() {
        RecordCopies now = copies;
        return now == null ? 0 : now.bytes() + services.keyspace().snapshotBytes();
    }

    /** The memory of the writers' copies, in bytes. Takes no lock. */
    long waitingBytes() {
        RecordCopies now = copies;
        return now == null ? 0 : now.movableBytes();
    }

    /** The highest value of {@link #copiedBytes} so far. */
    long copiedBytesMost() {
        RecordCopies now = copies;
        return now == null ? 0 : now.bytesMost() + treeBytesMost;
    }

    /** Creates the snapshot on this thread. The sink is told of all failures. */
    void run(Supplier<ReplicationPoint> atTheCut, ChunkSink sink) {
        synchronized (this) {
            interruptible = Thread.currentThread();
        }
        try {
            sink.begin();
            write(atTheCut, sink);
            sink.done();
        } catch (InterruptedException | UnknownDialectException reason) {
            fail(sink, reason);
        } catch (IOException reason) {
            // an interrupt closes the file that is being written, so the exception may come from there
            fail(sink, aborted ? givenUp() : reason);
        } catch (RuntimeException | Error fault) {
            fail(sink, fault);
            services.faults().report("a snapshot", fault);
        } finally {
            synchronized (this) {
                interruptible = null;
                Thread.interrupted();
            }
        }
    }

    /**
     * Tells the sink of a failure. First releases the threads in {@link #awaitCut}, because one of them may hold a lock that the
     * sink needs.
     */
    private void fail(ChunkSink sink, Throwable reason) {
        cutTaken.countDown();
        String missing = copies == null ? null : copies.failure();
        synchronized (this) {
            // a late interrupt must not hit the sink while it cleans up
            interruptible = null;
            Thread.interrupted();
        }
        sink.failed(missing == null ? reason : new AbandonedSnapshotException(missing));
    }

    private static InterruptedException givenUp() {
        return new InterruptedException("the snapshot was given up");
    }

    private void write(Supplier<ReplicationPoint> atTheCut, ChunkSink sink) throws IOException, InterruptedException {
        SinkChannel channel = new SinkChannel(services.allocator(), sink);
        Codec codec = form.codec();
        try (LargeValues largeValues = new LargeValues();
                SavedDeliveries deliveries = new SavedDeliveries();
                RecordCopies taken = new RecordCopies(services, largeValues, this::abortSoon);
                Compressor compressor = codec == null ? null : Compressor.of(codec, Envelope.RDB, Compressor.Target.of(channel))) {
            copies = taken;
            SnapshotWalk walk = services.keyspace().snapshot(slots(), taken);
            RdbOrigin[] origin = new RdbOrigin[1];
            walk.begin(() -> origin[0] = cut(atTheCut, deliveries));
            cutTaken.countDown();
            try (SnapshotWriter out = writer(compressor == null ? channel : compressor, origin[0])) {
                writer = out;
                if (!origin[0].compression().isEmpty() && !form.level().includes(FeatureLevel.V0_7_0)) {
                    throw new IOException("a replica does not know compression");
                }
                if (fieldsExpire) {
                    out.expectExpiringFields();
                }
                out.begin(origin[0]);
                for (byte[] code : functions) {
                    out.function(code);
                }
                // a waiting replica has to learn that the stream has begun, even if the keys follow slowly
                out.flush();
                if (compressor != null) {
                    compressor.flush();
                }
                walkAll(walk, taken);
                out.end();
            } finally {
                walk.abort();
            }
            if (compressor != null) {
                compressor.finish();
            }
        } catch (SinkChannel.Interrupted e) {
            throw e.reason();
        }
    }

    /** The slots whose keys it contains; null for all. */
    private @Nullable SlotSet slots() {
        if (!form.data()) {
            return SlotSet.EMPTY;
        }
        return ofServer() ? SlotSet.of(StandaloneDatabases.slotOfServer(form.standaloneServer())) : null;
    }

    private boolean ofServer() {
        return form.standaloneServer() != RdbForm.NO_SERVER;
    }

    /** Whether the snapshot contains a database: the slot of a standalone server also has keys of the cluster. */
    private boolean includes(int index) {
        return !ofServer() || StandaloneDatabases.contain(index) && StandaloneDatabases.serverOf(index) == form.standaloneServer();
    }

    /** Commands cannot name open imports or delivery records. Readers recognize an RDB by its first bytes, whatever its name is. */
    private SnapshotWriter writer(WritableByteChannel channel, RdbOrigin origin) {
        if (form.commands() && origin.imports().isEmpty() && origin.deliveries().isEmpty()) {
            return new CommandWriter(channel);
        }
        RdbWriter rdb = new RdbWriter(channel, form.version(), form.codec() == null && services.packs(), services.sums());
        rdb.dialect(form.dialect());
        return rdb;
    }

    /** Waits until the moment is fixed that the snapshot shows. The calling thread must not hold a slot's lock. */
    void awaitCut() {
        try {
            cutTaken.await(CUT_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Records the state at the moment of the snapshot. All slots are locked. */
    private RdbOrigin cut(Supplier<ReplicationPoint> atTheCut, SavedDeliveries deliveries) {
        ReplicationPoint point = atTheCut.get();
        functions = services.functions().codes();
        policy = services.policy();
        arriving = !services.keyspace().hidden().isEmpty();
        nowMs = services.clock().unixMs();
        for (int i = 0; i < keys.length; i++) {
            if (!includes(i)) {
                continue;
            }
            keys[i] = services.keyspace().size(i);
            // a slot migration may show or hide slots between the two calls
            expiring[i] = Math.min(keys[i], services.keyspace().expiring(i));
            keysAtTheCut += keys[i];
            fieldsExpire |= form.data() && services.keyspace().hasHashesWithExpiries(i);
        }
        return new RdbOrigin(
                Version.REDIS, nowMs / 1000, services.keyspace().plainMemory(), ofServer() ? null : point, form.aofBase(),
                ofServer() ? 0 : services.sourceVersion().get(), ofServer() ? List.of() : services.imports().describe(),
                ofServer() ? "" : services.ownedSlots().toString(), services.keyspace().usedMemory(), compression(),
                save(deliveries));
    }

    /** Redis and Valkey get no delivery records. */
    private List<SavedDeliveries.Entry> save(SavedDeliveries deliveries) {
        if (form.data() && !ofServer() && form.level().includes(FeatureLevel.V0_7_0)) {
            services.keyspace().deliveries().save(deliveries);
        }
        return deliveries.entries();
    }

    /** The dictionaries for the reader. The file of a standalone server gets none, because they contain pieces of other servers' values. */
    private List<Compression.State> compression() {
        List<Compression.State> states = form.data() && !ofServer() ? services.keyspace().compression().states() : List.of();
        // a cluster may load the file of a node that has only one slot
        return services.keyspace().clustered() ? states
                : states.stream().map(state -> new Compression.State(state.dictionary(), SlotSet.ALL)).toList();
    }

    private void walkAll(SnapshotWalk walk, RecordCopies taken) throws IOException, InterruptedException {
        Pace pace = services.pace(Pace.Purpose.SNAPSHOT);
        boolean more = true;
        while (more) {
            if (aborted || Thread.interrupted()) {
                throw givenUp();
            }
            more = step(walk);
            treeBytesMost = Math.max(treeBytesMost, services.keyspace().snapshotBytes());
            taken.take(this::encode);
            if (taken.failure() != null) {
                throw new IOException(taken.failure());
            }
            taken.room(pace.rest());
        }
        if (aborted) {
            throw givenUp();
        }
    }

    private static boolean step(SnapshotWalk walk) throws IOException {
        try {
            return walk.step(STEP_BYTES);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (MemoryExhaustedException _) {
            throw new AbandonedSnapshotException(RecordCopies.NO_MEMORY);
        }
    }

    /** Writes large values directly while they are read, without a copy. */
    private final class LargeValues implements LargeValueVisitor, AutoCloseable {

        private final Trees trees = services.keyspace().newTrees();
        private final PackedParts parts = new PackedParts(DataTypes.KINDS, trees);
        /** Set by {@link #begins}. */
        @SuppressWarnings("NullAway.Init")
        private CutNote value;
        private boolean included;

        @Override
        public void begins(CutNote begun) {
            value = begun;
            enter(begun.database());
            if (included && !ValueCheck.isIntact(DataTypes.KINDS.of(ValueType.ofKind(begun.kind())), begun, trees, arriving)) {
                write(() -> leaveOut(value.database(), value.memory(), value.keyOffset(), value.keyLength()));
                included = false;
            }
            write(() -> {
                parts.begin(begun);
                requireKnown(value.database(), value.kind(), value.memory(), value.keyOffset(), value.keyLength());
                before(value.database(), value.isBlessed(), value.accessClock(), value.memory(), value.keyOffset(), value.keyLength());
                writer.largeValue(value.memory(), value.keyOffset(), value.keyLength(), ValueType.ofKind(value.kind()),
                        value.head(), trees, value.expiryMs());
            });
        }

        @Override
        public void leaf(long leaf, long elements) {
            write(() -> writer.part(parts.leaf(leaf).segment()));
        }

        @Override
        public boolean rest() {
            NativeBytes part = included ? parts.rest() : null;
            if (part != null) {
                write(() -> writer.part(part.segment()));
            }
            return part != null;
        }

        @Override
        public void ends() {
            write(() -> {
                writer.endLargeValue();
                limit(value.limit(), value.memory(), value.keyOffset(), value.keyLength());
            });
            leave();
        }

        @Override
        public void piece(CutString string, int position, long offset, int length) {
            if (position == 0) {
                enter(string.database());
                write(() -> {
                    MemorySegment memory = string.memory();
                    requireKnown(string.database(), Encoding.RAW.kind(ValueType.STRING), memory, string.keyOffset(), string.keyLength());
                    before(string.database(), string.isBlessed(), string.accessClock(), memory, string.keyOffset(), string.keyLength());
                    writer.longString(memory, string.keyOffset(), string.keyLength(), string.length(), string.expiryMs());
                });
            }
            write(() -> writer.piece(string.memory(), offset, length));
            if (position + length == string.length()) {
                write(() -> {
                    writer.endLargeValue();
                    delay.pause();
                });
                leave();
            }
        }

        private void enter(int itsDatabase) {
            copies.hold(true);
            included = includes(itsDatabase);
        }

        private void leave() {
            copies.hold(false);
            keysDone += included ? 1 : 0;
        }

        @Override
        public void close() {
            parts.close();
        }

        private void write(Output output) {
            try {
                if (included) {
                    output.write();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (UnknownDialectException _) {
                throw new UnknownDialectException(name(value.database(), value.memory(), value.keyOffset(), value.keyLength()));
            }
        }
    }

    /** Ends a snapshot whose readers do not know a value. Such a snapshot is for replicas. */
    private void requireKnown(int recordDatabase, int kind, MemorySegment memory, long key, int keyLength) throws IOException {
        DatabaseNumbers numbers = services.keyspace().numbers();
        if (numbers.areDistributed(recordDatabase) && numbers.forClients(recordDatabase) >= form.databases()) {
            throw new IOException("a replica does not have database " + numbers.forClients(recordDatabase));
        }
        if (form.level() == FeatureLevel.LATEST) {
            return;
        }
        FeatureLevel needed = DataTypes.KINDS.of(ValueType.ofKind(kind)).since(Encoding.ofKind(kind));
        if (!form.level().includes(needed)) {
            throw new TooNewValueException(
                    recordDatabase, memory.asSlice(key, keyLength).toArray(ValueLayout.JAVA_BYTE), needed);
        }
    }

    private interface Output {
        void write() throws IOException;
    }

    /** Writes the database and the eviction figures that come before a key. */
    private void before(
            int recordDatabase, boolean blessed, int accessClock, MemorySegment memory, long key, int keyLength) throws IOException {
        if (recordDatabase != database) {
            select(recordDatabase);
        }
        EvictionPolicy ofKey = services.keyspace().groups().policy(recordDatabase, memory, key, keyLength, policy);
        if (ofKey.countsFrequency()) {
            writer.frequency(AccessClock.lfuCounter(accessClock, nowMs, services.decayMinutes()));
        } else if (ofKey.countsRecency()) {
            writer.idle(ofKey.idleSeconds(accessClock, nowMs));
        }
        if (ofKey.countsUses()) {
            writer.frequency(HitsClock.frequency(accessClock, nowMs));
        }
        if (blessed && !ofServer() && form.level().includes(FeatureLevel.V0_7_0)) {
            writer.blessed();
        }
    }

    private void encode(
            int recordDatabase, boolean blessed, long limit, int accessClock, int kind, long expiryMs,
            MemorySegment memory, long key, int keyLength, int valueLength) throws IOException {
        if (ValueType.ofKind(kind) != ValueType.STRING && Listpack.isEmpty(memory, key + keyLength, valueLength)) {
            // the beginning of a large value that a slot migration has not completed
            return;
        }
        if (!includes(recordDatabase)) {
            return;
        }
        if (!DataTypes.KINDS.isValid(kind, memory, key + keyLength, valueLength)) {
            leaveOut(recordDatabase, memory, key, keyLength);
            return;
        }
        requireKnown(recordDatabase, kind, memory, key, keyLength);
        before(recordDatabase, blessed, accessClock, memory, key, keyLength);
        writer.value(memory, key, keyLength, ValueType.ofKind(kind), Encoding.ofKind(kind),
                memory, key + keyLength, valueLength, expiryMs);
        limit(limit, memory, key, keyLength);
        keysDone++;
        delay.pause();
    }

    private String name(int recordDatabase, MemorySegment memory, long key, int keyLength) {
        return DamagedKeys.shown(memory, key, keyLength) + " in " + services.keyspace().numbers().text(recordDatabase);
    }

    /** Names a key with a damaged value in the snapshot, in the log, and among the problems of the node. */
    private void leaveOut(int recordDatabase, MemorySegment memory, long key, int keyLength) throws IOException {
        Keyspace keyspace = services.keyspace();
        String name = name(recordDatabase, memory, key, keyLength);
        services.faults().leftOut("A snapshot", name);
        writer.leftOut(name);
        int slot = keyspace.numbers().slotOf(recordDatabase, memory, key, keyLength);
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            // the key may have another value since the cut
            SlotStore store = keyspace.store(recordDatabase, slot);
            long record = store.find(memory, key, keyLength);
            if (record != SlotStore.NONE && !store.notes().isDamaged(record)) {
                ValueCheck.marksDamage(DataTypes.KINDS.of(store, record), store, record);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Writes the limit of the collection that was written last, if it has one. */
    private void limit(long number, MemorySegment memory, long key, int keyLength) throws IOException {
        if (number != 0) {
            writer.limit(memory, key, keyLength, CollectionLimit.ofNumber(number));
        }
    }

    private void select(int next) throws IOException {
        database = next;
        int number = ofServer() ? next - StandaloneDatabases.firstOfServer(form.standaloneServer())
                : services.keyspace().numbers().inFile(next);
        if (sized[next]) {
            writer.select(number);
        } else {
            sized[next] = true;
            writer.database(number, keys[next], expiring[next]);
        }
    }
}
