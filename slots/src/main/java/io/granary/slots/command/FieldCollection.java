package io.granary.slots.command;

import io.granary.resp.Segments;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * What hashes and sets have in common. Their elements (the fields of a hash with their values, the members of a set) lie in a listpack, or
 * in a {@link FieldTree} if they are large. As soon as one element has an expiry, each of them gets one in the listpack: the last number of
 * the element, where 0 stands for none. The elements are then sorted by their expiries, and those without one are at the end. Redis has the
 * same format in files ({@code listpackex}).
 *
 * <p>A tree has the order of a keyed hash. But programs rely on the order of a listpack and of an intset. So a value stays packed while it
 * has {@linkplain Encoding#isCompact such an encoding}, and a tree is always called "hashtable".
 */
public abstract class FieldCollection implements ExpiringValue {
    /** A larger value becomes a tree, whatever the directives allow. Each edit and each snapshot copies a packed value under the lock. */
    protected static final int COMPACT_BYTES_MAX = 1 << 20;

    protected final SlotStore store;
    protected final MemorySegment memory;
    protected final long hash;
    protected final Trees trees;
    protected long record;

    /** Where the element that was found last begins in the listpack. */
    protected long found;

    private final int strings;

    /**
     * @param hash the keyed hash of the key
     * @param strings the number of strings in an element
     */
    protected FieldCollection(SlotStore store, long record, long hash, Trees trees, int strings) {
        this.store = store;
        this.memory = store.memory();
        this.record = record;
        this.hash = hash;
        this.trees = trees;
        this.strings = strings;
    }

    @Override
    public final long record() {
        return record;
    }

    @Override
    public final long hash() {
        return hash;
    }

    public final boolean isLarge() {
        return store.isLarge(record);
    }

    public final Encoding encoding() {
        return Encoding.of(store.encoding(record));
    }

    /** Whether elements have room for an expiry. */
    public final boolean hasExpiries() {
        return encoding().hasExpiries();
    }

    /** The number of strings and numbers in the listpack for each element. */
    public final int step() {
        return hasExpiries() ? strings + 1 : strings;
    }

    /** The start of the packed elements. It is valid until the next change. */
    public final long start() {
        return store.valueOffset(record);
    }

    /** The one of {@link #trees} for this type. */
    protected abstract FieldTree treeOfType();

    /** Makes a tree show this large value. */
    public final FieldTree open(FieldTree shown) {
        shown.open(store, store.head(record));
        return shown;
    }

    /** The tree with the elements of this large value. The same tree shows other values later. */
    protected final FieldTree tree() {
        return open(treeOfType());
    }

    protected final FieldTree treeToChange() {
        store.keep(record);
        return tree();
    }

    /** Converts a packed value into a tree if it is larger than its encoding allows. If memory runs out, it stays packed. */
    public final void growIfTooLarge() {
        growFor(store.valueLength(record));
    }

    /** As {@link #growIfTooLarge}, for a value that will take so many bytes. */
    public final void growFor(long bytes) {
        if (bytes > PackedValue.BYTES_MAX && !isLarge() && (bytes > COMPACT_BYTES_MAX || !encoding().isCompact())) {
            FieldTree tree = treeOfType();
            record = TreeGrowth.grow(tree, store, record, hash, () -> addAllTo(tree));
            if (isLarge()) {
                store.encoding(record, encoding().hashtable().code);
            }
        }
    }

    /** Adds the packed elements to a tree. */
    protected abstract void addAllTo(FieldTree tree);

    // -- expiry

    /** The expiry that a number in a listpack stands for, or {@link #NO_EXPIRY}. */
    public static long expiry(MemorySegment memory, long number) {
        long packed = Listpack.integer(memory, number);
        return packed == 0 ? NO_EXPIRY : packed;
    }

    protected final long expiryOf(long element) {
        return hasExpiries() ? expiry(memory, Listpack.skip(memory, element, strings)) : NO_EXPIRY;
    }

    private long firstExpiryMs() {
        long first = Listpack.first(start());
        return Listpack.isEnd(memory, first) ? NO_EXPIRY : expiryOf(first);
    }

    @Override
    public final boolean mayHaveExpired(long nowMs) {
        if (!encoding().expires()) {
            return false;
        }
        long earliestMs = isLarge() ? tree().head().earliestExpiryMs() : firstExpiryMs();
        return earliestMs != NO_EXPIRY && earliestMs < nowMs;
    }

    @Override
    public final boolean noteDeadline() {
        long deadlineMs = isLarge() ? tree().deadlineMs() : firstExpiryMs();
        if (deadlineMs == NO_EXPIRY) {
            return false;
        }
        store.fieldDeadlines().note(hash, deadlineMs);
        return true;
    }

    /** After a change, updates the encoding, which shows whether any element expires, and tells the store when the next one does. */
    public final void noteExpiries() {
        Encoding encoding = encoding();
        if (encoding.hasExpiries()) {
            Encoding now = encoding.expiring(noteDeadline());
            if (now != encoding) {
                store.encoding(record, now.code);
            }
        }
    }

    @Override
    public final int expire(long nowMs, int max, Consumer<PackedElement> visitor) {
        if (!mayHaveExpired(nowMs)) {
            return 0;
        }
        int removed = 0;
        PackedElement name = new PackedElement();
        if (isLarge()) {
            removed = treeToChange().expire(nowMs, max, entry -> visitor.accept(
                    name.read(entry.memory(), entry.fieldOffset(), entry.fieldLength())));
        } else {
            for (; removed < max && mayHaveExpired(nowMs); removed++) {
                visitor.accept(name.read(memory, Listpack.first(start())));
                removePacked(Listpack.first(start()));
            }
        }
        noteExpiries();
        return removed;
    }

    /** Gives each element room for an expiry. */
    public final void addExpiries() {
        if (hasExpiries()) {
            return;
        }
        Encoding encoding = encoding().expiring(false);
        if (isLarge()) {
            store.encoding(record, encoding.code);
            return;
        }
        long count = Listpack.count(memory, start()) / strings;
        try (Arena arena = new GatedArena()) {
            MemorySegment packed = arena.allocate(store.valueLength(record) + count * Listpack.elementBytes(0));
            long at = Listpack.first(0);
            for (long element = Listpack.first(start()); !Listpack.isEnd(memory, element); ) {
                long next = Listpack.skip(memory, element, strings);
                Segments.copy(memory, element, packed, at, next - element);
                at = Listpack.write(0, packed, at + next - element);
                element = next;
            }
            Listpack.writeEnd(packed, at);
            Listpack.writeHeader(packed, 0, at + 1, count * (strings + 1));
            record = store.overwrite(
                    record, hash, packed, 0, at + 1, encoding.kind(ValueType.of(store.type(record))), store.expiry(record));
        }
    }

    // -- changes of the listpack

    /** The place for an element with this expiry: directly behind all that expire earlier. */
    protected final long placeFor(long expiryMs) {
        long at = Listpack.first(start());
        if (expiryMs == NO_EXPIRY) {
            return store.valueLength(record) - 1;
        }
        while (!Listpack.isEnd(memory, at)) {
            long other = expiryOf(at);
            if (other == NO_EXPIRY || other >= expiryMs) {
                break;
            }
            at = Listpack.skip(memory, at, strings + 1);
        }
        return at - start();
    }

    protected final void removePacked(long element) {
        PackedValue elements = new PackedValue(store, record, hash);
        int step = step();
        elements.remove(element - start(), Listpack.skip(memory, element, step) - start(), step);
        record = elements.record();
    }

    /**
     * Removes an element after another one has replaced it. The new one was inserted first, because memory may run out.
     *
     * @param old the place of the element before the insertion
     * @param place the place of the new element
     * @param end the place behind it
     */
    protected final void removeFormer(long old, long place, long end) {
        removePacked(start() + (old < place ? old : old + end - place));
    }
}
