package io.granary.slots.stream;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.KeyedTree;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The entries that the consumers of a group have received but not acknowledged. They are sorted by ID, for the group and for
 * each consumer. {@link ConsumerGroups} describes the format.
 *
 * <p>This object shows one pending entry at a time. The data of this entry stay valid when the entries change. So a loop may
 * change them:
 *
 * <pre>
 * for (boolean more = pending.seek(group, 0, 0); more; more = pending.next()) { ... pending.deliveredMs() ... }
 * </pre>
 */
public final class PendingEntries {
    private static final int PENDING = 2;

    // Offsets in the data of an entry:
    private static final int DELIVERED = 4;
    private static final int DELIVERIES = 12;
    private static final int SHORT_BYTES = 13;
    private static final int LONG_BYTES = 20;
    private static final int SHORT_DELIVERIES_MAX = 255;
    /** A search for an entry costs at least as much as a walk over so many. */
    private static final int STEPS_OF_SEARCH = 8;

    private final KeyedTree tree;
    private final MemorySegment memory;

    private int group;

    /** The owner of the entries that {@link #next} shows: the group or a consumer. */
    private int owner;

    private long ms;
    private long sequence;
    private int consumer;
    private long deliveredMs;
    private long deliveries;

    PendingEntries(KeyedTree tree) {
        this.tree = tree;
        this.memory = tree.memory();
    }

    // -- the entry that is shown

    public long ms() {
        return ms;
    }

    public long sequence() {
        return sequence;
    }

    public StreamId id() {
        return new StreamId(ms, sequence);
    }

    /** The number of the consumer that received the entry last. */
    public int consumer() {
        return consumer;
    }

    /** The unix time of the last delivery. */
    public long deliveredMs() {
        return deliveredMs;
    }

    /** The number of deliveries. */
    public long deliveries() {
        return deliveries;
    }

    // -- search

    /** Shows the pending entry of a group with this ID. Returns false if there is none. */
    public boolean find(int ofGroup, long withMs, long withSequence) {
        return findAny(ofGroup, withMs, withSequence) && consumer != NumberedNames.NONE;
    }

    /** As {@link #find}, but also finds entries that were added and have no consumer yet. */
    private boolean findAny(int ofGroup, long withMs, long withSequence) {
        group = ofGroup;
        owner = ofGroup;
        return tree.find(group, PENDING, withMs, withSequence) && show();
    }

    /** Shows the first pending entry of a group from this ID on. Returns false if there is none. */
    public boolean seek(int ofGroup, long fromMs, long fromSequence) {
        return seek(ofGroup, ofGroup, fromMs, fromSequence);
    }

    /** As {@link #seek(int, long, long)}, for the pending entries of one consumer. */
    public boolean seek(int ofGroup, int ofConsumer, long fromMs, long fromSequence) {
        group = ofGroup;
        owner = ofConsumer;
        boolean found = seekAny(fromMs, fromSequence);
        while (found && consumer == NumberedNames.NONE) {
            found = nextAny();
        }
        return found;
    }

    private boolean seekAny(long fromMs, long fromSequence) {
        if (!tree.seek(owner, PENDING, fromMs, fromSequence) || !isPending()) {
            return false;
        }
        return owner == group ? show() : showOfGroup(tree.ms(), tree.sequence());
    }

    private boolean isPending() {
        return tree.first() == owner && tree.second() == PENDING;
    }

    /** Shows the group's data for a pending entry that was found among those of a consumer. */
    private boolean showOfGroup(long withMs, long withSequence) {
        if (!tree.find(group, PENDING, withMs, withSequence)) {
            throw new IllegalStateException("a consumer has a pending entry that its group does not have");
        }
        return show();
    }

    /** Shows the next entry; returns false if there is none. */
    public boolean next() {
        boolean found = nextAny();
        while (found && consumer == NumberedNames.NONE) {
            found = nextAny();
        }
        return found;
    }

    private boolean nextAny() {
        return (sequence != -1 || ms != -1) && seekAny(sequence == -1 ? ms + 1 : ms, sequence + 1);
    }

    /** Shows all pending entries of a group one after the other. They must not change meanwhile. */
    void forEach(int ofGroup, Runnable visitor) {
        if (seek(ofGroup, 0, 0)) {
            walk(() -> {
                visitor.run();
                return true;
            });
        }
    }

    /**
     * Shows the present entry and the following ones without a search for each, until the visitor returns false. The visitor must not use
     * the tree, and sees only the IDs of a consumer's entries. Returns whether another entry follows, which is then shown.
     */
    boolean walk(BooleanSupplier visitor) {
        for (boolean more = tree.seek(owner, PENDING, ms, sequence); more && isPending(); more = tree.next()) {
            if (owner == group) {
                show();
            } else {
                ms = tree.ms();
                sequence = tree.sequence();
            }
            if (consumer != NumberedNames.NONE && !visitor.getAsBoolean()) {
                return next();
            }
        }
        return false;
    }

    /** Shows the last pending entry of a group; returns false if there is none. */
    public boolean last(int ofGroup) {
        group = ofGroup;
        owner = ofGroup;
        return tree.seekBefore(group, PENDING + 1, 0, 0) && isPending() && show();
    }

    private boolean show() {
        ms = tree.ms();
        sequence = tree.sequence();
        long at = tree.offset();
        consumer = getInt(memory, at);
        deliveredMs = getLong(memory, at + DELIVERED);
        deliveries = tree.length() == SHORT_BYTES
                ? getByte(memory, at + DELIVERIES) & 0xFF : getLong(memory, at + DELIVERIES);
        return true;
    }

    /** The number of pending entries of a group or a consumer. */
    public long count(int of) {
        return tree.countBefore(of, PENDING + 1, 0, 0) - tree.countBefore(of, PENDING, 0, 0);
    }

    // -- change

    /** Makes an entry pending for a consumer. The entry may already be pending. */
    public void put(
            int ofGroup, long withMs, long withSequence, int forConsumer, long atMs, long withDeliveries) {
        if (!findAny(ofGroup, withMs, withSequence)) {
            write(tree.insert(group, PENDING, withMs, withSequence, bytesOf(withDeliveries)),
                    withMs, withSequence, forConsumer, atMs, withDeliveries);
            try {
                tree.makeRoom(forConsumer, PENDING, withMs, withSequence, 0);
            } catch (MemoryExhaustedException e) {
                removeFrom(group, withMs, withSequence);
                throw e;
            }
            return;
        }
        int before = consumer;
        if (before == forConsumer) {
            write(withMs, withSequence, forConsumer, atMs, withDeliveries);
            return;
        }
        if (before != NumberedNames.NONE && tree.find(before, PENDING, withMs, withSequence)) {
            // During a snapshot, this allocates all necessary memory, so that the removal below cannot fail.
            tree.change();
        }
        tree.makeRoom(forConsumer, PENDING, withMs, withSequence, 0);
        try {
            write(withMs, withSequence, forConsumer, atMs, withDeliveries);
        } catch (MemoryExhaustedException e) {
            removeFrom(forConsumer, withMs, withSequence);
            throw e;
        }
        if (before != NumberedNames.NONE) {
            removeFrom(before, withMs, withSequence);
        }
    }

    /**
     * Adds an entry to the pending entries of a group. Returns false if it is already pending. {@link #assign} sets the
     * consumer later, because an RDB contains the data in this order. Until then, other methods do not show the entry.
     */
    boolean add(int toGroup, StreamId id, long atMs, long withDeliveries) {
        if (findAny(toGroup, id.ms(), id.sequence())) {
            return false;
        }
        write(id.ms(), id.sequence(), NumberedNames.NONE, atMs, withDeliveries);
        return true;
    }

    /** Sets the consumer of an added entry. Returns false if the entry does not exist or already has a consumer. */
    boolean assign(int ofGroup, StreamId id, int toConsumer) {
        if (!findAny(ofGroup, id.ms(), id.sequence()) || consumer != NumberedNames.NONE) {
            return false;
        }
        tree.makeRoom(toConsumer, PENDING, ms, sequence, 0);
        write(ms, sequence, toConsumer, deliveredMs, deliveries);
        return true;
    }

    /** Counts another delivery of the present entry. */
    void deliveredAgain(long atMs) {
        write(ms, sequence, consumer, atMs, oneMore(deliveries));
    }

    /** The number of deliveries after one more. {@link Long#MAX_VALUE} stays: XNACK FATAL gives it to an entry that fails for good. */
    static long oneMore(long deliveriesBefore) {
        return deliveriesBefore == Long.MAX_VALUE ? deliveriesBefore : deliveriesBefore + 1;
    }

    private static int bytesOf(long deliveries) {
        return deliveries >= 0 && deliveries <= SHORT_DELIVERIES_MAX ? SHORT_BYTES : LONG_BYTES;
    }

    private void write(long withMs, long withSequence, int forConsumer, long atMs, long withDeliveries) {
        write(tree.makeRoom(group, PENDING, withMs, withSequence, bytesOf(withDeliveries)),
                withMs, withSequence, forConsumer, atMs, withDeliveries);
    }

    private void write(long at, long withMs, long withSequence, int forConsumer, long atMs, long withDeliveries) {
        setInt(memory, at, forConsumer);
        setLong(memory, at + DELIVERED, atMs);
        if (bytesOf(withDeliveries) == SHORT_BYTES) {
            setByte(memory, at + DELIVERIES, (byte) withDeliveries);
        } else {
            setLong(memory, at + DELIVERIES, withDeliveries);
        }
        ms = withMs;
        sequence = withSequence;
        consumer = forConsumer;
        deliveredMs = atMs;
        deliveries = withDeliveries;
    }

    /** Removes the pending entries of a consumer. Only during a snapshot, this needs memory. If there is none, nothing changes. */
    void removeAll(int ofGroup, int ofConsumer) {
        long owned = count(ofConsumer);
        if (owned == 0) {
            return;
        }
        tree.changeAll(ofConsumer, PENDING);
        if (owned * STEPS_OF_SEARCH >= count(ofGroup)) {
            tree.changeAll(ofGroup, PENDING);
            tree.removeAll(ofGroup, PENDING, () -> getInt(memory, tree.offset()) == ofConsumer);
        } else {
            findInGroup(ofGroup, ofConsumer, tree::change);
            findInGroup(ofGroup, ofConsumer, tree::remove);
        }
        tree.removeAll(ofConsumer, PENDING);
    }

    private void findInGroup(int ofGroup, int ofConsumer, Runnable action) {
        for (boolean more = seek(ofGroup, ofConsumer, 0, 0); more; more = next()) {
            action.run();
        }
    }

    /** As the other method, for all consumers of the group. */
    void removeAll(int ofGroup, List<Consumer> owners) {
        tree.changeAll(ofGroup, PENDING);
        owners.forEach(each -> tree.changeAll(each.number(), PENDING));
        tree.removeAll(ofGroup, PENDING);
        owners.forEach(each -> tree.removeAll(each.number(), PENDING));
    }

    /** Removes the present entry. Afterwards, {@link #next} shows the one that follows it. */
    public void remove() {
        int shown = owner;
        remove(group, ms, sequence);
        owner = shown;
    }

    /** Removes the pending entry of a group with an ID; returns false if there is none. */
    public boolean remove(int ofGroup, long withMs, long withSequence) {
        if (!find(ofGroup, withMs, withSequence)) {
            return false;
        }
        // As in {@link #put}, the second removal cannot fail after this.
        tree.change();
        removeFrom(consumer, withMs, withSequence);
        removeFrom(group, withMs, withSequence);
        return true;
    }

    private void removeFrom(int from, long withMs, long withSequence) {
        if (tree.find(from, PENDING, withMs, withSequence)) {
            tree.remove();
        }
    }
}
