package io.granary.slots.keyspace;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.Delivery.State;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Delivery delivery records} of a keyspace. They are no keys, so no command shows, counts or evicts them. The caller holds the
 * lock of the slot, unless a method says otherwise.
 */
public final class Deliveries {

    /** What a record takes beside its elements. */
    private static final int RECORD_BYTES = 256;
    /** Elements up to this length are always on the heap, because off-heap memory needs objects of the same size. */
    private static final int SHORT_BYTES = 256;
    private static final int LONG_BYTES = 1 << 20;
    /** The sessions slow down within this part of the limit. The rest is for transactions, and for many clients with one pop each. */
    private static final long SHARED_BYTES = HeapLimit.DELIVERIES.bytes() / 2;
    /** A replica may have a smaller heap than its primary. */
    static final long COPIED_BYTES_MAX = 2 * HeapLimit.DELIVERIES.bytes();

    private final Keyspace keyspace;
    private final Map<Integer, OfSlot> slots = new ConcurrentHashMap<>();
    private final Set<Integer> due = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytes = new AtomicLong();
    private volatile Runnable onDue = () -> { };

    /** The records of one slot, in the order of their pops. */
    final class OfSlot {
        private final Integer slot;
        private final Map<Long, Delivery> records = new LinkedHashMap<>();
        private final Queue<Delivery> delivered = new ConcurrentLinkedQueue<>();
        private boolean popped;
        /** The ID that the log has announced for the record of the next pop; null if there is none. */
        private @Nullable Long announced;
        /** False if no record is undelivered. */
        private volatile boolean anyUndelivered;
        /** The records that are not cancelled, by the names of their queues. Only a deletion builds this index. */
        private @Nullable Map<ByteBuffer, Set<Delivery>> byKey;

        private OfSlot(Integer slot) {
            this.slot = slot;
        }

        long shareBytes() {
            return Deliveries.this.shareBytes();
        }

        /** From any thread. */
        void ended(Delivery record) {
            if (record.state() == State.DELIVERED) {
                delivered.add(record);
            } else {
                anyUndelivered = true;
            }
            markDue(slot);
            onDue.run();
        }

        private Map<ByteBuffer, Set<Delivery>> byKey() {
            Map<ByteBuffer, Set<Delivery>> index = byKey == null ? new HashMap<>() : byKey;
            if (byKey == null) {
                byKey = index;
                records.values().forEach(this::index);
            }
            return index;
        }

        private void index(Delivery record) {
            if (byKey != null) {
                byKey.computeIfAbsent(ByteBuffer.wrap(record.elements().key()), _ -> new LinkedHashSet<>()).add(record);
            }
        }

        private void unindex(Delivery record) {
            if (records.isEmpty()) {
                byKey = null;
            } else if (byKey != null) {
                byKey.computeIfPresent(ByteBuffer.wrap(record.elements().key()),
                        (_, ofKey) -> ofKey.remove(record) && ofKey.isEmpty() ? null : ofKey);
            }
        }
    }

    Deliveries(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    private OfSlot of(int slot) {
        return slots.computeIfAbsent(slot, OfSlot::new);
    }

    /** Needs no lock. */
    public boolean isEmpty() {
        return bytes.get() == 0;
    }

    /** Whether any slot has had a record. Needs no lock. */
    public boolean wasUsed() {
        return !slots.isEmpty();
    }

    /** Whether a further pop has to be refused. Needs no lock. */
    public boolean isFull() {
        return bytes.get() >= HeapLimit.DELIVERIES.bytes();
    }

    /** The heap that the records of one client may take. No client gets more than remains for the others. Needs no lock. */
    public long shareBytes() {
        return SHARED_BYTES - bytes.get();
    }

    /** The elements of a further pop are stored off-heap if they are longer than this. Needs no lock. */
    public long encodedHeapBytesMax() {
        return encodedHeapBytesMax(bytes.get());
    }

    static long encodedHeapBytesMax(long takenBytes) {
        return Math.clamp((SHARED_BYTES - takenBytes) / 2, SHORT_BYTES, LONG_BYTES);
    }

    static long heapBytesOf(PoppedElements elements) {
        return RECORD_BYTES + elements.heapBytes();
    }

    /** Adds the record of a pop that has run here. */
    public Delivery begin(long id, SlotStore store, PoppedElements elements, boolean logged) {
        OfSlot all = of(store.slot());
        all.popped = true;
        return add(all, new Delivery(all, id, store, elements, State.SENDING, logged));
    }

    /** Whether a pop has run in the slot since the previous call. */
    public boolean takePopped(int slot) {
        OfSlot all = of(slot);
        boolean popped = all.popped;
        all.popped = false;
        return popped;
    }

    private Delivery add(OfSlot all, Delivery record) {
        all.records.put(record.id(), record);
        all.index(record);
        bytes.addAndGet(record.heapBytes());
        return record;
    }

    /** Notes that the next pop of the slot from a primary or a file has a record. */
    public void announce(int slot, long id) {
        of(slot).announced = id;
    }

    public boolean isAnnounced(int slot) {
        OfSlot all = slots.get(slot);
        return all != null && all.announced != null;
    }

    /** Adds the record that was announced. */
    public void copyAnnounced(SlotStore store, PoppedElements elements) {
        OfSlot all = of(store.slot());
        long id = Objects.requireNonNull(all.announced);
        all.announced = null;
        copy(id, store, elements);
    }

    /** Adds a record from a primary or a file. A record that this node has already keeps its state. */
    private void copy(long id, SlotStore store, PoppedElements elements) {
        OfSlot all = of(store.slot());
        Delivery known = all.records.get(id);
        if (known == null && bytes.get() < COPIED_BYTES_MAX) {
            add(all, new Delivery(all, id, store, elements, State.UNDELIVERED, true));
            retryLater(all.slot);
            return;
        }
        elements.release();
        if (known != null) {
            known.moveTo(store);
            all.index(known);
        }
    }

    /** Returns false if the slot has no such record. */
    public boolean remove(int slot, long id) {
        OfSlot all = of(slot);
        Delivery removed = all.records.remove(id);
        if (removed != null) {
            all.unindex(removed);
            bytes.addAndGet(-removed.heapBytes());
            removed.elements().release();
        }
        return removed != null;
    }

    private Set<Delivery> ofName(int slot, ByteBuffer name) {
        OfSlot all = slots.get(slot);
        return all == null || all.records.isEmpty() ? Set.of() : all.byKey().getOrDefault(name, Set.of());
    }

    /** Whether elements may return to a key. While its slot migrates, such a key belongs to this node even if it does not exist. */
    public boolean isOpen(SlotStore store, MemorySegment key) {
        return !isEmpty()
                && ofName(store.slot(), key.asByteBuffer()).stream().anyMatch(each -> each.store() == store && !each.isObsolete());
    }

    /** The names of the {@linkplain #isOpen open} queues of a slot that exist in none of these stores. */
    public List<byte[]> emptiedQueues(int slot, List<SlotStore> stores) {
        return select(slot, each -> stores.contains(each.store()) && !each.isObsolete()).stream()
                .map(each -> ByteBuffer.wrap(each.elements().key())).distinct().map(Deliveries::nameOf)
                .filter(key -> stores.stream().allMatch(store -> store.find(key) == SlotStore.NONE)).toList();
    }

    private static byte[] nameOf(ByteBuffer key) {
        return MemorySegment.ofBuffer(key).toArray(ValueLayout.JAVA_BYTE);
    }

    /**
     * Cancels the records of a deleted queue, and returns those whose end has to be logged. They count against the limit until their
     * sessions have ended them, because these keep them on the heap.
     */
    public List<Delivery> cancel(SlotStore store, MemorySegment key, long offset, int length) {
        Set<Delivery> ofKey = ofName(store.slot(), key.asSlice(offset, length).asByteBuffer());
        if (ofKey.isEmpty()) {
            return List.of();
        }
        List<Delivery> logged = new ArrayList<>();
        for (Delivery each : List.copyOf(ofKey)) {
            if (each.store() == store) {
                if (each.isLogged()) {
                    logged.add(each);
                }
                each.cancel();
                of(store.slot()).unindex(each);
            }
        }
        return List.copyOf(logged);
    }

    /** Returns the undelivered records, the oldest first. The caller removes each of them, or calls {@link #retryLater}. */
    public List<Delivery> takeUndelivered(int slot) {
        OfSlot all = of(slot);
        if (!all.anyUndelivered) {
            return List.of();
        }
        all.anyUndelivered = false;
        return select(slot, each -> each.state() == State.UNDELIVERED);
    }

    /** Notes that the slot has an undelivered record whose elements cannot return yet. */
    public void retryLater(int slot) {
        of(slot).anyUndelivered = true;
        markDue(slot);
    }

    /** Removes and returns the records whose replies have arrived. */
    public List<Delivery> takeDelivered(int slot) {
        List<Delivery> taken = new ArrayList<>();
        Queue<Delivery> delivered = of(slot).delivered;
        for (Delivery each = delivered.poll(); each != null; each = delivered.poll()) {
            if (remove(slot, each.id())) {
                taken.add(each);
            }
        }
        return taken;
    }

    /** The records of a slot that meet a condition, the oldest first. */
    public List<Delivery> select(int slot, Predicate<Delivery> wanted) {
        OfSlot all = slots.get(slot);
        return all == null || all.records.isEmpty() ? List.of() : all.records.values().stream().filter(wanted).toList();
    }

    // ---- slots whose records need attention; no lock is needed ----

    /** Sets the listener for the outcome of a reply. It must not block. */
    public void onDue(Runnable listener) {
        onDue = listener;
    }

    public void markDue(Integer slot) {
        if (!due.contains(slot)) {
            due.add(slot);
        }
    }

    public boolean anyDue() {
        return !due.isEmpty();
    }

    /** The slots that may have records whose replies are no longer being sent. The caller marks those again that it cannot finish. */
    public List<Integer> takeDue() {
        List<Integer> taken = List.copyOf(due);
        taken.forEach(due::remove);
        return taken;
    }

    /** The slots that have had records. */
    public List<Integer> slots() {
        return List.copyOf(slots.keySet());
    }

    // ---- RDB files; all locks are held ----

    /** Adds the records that a snapshot has to contain. The log that follows the snapshot has their ends. */
    public void save(SavedDeliveries saved) {
        for (int slot : isEmpty() ? List.<Integer>of() : slots()) {
            for (Delivery each : select(slot, it -> it.isLogged() && it.state() != State.DELIVERED && !it.isObsolete())) {
                saved.add(keyspace.numbers().inFile(each.store().database()), each);
            }
        }
    }

    /** Takes the records of a snapshot that has replaced the data. */
    public void load(SavedDeliveries saved) {
        DatabaseNumbers numbers = keyspace.numbers();
        for (SavedDeliveries.Entry each : saved.entries()) {
            if (each.database() >= 0 && numbers.hasInFile(each.database())) {
                int database = numbers.fromFile(each.database());
                int slot = numbers.areDistributed(database) ? Slot.of(each.elements().key()) : numbers.homeSlot(database);
                copy(each.id(), keyspace.store(database, slot), each.elements().retain());
            }
        }
        for (int slot : slots()) {
            select(slot, it -> it.state() == State.UNDELIVERED && it.isObsolete()).forEach(each -> remove(slot, each.id()));
        }
    }

    /** Frees the off-heap memory of the remaining records. */
    void close() {
        for (int slot : slots()) {
            select(slot, _ -> true).forEach(each -> remove(slot, each.id()));
        }
    }
}
