package io.granary.slots.types;

import io.granary.slots.command.ChangedFields;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ExpiringValue;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.ExpiryProgress;
import io.granary.slots.keyspace.FieldDeadlines;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroups;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Removes expired fields of hashes and members of sets and sorted sets that no command accesses, and the keys without any elements
 * afterwards.
 *
 * <p>{@link FieldDeadlines} tells where the next element expires, so a step costs nothing while no element has expired. Only one
 * thread may use an instance at a time.
 */
public final class ExpiredElements {

    private static final int ELEMENTS_UNDER_ONE_LOCK = 256;

    /** A search that is not thorough ends after so many slots in succession without an expired element. */
    private static final int USUAL_SLOTS = 128;

    /** A search visits so many slots and elements even without time, because it has to tell many expired elements from a few. */
    private static final int WORK_MIN = 64;

    /** Receives the requests that repeat the removals on replicas and in the append-only file. */
    public interface Log {

        boolean active();

        /** Appends removals. The caller holds the slot's lock. */
        void append(Effects removals);
    }

    /** How replicas and the listeners of key events learn that an element has expired. */
    private record Removal(String command, String event) {

        static Removal of(ValueType type) {
            return switch (type) {
                case HASH -> new Removal("HDEL", "hexpired");
                case SET -> new Removal("SREM", "sexpired");
                case SORTED_SET -> new Removal("ZREM", "zexpired");
                default -> throw new IllegalStateException("no element of a " + type.text() + " expires");
            };
        }
    }

    private final ValueKinds kinds;
    private final Keyspace keyspace;
    private final BooleanSupplier allowed;
    private final Log log;
    private final Trees trees;
    private final Effects effects = new Effects();
    /** The expired fields of one hash, if their events are wanted. */
    private final ChangedFields fields = new ChangedFields();

    /** The database and the slot where the next step begins, so that each slot gets its turn. */
    private int database;

    private int slot;

    /** The number of elements removed under the present lock. */
    private int removed;

    /** Whether a removal under the present lock has failed because memory ran out. */
    private boolean exhausted;

    /** The memory group in which the current search is to free memory, and the number of elements that it has removed there. */
    private int group;
    private int removedInGroup;

    /** Whether the current search has left a slot because its lock was held. */
    private boolean blocked;

    /**
     * @param allowed is called with a slot's lock held, and returns false while no element of the slot may be removed
     */
    public ExpiredElements(ValueKinds kinds, Keyspace keyspace, BooleanSupplier allowed, Log log) {
        this.kinds = kinds;
        this.keyspace = keyspace;
        this.allowed = allowed;
        this.log = log;
        trees = keyspace.newTrees();
    }

    /** Whether any element has an expiry. */
    public boolean isNeeded() {
        for (int each = 0; each < keyspace.databases(); each++) {
            if (keyspace.expiresFields(each)) {
                return true;
            }
        }
        return false;
    }

    /** Removes expired elements until there are no more, or until {@code outOfTime} returns true. Returns the number of removed ones. */
    public int step(long nowMs, BooleanSupplier outOfTime) {
        // otherwise the loop over the databases would make the search hot, and C2 would compile it
        if (!isNeeded()) {
            return 0;
        }
        search(MemoryGroups.ANY, true, 0, nowMs, outOfTime);
        return removedInGroup;
    }

    /**
     * Continues where the last search stopped, and removes the expired elements of all memory groups.
     *
     * @param ofGroup the number of the group that the result is about, or {@link MemoryGroups#ANY}
     * @param thorough whether to check all slots, even if many have no expired element
     * @param enough ends a search that has success
     */
    public ExpiryProgress search(int ofGroup, boolean thorough, long nowMs, BooleanSupplier enough) {
        return search(ofGroup, thorough, WORK_MIN, nowMs, enough);
    }

    private ExpiryProgress search(int ofGroup, boolean thorough, int workMin, long nowMs, BooleanSupplier enough) {
        group = ofGroup;
        removedInGroup = 0;
        blocked = false;
        int inVain = 0;
        int work = 0;
        // the first database comes again at the end, for the slots before the one where the last search stopped
        for (int visited = 0; visited <= keyspace.databases(); visited++) {
            slot = keyspace.expiresFields(database) && !keyspace.isCopy(database) ? nextSlot() : keyspace.slots();
            for (; slot < keyspace.slots(); slot = nextSlot()) {
                if (keyspace.store(database, slot).earliestFieldExpiryMs() < nowMs) {
                    slot += removeSome(nowMs) ? 0 : 1;
                    inVain = 0;
                    work += 1 + removed;
                    if ((work >= workMin || blocked) && enough.getAsBoolean()) {
                        return removedInGroup > 0 ? ExpiryProgress.UNFINISHED : result();
                    }
                } else if (thorough || ++inVain < USUAL_SLOTS) {
                    slot++;
                } else {
                    return result();
                }
            }
            slot = 0;
            database = (database + 1) % keyspace.databases();
        }
        return result();
    }

    private int nextSlot() {
        return keyspace.nextOfExpiringFields(database, slot);
    }

    private ExpiryProgress result() {
        return blocked ? ExpiryProgress.BLOCKED : ExpiryProgress.DONE;
    }

    /** Removes the elements of the slot that expired first. Returns whether more of its elements can be removed now. */
    private boolean removeSome(long nowMs) {
        removed = 0;
        exhausted = false;
        StripeLock lock = keyspace.lock(slot);
        // if a long command holds the slot's lock, the elements of this slot are removed later
        if (!lock.tryLockBriefly()) {
            blocked = true;
            return false;
        }
        try {
            if (keyspace.hidden().contains(slot) || !allowed.getAsBoolean() || keyspace.isCopy(database)) {
                return false;
            }
            SlotStore store = keyspace.store(database, slot);
            removeEarliest(store, nowMs);
            return !exhausted && store.earliestFieldExpiryMs() < nowMs;
        } finally {
            lock.unlock();
        }
    }

    private void removeEarliest(SlotStore store, long nowMs) {
        List<ExpiringValue> due = new ArrayList<>();
        store.fieldDeadlines().takeEarliest(record -> {
            ValueKind kind = kinds.of(store, record);
            // a fault in the removal would end the node. The check of a large value would take too long
            if (store.notes().isDamaged(record) || (!store.isLarge(record) && ValueCheck.marksDamage(kind, store, record))) {
                return;
            }
            ExpiringValue value = kind.expiring(store, record, trees);
            if (value.mayHaveExpired(nowMs)) {
                due.add(value);
            } else {
                value.noteDeadline();
            }
        });
        for (ExpiringValue value : due) {
            if (removed < ELEMENTS_UNDER_ONE_LOCK) {
                removeFrom(store, value, nowMs);
            } else {
                value.noteDeadline();
            }
        }
    }

    private void removeFrom(SlotStore store, ExpiringValue value, long nowMs) {
        int before = removed;
        boolean named = keyspace.events().fieldsWanted() && ValueType.of(store.type(value.record())) == ValueType.HASH;
        Removal removal = Removal.of(ValueType.of(store.type(value.record())));
        int keyLength = store.keyLength(value.record());
        MemorySegment key = Arena.ofAuto().allocateFrom(Layouts.BYTE, store.memory(), Layouts.BYTE, store.keyOffset(value.record()),
                keyLength);
        try {
            value.expire(nowMs, ELEMENTS_UNDER_ONE_LOCK - removed, element -> {
                removed++;
                if (named) {
                    fields.add(element.bytes(), element.offset(), element.length());
                }
                if (log.active()) {
                    // one request for each element, because several requests in one piece would become a transaction
                    log.append(effects.request(store.database(), 3).arg(removal.command).argCopy(key, 0, keyLength)
                            .argCopy(element).slot(store.slot()).changesOnly(value.hash()));
                    effects.clear();
                }
                store.expiredField();
            });
        } catch (MemoryExhaustedException _) {
            // a snapshot needs memory for the old state of a large value, so a later step removes the remaining elements
            exhausted = true;
            value.noteDeadline();
        }
        if (removed > before) {
            removedInGroup += MemoryGroups.covers(group, store, value.record()) ? removed - before : 0;
            tell(store, value, removal.event, key, keyLength, fields.take());
        }
    }

    private static void tell(
            SlotStore store, ExpiringValue value, String event, MemorySegment key, int keyLength, List<byte[]> fields) {
        boolean empty = value.size() == 0;
        if (empty) {
            store.remove(value.record(), value.hash());
        }
        store.changed(key, 0, keyLength, event);
        if (!fields.isEmpty()) {
            store.fieldsChanged(key, 0, keyLength, event, fields);
        }
        if (empty) {
            store.changed(key, 0, keyLength, "del");
        }
    }
}
