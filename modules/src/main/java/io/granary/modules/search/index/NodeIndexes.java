package io.granary.modules.search.index;

import io.granary.slots.Slot;
import io.granary.slots.command.LiteralIndex;
import io.granary.slots.keyspace.KeyEventListener;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StoreVisitor;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The search indexes of a cluster on one node. Each of them has the keys of all slots that are stored here, also of slots that the node is
 * importing; a search names the slots that count.
 *
 * <p>One thread at a time uses this class. It takes the lock of a slot only while it reads a key. Writers on other threads note their keys:
 * the listener of {@link io.granary.slots.keyspace.KeyEvents} runs with the lock of their slot, so it must not wait for the thread of the
 * searches.
 */
public final class NodeIndexes implements AutoCloseable {

    private static final int DATABASE = 0;

    /**
     * Beyond this number of notes, writers note nothing, and the indexes are made again. So the notes of a bulk load do not fill the heap.
     */
    private static final int NOTES_MAX = 200_000;
    private static final long NOTES_BYTES_MAX = 16 << 20;

    /** The most notes that a short search applies. */
    private static final int FEW_NOTES = 200;

    private final Keyspace keyspace;
    private final Notes notes = new Notes();
    private final AllKeys keys = new AllKeys();
    private final Indexes indexes = new Indexes(keys);
    private volatile Catalog defined = Catalog.EMPTY;
    /** The definitions that the indexes have. */
    private volatile Catalog catalog = Catalog.EMPTY;
    /** The indexes that clients have created since {@link #takeNotes}. Guarded by {@link #notes}. */
    private final Set<String> announced = new HashSet<>();
    /** What {@link Keyspace#content} was when the indexes were made. */
    private @Nullable Object content;

    public NodeIndexes(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    // -- the changes of keys

    /** What writers have changed since the latest search. From any thread. */
    private static final class Notes implements KeyEventListener {

        private volatile LiteralIndex<MemorySegment> prefixes = indexOf(Stream.empty());
        private SequencedSet<String> changed = new LinkedHashSet<>();
        private long bytes;
        private BitSet emptied = new BitSet();
        private boolean isFull;
        private volatile boolean keysAreEvicted;

        @Override
        public void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event) {
            if (store.database() != DATABASE || length > Index.KEY_BYTES_MAX || "keymiss".equals(event)) {
                return;
            }
            for (MemorySegment prefix : prefixes.candidates(key, offset, length)) {
                long size = prefix.byteSize();
                if (length >= size && MemorySegment.mismatch(key, offset, offset + size, prefix, 0, size) < 0) {
                    note(Layouts.text(key, offset, length));
                    if (SlotStore.EVICTED.equals(event)) {
                        keysAreEvicted = true;
                    }
                    return;
                }
            }
        }

        private synchronized void note(String key) {
            if (isFull) {
                return;
            }
            int before = changed.size();
            changed.addLast(key);
            bytes += changed.size() == before ? 0 : key.length();
            if (changed.size() > NOTES_MAX || bytes > NOTES_BYTES_MAX) {
                isFull = true;
                changed = new LinkedHashSet<>();
                bytes = 0;
            }
        }

        @Override
        public synchronized void emptied(SlotStore store) {
            if (store.database() == DATABASE) {
                emptied.set(store.slot());
            }
        }

        private synchronized boolean isEmpty() {
            return changed.isEmpty() && emptied.isEmpty() && !isFull;
        }

        private synchronized boolean areFew(int others) {
            return changed.size() + others <= FEW_NOTES && emptied.isEmpty() && !isFull;
        }

        private synchronized Taken take() {
            Taken taken = new Taken(changed, emptied, isFull, keysAreEvicted);
            keysAreEvicted = false;
            changed = new LinkedHashSet<>();
            bytes = 0;
            emptied = new BitSet();
            isFull = false;
            return taken;
        }
    }

    /**
     * @param changed the changed keys, the latest change last
     * @param emptied the slots whose keys were removed at once
     * @param incomplete whether writers have noted nothing for some time
     * @param keysWereEvicted whether some of the keys were evicted
     */
    private record Taken(SequencedSet<String> changed, BitSet emptied, boolean incomplete, boolean keysWereEvicted) {}

    // -- the keys

    /** The keys of all slots. While a key is read, the lock of its slot is held. */
    private final class AllKeys implements IndexedKeys {

        private @Nullable StripeLock held;

        @Override
        public Catalog catalog() {
            return catalog;
        }

        @Override
        public boolean isCatalog(MemorySegment key, long offset, int length) {
            return false;
        }

        @Override
        public boolean hasManySlots() {
            return true;
        }

        @Override
        public SlotStore storeOf(MemorySegment key, int length) {
            int slot = Slot.of(key, 0, length);
            StripeLock lock = keyspace.lock(slot);
            if (lock != held) {
                release();
                lock.lock();
                held = lock;
            }
            return keyspace.store(DATABASE, slot);
        }

        @Override
        public void release() {
            if (held != null) {
                held.unlock();
                held = null;
            }
        }

        @Override
        public SlotStore home() {
            return keyspace.store(DATABASE, 0);
        }

        @Override
        public long size() {
            return Math.max(1, keyspace.size(DATABASE));
        }

        @Override
        public long scan(long cursor, int count, StoreVisitor visitor) {
            release();
            return keyspace.scanStored(DATABASE, cursor, count, visitor);
        }
    }

    // -- definitions

    private static LiteralIndex<MemorySegment> indexOf(Stream<String> prefixes) {
        return new LiteralIndex<>(prefixes.distinct().map(text -> MemorySegment.ofArray(text.getBytes(StandardCharsets.ISO_8859_1)))
                .toList(), prefix -> List.of(prefix.toArray(ValueLayout.JAVA_BYTE)));
    }

    /**
     * Sets which indexes there are. Writers note the keys of a new index from now on, and {@link #takeNotes} makes it. From any thread, but
     * from one at a time.
     *
     * @param created the indexes that a client has just created: see {@link Indexes#created}
     */
    public void define(Catalog latest, List<String> created) {
        Catalog before = defined;
        LiteralIndex<MemorySegment> prefixes = indexOf(latest.indexes().values().stream().flatMap(index -> index.prefixes().stream()));
        // A note must not be taken without its index, and the index must not read the keys before writers note their changes.
        synchronized (notes) {
            notes.prefixes = prefixes;
            defined = latest;
            announced.addAll(created);
            if (before.indexes().isEmpty() && !latest.indexes().isEmpty()) {
                keyspace.events().add(notes);
            } else if (!before.indexes().isEmpty() && latest.indexes().isEmpty()) {
                keyspace.events().remove(notes);
            }
        }
    }

    /** Whether there are indexes, or dropped ones whose memory {@link #takeNotes} has not freed yet. From any thread. */
    public boolean exist() {
        return !defined.indexes().isEmpty() || !catalog.indexes().isEmpty();
    }

    // -- for the thread of the searches

    /** Notes that clients use the indexes. */
    public void use(long nowMs) {
        indexes.all().forEach(index -> index.use(nowMs));
    }

    /** Whether definitions or keys of the indexes have changed since {@link #takeNotes}. From any thread. */
    public boolean hasNotes() {
        return defined != catalog || !notes.isEmpty();
    }

    /** Whether {@link #takeNotes} and the work that follows from it take only a moment. */
    public boolean areNearlyUpToDate() {
        return notes.areFew(indexes.notes()) && keyspace.content(DATABASE) == content;
    }

    /** Takes over the latest definitions, and the changes that writers have noted so far. {@link #catchUp} applies them. */
    public void takeNotes(long nowMs) {
        Taken taken;
        List<String> created;
        synchronized (notes) {
            taken = notes.take();
            created = List.copyOf(announced);
            announced.clear();
            if (catalog != defined) {
                catalog = defined;
                indexes.definitionsHaveChanged();
            }
        }
        Object present = keyspace.content(DATABASE);
        if (taken.incomplete || present != content) {
            content = present;
            indexes.emptied();
        }
        // a dropped index of the same name has missed the writes in between
        for (Index dropped : indexes.all().stream().filter(index -> created.contains(index.definition().name())).toList()) {
            indexes.release(dropped);
            dropped.close();
        }
        indexes.refresh(nowMs);
        if (!taken.incomplete) {
            created.forEach(indexes::created);
        }
        if (taken.keysWereEvicted) {
            indexes.expectEvictions();
        }
        if (!taken.emptied.isEmpty()) {
            read(_ -> {
                indexes.lookAgain(taken.emptied);
                return true;
            });
        }
        taken.changed.forEach(key -> indexes.note(key, true));
    }

    /** As {@link Indexes#unfit}. From any thread. */
    public List<String> unfit() {
        return indexes.unfit();
    }

    /** Whether an index still reads the keys that were there before it. */
    public boolean areNew() {
        return indexes.areNew();
    }

    /** Takes a step of the work that has to be done before a search. Returns whether there is more. */
    public boolean catchUp() {
        return read(Indexes::catchUp);
    }

    /** Takes a step of the work that makes indexes smaller. Returns whether there is more. */
    public boolean tidy() {
        return read(Indexes::tidy);
    }

    /** Reads keys of the indexes. No lock of a slot is held afterwards. */
    public <T> T read(Function<Indexes, T> reader) {
        try {
            return reader.apply(indexes);
        } finally {
            keys.release();
        }
    }

    /** Frees the memory of the indexes. */
    @Override
    public void close() {
        keyspace.events().remove(notes);
        indexes.emptied();
    }
}
