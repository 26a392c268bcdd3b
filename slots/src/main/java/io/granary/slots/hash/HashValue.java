package io.granary.slots.hash;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.FieldCollection;
import io.granary.slots.command.PackedScan;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.members.MemberFamily;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldEntry;
import io.granary.slots.tree.FieldTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * The hash in a record, as a command reads and changes it. The caller holds the slot's lock.
 *
 * <p>A small hash is a listpack of fields and values, and a large one a {@link FieldTree}. A hash is never left empty: a command that
 * removes the last field removes the key.
 */
public final class HashValue extends FieldCollection implements ExpiringMembers {

    private final PackedElement value = new PackedElement();
    private long expiryMs;

    /** @param hash the keyed hash of the key; any number if the value is only read */
    public HashValue(SlotStore store, long record, long hash, Trees trees) {
        super(store, record, hash, trees, 2);
    }

    /** The hash of a key for a command that only reads it, or null if the key does not exist. */
    public static @Nullable HashValue toRead(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupRead(keyArg));
    }

    /** The hash of a key for a command that changes it, or null if the key does not exist. */
    public static @Nullable HashValue toWrite(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupWrite(keyArg));
    }

    private static @Nullable HashValue of(SlotCall call, int keyArg, long record) {
        return call.isPresent(record, ValueType.HASH) ? new HashValue(call.store(), record, call.hash(keyArg), call.trees()) : null;
    }

    /**
     * The hash of a key for a command that changes it. If the key does not exist, an empty hash is created, to which the caller
     * must add a field at once.
     */
    public static HashValue toWriteOrCreate(SlotCall call, int keyArg) {
        HashValue present = toWrite(call, keyArg);
        if (present != null) {
            return present;
        }
        long record = call.putEmptyListpack(keyArg, ValueType.HASH);
        return new HashValue(call.store(), record, call.hash(keyArg), call.trees());
    }

    /**
     * Removes the first key if a command that has set no field leaves it empty.
     *
     * @param created whether the command has created the key. Then no client has seen it, and its removal has no event
     */
    void removeIfLeftEmpty(SlotCall call, boolean created) {
        if (created) {
            call.store().remove(record(), call.hash(1));
        } else {
            MemberFamily.removeIfEmpty(call, 1, this);
        }
    }

    @Override
    protected FieldTree treeOfType() {
        return trees.fields();
    }

    /** The number of fields. Expired fields count until they are removed. */
    @Override
    public long size() {
        return isLarge() ? tree().size() : Listpack.count(memory, start()) / step();
    }

    /** Iterates over the fields. The hash must not change meanwhile. */
    public HashCursor cursor() {
        return isLarge()
                ? new HashCursor(open(store.newTrees().fields()))
                : new HashCursor(memory, Listpack.first(start()), step());
    }

    /**
     * Reads the field with this number, and finds it as {@link #find} does. The order of the fields stays the same while the
     * hash does not change.
     */
    void at(long rank, PackedElement field) {
        if (isLarge()) {
            FieldTree fields = tree();
            fields.at(rank);
            show(fields.entry());
            field.read(memory, fields.entry().fieldOffset(), fields.entry().fieldLength());
        } else {
            found = Listpack.skip(memory, Listpack.first(start()), (int) rank * step());
            showFound();
            field.read(memory, found);
        }
    }

    /** Receives fields with their values and expiries. */
    @FunctionalInterface
    public interface Visitor {
        void visit(PackedElement field, PackedElement value, long expiryMs);
    }

    /** Visits the fields for one call of HSCAN. Returns the next cursor, or 0 at the end. */
    long scan(long from, long count, Visitor visitor) {
        PackedElement field = new PackedElement();
        if (isLarge()) {
            return tree().scan(from, count, entry -> visitor.visit(
                    field.read(entry.memory(), entry.fieldOffset(), entry.fieldLength()),
                    value.read(entry.memory(), entry.valueOffset(), entry.valueLength()), entry.expiryMs()));
        }
        return PackedScan.scan(store, record, step(), from, count, element -> {
            found = element;
            showFound();
            visitor.visit(field.read(memory, element), value, expiryMs);
        });
    }

    /** Visits all fields. The hash must not change meanwhile. */
    public void forEach(Visitor visitor) {
        HashCursor all = cursor();
        while (all.next()) {
            visitor.visit(all.field(), all.value(), all.expiryMs());
        }
    }

    // -- one field

    /** Finds a field. Afterwards, {@link #value} and {@link #expiryMs} return its data until the hash changes. */
    @Override
    public boolean find(MemorySegment field, long offset, int length) {
        if (isLarge()) {
            FieldTree fields = tree();
            if (!fields.find(field, offset, length)) {
                return false;
            }
            show(fields.entry());
            return true;
        }
        found = Listpack.find(memory, Listpack.first(start()), step(), field, offset, length);
        if (found < 0) {
            return false;
        }
        showFound();
        return true;
    }

    private void show(FieldEntry entry) {
        value.read(entry.memory(), entry.valueOffset(), entry.valueLength());
        expiryMs = entry.expiryMs();
    }

    private void showFound() {
        long valueElement = Listpack.next(memory, found);
        value.read(memory, valueElement);
        expiryMs = hasExpiries() ? expiry(memory, Listpack.next(memory, valueElement)) : NO_EXPIRY;
    }

    /** The value of the field that was found. */
    public PackedElement value() {
        return value;
    }

    /** The expiry of the found field as unix time in milliseconds, or {@link #NO_EXPIRY}. */
    @Override
    public long expiryMs() {
        return expiryMs;
    }

    // -- changes

    /**
     * Chooses the encoding before a command adds fields. The parameters are the number of fields in the command, new or not,
     * and the length of its longest string.
     */
    public void expect(long fields, long longestBytes, CollectionLimits limits) {
        if (fields > limits.hashEntries() || longestBytes > limits.hashValueBytes()) {
            callHashtable();
        }
    }

    private void callHashtable() {
        Encoding encoding = encoding();
        Encoding hashtable = encoding.hashtable();
        if (hashtable != encoding) {
            store.encoding(record, hashtable.code);
        }
    }

    /**
     * Sets a field to a value. The memory of neither may belong to this hash. Returns whether the field is new.
     *
     * @param fieldExpiryMs the new expiry of the field; {@link #NO_EXPIRY} for none
     */
    public boolean put(
            MemorySegment field, long fieldOffset, int fieldLength,
            MemorySegment newValue, long valueOffset, int valueLength, long fieldExpiryMs, CollectionLimits limits) {
        if (fieldExpiryMs != NO_EXPIRY) {
            addExpiries();
        }
        if (isLarge()) {
            boolean added = treeToChange().put(
                    field, fieldOffset, fieldLength, newValue, valueOffset, valueLength, fieldExpiryMs);
            noteExpiries();
            return added;
        }
        found = Listpack.find(memory, Listpack.first(start()), step(), field, fieldOffset, fieldLength);
        boolean present = found >= 0;
        PackedValue fields = new PackedValue(store, record, hash);
        if (present && expiryOf(found) == fieldExpiryMs) {
            fields.replace(Listpack.next(memory, found) - start(), newValue, valueOffset, valueLength);
            record = fields.record();
        } else {
            insert(fields, present, field, fieldOffset, fieldLength, newValue, valueOffset, valueLength, fieldExpiryMs);
        }
        if (!present && size() > limits.hashEntries()) {
            callHashtable();
        }
        noteExpiries();
        growIfTooLarge();
        return !present;
    }

    /** Inserts a field directly after all fields that expire earlier, and removes the old field with the same name. */
    private void insert(
            PackedValue fields, boolean present, MemorySegment field, long fieldOffset, int fieldLength,
            MemorySegment newValue, long valueOffset, int valueLength, long fieldExpiryMs) {
        long old = found - start();
        long place = placeFor(fieldExpiryMs);
        long end = hasExpiries()
                ? fields.insert(place, field, fieldOffset, fieldLength, newValue, valueOffset, valueLength, Math.max(0, fieldExpiryMs))
                : fields.insert(place, field, fieldOffset, fieldLength, newValue, valueOffset, valueLength);
        record = fields.record();
        if (present) {
            removeFormer(old, place, end);
        }
    }

    /** Removes a field. Returns whether it existed. The hash may be empty afterwards. */
    @Override
    public boolean remove(MemorySegment field, long offset, int length) {
        boolean removed = isLarge() ? treeToChange().remove(field, offset, length) : find(field, offset, length);
        if (removed) {
            if (!isLarge()) {
                removePacked(found);
            }
            noteExpiries();
        }
        return removed;
    }

    /** Changes the expiry of a field, but never the name of the encoding. Call {@link #addExpiries} first. */
    @Override
    public void expire(MemorySegment field, long offset, int length, long newExpiryMs, CollectionLimits limits) {
        if (isLarge()) {
            FieldTree fields = treeToChange();
            fields.find(field, offset, length);
            fields.setExpiry(newExpiryMs);
            noteExpiries();
            return;
        }
        find(field, offset, length);
        byte[] copy = value.toArray();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment ownValue = arena.allocateFrom(ValueLayout.JAVA_BYTE, copy);
            put(field, offset, length, ownValue, 0, copy.length, newExpiryMs, CollectionLimits.NONE);
        }
    }

    @Override
    protected void addAllTo(FieldTree fields) {
        for (HashCursor packed = cursor(); packed.next(); ) {
            PackedElement field = packed.field();
            PackedElement of = packed.value();
            fields.put(field.bytes(), field.offset(), field.length(), of.bytes(), of.offset(), of.length(), packed.expiryMs());
        }
    }
}
