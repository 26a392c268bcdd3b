package io.granary.node.snapshot;

import io.granary.node.process.SystemLimit;
import io.granary.persistence.RdbOrigin;
import io.granary.persistence.rdb.CompressionField;
import io.granary.persistence.rdb.LimitField;
import io.granary.persistence.rdb.MisplacedKeys;
import io.granary.persistence.rdb.ModuleNote;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.Shadow;
import io.granary.slots.keyspace.SavedDeliveries;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.GrowthWatch;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.channels.ReadableByteChannel;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A second set of databases. It is filled from an RDB while the first set is served, and then replaces the first set. For one
 * thread. Always close it: that frees the data if they were not swapped in.
 */
public final class ShadowLoad implements LoadProgress, AutoCloseable {

    /** The most keys for which space is reserved in advance, whatever a peer announces: some 30 MB. */
    private static final long EXPECTED_KEYS_MAX = 4 << 20;

    /** The least bytes that a key takes in an RDB. */
    private static final int KEY_BYTES_LEAST = 4;

    private final SnapshotServices services;
    private final Keyspace keyspace;
    private final boolean keepExpired;
    private final Consumer<String> warnings;
    private final BiConsumer<ShadowLoad, LoadedRdb> onEnd;
    private final Shadow shadow;
    private final long startedMs;
    private final EvictionPolicy policy;
    private final CollectionLimits limits;
    private final RdbFacts facts = new RdbFacts();
    private final SavedDeliveries deliveries = new SavedDeliveries();
    private final FunctionStore.Loading functions;
    private final KeyDelay delay;
    private final SkippedValues skipped;
    private long expectedMax = EXPECTED_KEYS_MAX;
    private long keys;
    private long expired;
    private long bytesTotal;
    private volatile @Nullable CountingChannel source;
    private @Nullable LoadedRdb loaded;
    private boolean ended;
    private boolean mayExpand;

    /**
     * @param warnings gets a line for the log if the data are not loaded as they are in the RDB
     * @param onEnd called once: when the data were swapped in, or with null when they are no longer needed
     */
    ShadowLoad(
            SnapshotServices services, boolean keepExpired, Consumer<String> warnings, BiConsumer<ShadowLoad, LoadedRdb> onEnd) {
        this.services = services;
        this.keepExpired = keepExpired;
        this.warnings = warnings;
        this.onEnd = onEnd;
        keyspace = services.keyspace();
        shadow = keyspace.shadow();
        startedMs = services.clock().unixMs();
        policy = services.policy();
        limits = services.collectionLimits();
        functions = services.functions().load();
        delay = services.loadDelay();
        skipped = new SkippedValues(keyspace.numbers(), warnings);
    }

    /** Lets a node without the compression library load compressed slots if they fit. No replication log may follow the RDB. */
    void allowExpansion() {
        mayExpand = true;
    }

    /**
     * As {@link #load}, from a file of this node. Reserves space for as many keys as the file announces, up to the number that fits
     * into its length.
     */
    public LoadedRdb loadFile(ReadableByteChannel channel, long bytes) throws IOException {
        expectedMax = Math.max(EXPECTED_KEYS_MAX, bytes / KEY_BYTES_LEAST);
        return load(channel, bytes);
    }

    /**
     * Loads an RDB into the second set of databases, and blocks until that is complete. The served data do not change, whatever
     * happens.
     *
     * @param channel blocking; it is not closed
     * @param bytes the length of the source, or {@link RdbReader#UNKNOWN_LENGTH}
     * @throws RdbException if the RDB cannot be loaded on this node, with the reason
     * @throws IOException if the source cannot be read
     */
    public LoadedRdb load(ReadableByteChannel channel, long bytes) throws IOException {
        return load(channel, bytes, new SystemLimit(services.spools().budget())::isExceededBy);
    }

    /** @param refuses decides on the memory for so many further bytes, and may wait for it */
    public LoadedRdb load(ReadableByteChannel channel, long bytes, LongPredicate refuses) throws IOException {
        GrowthWatch growth = new GrowthWatch(0, refuses);
        bytesTotal = bytes == RdbReader.UNKNOWN_LENGTH ? 0 : bytes;
        source = new CountingChannel(channel);
        try (RdbReader reader = new RdbReader(source, bytes, services.sums(), keyspace.numbers()::hasInFile);
                Filling filling = new Filling(reader, growth)) {
            growth.during(() -> {
                reader.streamsInParts().read(filling);
                return reader;
            });
            growth.requireNoRefusal();
            filling.lanes.settleAll();
            if (!services.skipsDamaged()) {
                skipped.requireNone();
            }
            Optional.ofNullable(filling.misplaced.warning()).ifPresent(warnings);
            services.sourceVersion().accumulateAndGet(facts.sourceVersion(), Math::max);
            loaded = new LoadedRdb(keys - skipped.count(), expired, facts.replication(), facts.producer(), reader.sourcePosition(),
                    reader.codec(), reader.unread());
            return loaded;
        } catch (MemoryExhaustedException _) {
            throw new RdbException("the data does not fit into the memory of this node. Give the node more memory", bytesDone());
        }
    }

    /** Adds the content of the RDB to the databases while it is read. */
    private final class Filling implements RdbVisitor, AutoCloseable {

        private final RdbReader reader;
        private final GrowthWatch growth;
        private final MisplacedKeys misplaced = new MisplacedKeys();
        private final ShadowKeys stored = new ShadowKeys(keyspace, shadow, limits, misplaced, skipped);
        private final LoadLanes lanes = new LoadLanes(services, stored);
        private final LoadCompression compression = new LoadCompression(services, shadow, facts, lanes);

        Filling(RdbReader reader, GrowthWatch growth) {
            this.reader = reader;
            this.growth = growth;
        }

        @Override
        public void close() {
            lanes.close();
        }

        @Override
        public void value(RdbEntry entry) throws IOException {
            delay.pause();
            boolean over = entry.expiryMs() != RdbEntry.NONE && entry.expiryMs() < startedMs && !keepsExpired(entry);
            // replicas that may continue from this RDB with a partial sync have to be told of each expired key
            if (!over || facts.replication() != null) {
                compression.before(entry.value());
                add(entry);
            }
            if (over) {
                expired++;
            } else {
                keys++;
            }
        }

        @Override
        public boolean skipsDamaged(RdbEntry entry, String reason) {
            growth.requireNoRefusal();
            keys++;
            skipped.add(keyspace.numbers().fromFile(entry.database()), DamagedKeys.shown(entry.key().segment(), 0, entry.key().length()),
                    reason, reader.position());
            return true;
        }

        @Override
        public void lacks(String clause) {
            warnings.accept("The RDB " + clause);
        }

        /** The primary, or the server that this cluster follows, may have renewed the key since the RDB was written. */
        private boolean keepsExpired(RdbEntry entry) {
            return keepExpired || keyspace.isCopy(keyspace.numbers().fromFile(entry.database()));
        }

        private void add(RdbEntry entry) throws IOException {
            int database = keyspace.numbers().fromFile(entry.database());
            int slot = keyspace.numbers().slotOf(database, entry.key().segment(), 0, (int) entry.key().length());
            misplaced.next(slot, MisplacedKeys.isSuspect(entry.value().type(), entry.expiryMs()));
            if (KeyBatch.fits(entry)) {
                // other threads store it
                growth.add(entry.key().length() + ValueIntake.storedBytes(entry.value()));
                describe(lanes.batch(slot).add(entry), entry, database, slot);
            } else {
                LoadedKey key = new LoadedKey();
                describe(key, entry, database, slot);
                lanes.settle(slot);
                stored.takeLarge(key, entry, growth);
            }
        }

        private void describe(LoadedKey key, RdbEntry entry, int database, int slot) {
            key.length = (int) entry.key().length();
            key.valueLength = (int) entry.value().bytes().length();
            key.database = database;
            key.slot = slot;
            key.type = entry.value().type();
            key.form = entry.value().form();
            key.expiryMs = entry.expiryMs();
            key.accessClock = accessClock(database, entry);
            key.blessed = entry.isBlessed();
            key.real = !MisplacedKeys.isSuspect(key.type, key.expiryMs) || misplaced.isSecondReal();
            key.position = reader.position();
        }

        @Override
        public void sizes(int number, long count, long expiring) {
            int database = keyspace.numbers().fromFile(number);
            // a node that owns only some of the slots has more keys in each of them; their tables grow from there
            stored.expect(database, Math.min(count, expectedMax) / (keyspace.numbers().areDistributed(database) ? keyspace.slots() : 1));
        }

        @Override
        public void function(NativeBytes code) throws IOException {
            if (code.length() > services.functions().codeBytesMax()) {
                throw new RdbException("this RDB holds a library of functions that is too long", reader.position());
            }
            try {
                functions.add(code.toArray());
            } catch (IOException refusal) {
                throw new RdbException(refusal.getMessage(), reader.position());
            }
        }

        /** Redis refuses an RDB with data of a module that it does not have. All keys can be loaded without these data. */
        @Override
        public void moduleData(ModuleNote note) {
            if (!note.isEmpty()) {
                warnings.accept("The RDB contains " + note + ", which this version does not have. The keys are loaded without it.");
            }
        }

        @Override
        public void auxiliary(String name, NativeBytes value) throws IOException {
            Compression.State state = CompressionField.parse(name, value);
            if (state != null && facts.isCompressed()) {
                compress(state);
            } else if (name.equals(LimitField.NAME)) {
                limit(LimitField.of(value), value);
            } else if (name.equals(RdbOrigin.DELIVERY)) {
                deliveries.readHead(value.segment().asSlice(0, value.length()));
            } else if (name.equals(RdbOrigin.POPPED)) {
                deliveries.readElements(value.segment().asSlice(0, value.length()));
            } else {
                facts.add(name, value);
            }
        }

        private void compress(Compression.State state) throws RdbException {
            String refusal = LoadCompression.refusal(facts);
            if (refusal == null) {
                compression.adopt(state);
            } else if (mayExpand && facts.plainMemory() <= services.dataBytesMax()) {
                warnings.accept("Loading the RDB uncompressed: " + refusal);
                // with a partial sync, this node would become a replica that cannot hold the data of its primary
                facts.forgetReplication();
            } else {
                throw new RdbException(refusal, reader.position());
            }
        }

        /** The key may be missing if another program has written the RDB. */
        private void limit(@Nullable LimitField field, NativeBytes value) throws RdbException {
            if (field == null || !keyspace.numbers().hasInFile(field.database())) {
                return;
            }
            int database = keyspace.numbers().fromFile(field.database());
            MemorySegment key = value.segment();
            long offset = field.keyOffset();
            int length = (int) (value.length() - offset);
            int slot = keyspace.numbers().slotOf(database, key, offset, length);
            lanes.settle(slot);
            SlotStore store = shadow.store(database, slot);
            long record = store.find(key, offset, length, keyspace.hash(key, offset, length));
            if (record != SlotStore.NONE) {
                store.notes().limit(record, field.limit());
            }
        }
    }

    /** The access clock of a loaded key. If the RDB was written with the same kind of eviction policy, the key keeps its age. */
    private int accessClock(int database, RdbEntry entry) {
        EvictionPolicy ofKey = keyspace.groups().policy(database, entry.key().segment(), 0, (int) entry.key().length(), policy);
        return ofKey.restoredClock(startedMs, entry.idleSeconds(), entry.frequency());
    }

    @Override
    public long startedMs() {
        return startedMs;
    }

    @Override
    public long bytesTotal() {
        return bytesTotal;
    }

    @Override
    public long bytesDone() {
        CountingChannel now = source;
        return now == null ? 0 : now.bytes();
    }

    /** Whether the data lack damaged values that the RDB has. */
    public boolean hasSkipped() {
        return skipped.count() > 0;
    }

    /** The slots that the writer of the loaded RDB owned as a whole; none if it does not say so. */
    public SlotSet ownedSlots() {
        return facts.ownedSlots();
    }

    /**
     * Reserves space for as many keys as there are now. The same keys may be loaded in the order of the old tables. In a table that
     * grows meanwhile, each key in that order would have to pass all earlier ones.
     */
    void expectPresentKeys() {
        for (int database = 0; database < keyspace.databases(); database++) {
            for (int slot = 0; slot < keyspace.slots(); slot++) {
                SlotStore present = keyspace.storeIfPresent(database, slot);
                if (present != null && present.size() > 0) {
                    shadow.store(database, slot).table().expect(present.size());
                }
            }
        }
    }

    /**
     * Replaces the old data by the loaded ones. Takes milliseconds. The old data are freed step by step afterwards.
     *
     * @param atTheSwap called with all slots locked, after the last command on the old data and before the first on the new data
     */
    public void swapIn(Runnable atTheSwap) {
        keyspace.lockAll();
        try {
            keyspace.replaceBy(shadow, services.clock().unixMs());
            keyspace.deliveries().load(deliveries);
            deliveries.close();
            functions.swapIn();
            services.imports().loaded(facts.imports());
            ended = true;
            atTheSwap.run();
        } finally {
            keyspace.unlockAll();
        }
        onEnd.accept(this, loaded);
    }

    /**
     * Adds the loaded data to the current data. All slots are locked.
     *
     * @param replacing whether existing keys are replaced; otherwise nothing is added if one of the keys exists
     */
    void mergeIn(boolean replacing) throws IOException {
        if (!replacing) {
            boolean[] twice = new boolean[1];
            shadow.forEach((from, record) -> twice[0] |= present(from, record) != SlotStore.NONE);
            if (twice[0]) {
                throw new IOException("the RDB holds a key that is there already");
            }
        }
        functions.mergeIn(replacing);
        shadow.forEach(this::mergeIn);
        onEnd.accept(this, loaded);
    }

    private long present(SlotStore from, long record) {
        return keyspace.store(from.database(), from.slot())
                .find(from.memory(), from.keyOffset(record), from.keyLength(record), from.hash(record));
    }

    private void mergeIn(SlotStore from, long record) {
        SlotStore to = keyspace.store(from.database(), from.slot());
        long merged = to.move(
                from, record, from.memory(), from.keyOffset(record), from.keyLength(record), from.hash(record),
                from.expiry(record));
        to.accessClock(merged, from.accessClock(record));
        to.notes().take(merged, from, record);
        to.changed(from.memory(), from.keyOffset(record), from.keyLength(record), null);
    }

    @Override
    public void close() {
        if (!ended) {
            ended = true;
            deliveries.close();
            shadow.discard();
            onEnd.accept(this, null);
        }
    }
}
