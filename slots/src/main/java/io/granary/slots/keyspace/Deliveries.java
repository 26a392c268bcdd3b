package io.granary.slots.keyspace;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.Delivery.State;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
    private static final int RECORD_BYTES = 192;
    /** A replica may have a smaller heap than its primary. */
    public static final long COPIED_BYTES_MAX = 2 * HeapLimit.DELIVERIES.bytes();
    /** In an RDB file, the number of the database and the ID precede the elements. */
    private static final int SAVED_HEAD_BYTES = Integer.BYTES + Long.BYTES;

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
        /** False if no record is undelivered. */
        private volatile boolean anyUndelivered;
        /** The records that are not cancelled, by the names of their queues. Only a deletion builds this index. */
        private @Nullable Map<ByteBuffer, Set<Delivery>> byKey;

        private OfSlot(Integer slot) {
            this.slot = slot;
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

    /** How many bytes the elements of a further pop may have. Needs no lock. */
    public long roomBytes() {
        return HeapLimit.DELIVERIES.bytes() - bytes.get() - RECORD_BYTES;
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
        bytes.addAndGet(bytesOf(record));
        return record;
    }

    private static long bytesOf(Delivery record) {
        return (long) RECORD_BYTES + record.elements().encoded().length;
    }

    /** Adds a record from a primary or a file. A record that this node has already keeps its state. */
    public void copy(long id, SlotStore store, PoppedElements elements) {
        OfSlot all = of(store.slot());
        Delivery known = all.records.get(id);
        if (known != null) {
            known.moveTo(store);
            all.index(known);
        } else if (bytes.get() + elements.encoded().length <= COPIED_BYTES_MAX) {
            add(all, new Delivery(all, id, store, elements, State.UNDELIVERED, true));
            retryLater(all.slot);
        }
    }

    /** Returns false if the slot has no such record. */
    public boolean remove(int slot, long id) {
        OfSlot all = of(slot);
        Delivery removed = all.records.remove(id);
        if (removed != null) {
            all.unindex(removed);
            bytes.addAndGet(-bytesOf(removed));
        }
        return removed != null;
    }

    /**
     * Cancels the records of a deleted queue, and returns those whose end has to be logged. They count against the limit until their
     * sessions have ended them, because these keep them on the heap.
     */
    public List<Delivery> cancel(SlotStore store, MemorySegment key, long offset, int length) {
        OfSlot all = slots.get(store.slot());
        Set<Delivery> ofKey = all == null || all.records.isEmpty() ? null : all.byKey().get(key.asSlice(offset, length).asByteBuffer());
        if (all == null || ofKey == null) {
            return List.of();
        }
        List<Delivery> logged = new ArrayList<>();
        for (Delivery each : List.copyOf(ofKey)) {
            if (each.store() == store) {
                if (each.isLogged()) {
                    logged.add(each);
                }
                each.cancel();
                all.unindex(each);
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

    /** The records that a snapshot has to contain. The log that follows the snapshot has their ends. */
    public List<byte[]> save() {
        List<byte[]> saved = new ArrayList<>();
        for (int slot : isEmpty() ? List.<Integer>of() : slots()) {
            for (Delivery each : select(slot, it -> it.isLogged() && it.state() != State.DELIVERED && !it.isObsolete())) {
                byte[] elements = each.elements().encoded();
                saved.add(ByteBuffer.allocate(SAVED_HEAD_BYTES + elements.length)
                        .putInt(keyspace.numbers().inFile(each.store().database())).putLong(each.id()).put(elements).array());
            }
        }
        return saved;
    }

    /** Takes the records of a snapshot that has replaced the data. It ignores malformed ones. */
    public void load(List<byte[]> saved) {
        for (byte[] each : saved) {
            if (each.length > SAVED_HEAD_BYTES) {
                ByteBuffer head = ByteBuffer.wrap(each);
                load(head.getInt(), head.getLong(), Arrays.copyOfRange(each, SAVED_HEAD_BYTES, each.length));
            }
        }
        for (int slot : slots()) {
            select(slot, it -> it.state() == State.UNDELIVERED && it.isObsolete()).forEach(each -> remove(slot, each.id()));
        }
    }

    private void load(int number, long id, byte[] encoded) {
        DatabaseNumbers numbers = keyspace.numbers();
        PoppedElements elements = PoppedElements.decode(encoded);
        if (elements != null && number >= 0 && numbers.hasInFile(number)) {
            int database = numbers.fromFile(number);
            copy(id, keyspace.store(database, slotOf(database, elements)), elements);
        }
    }

    /** The slot of the queue. */
    public int slotOf(int database, PoppedElements elements) {
        byte[] key = elements.key();
        return keyspace.numbers().areDistributed(database) ? Slot.of(key) : keyspace.numbers().homeSlot(database);
    }
}
