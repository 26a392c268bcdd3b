package io.granary.slots.types;

import io.granary.slots.array.ArrayKind;
import io.granary.slots.bitmap.BitmapKind;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.ValueKind;
import io.granary.slots.hash.HashKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.list.ListKind;
import io.granary.slots.pathhash.PathHashKind;
import io.granary.slots.set.SetKind;
import io.granary.slots.sortedset.SortedSetKind;
import io.granary.slots.stream.StreamKind;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.Stream;

/** The types of values that a server supports: the core types, and those that modules add. To add a core type, add a line here. */
public final class ValueKinds {

    private static final List<ValueKind> CORE = List.of(
            new StringKind(),
            new HashKind(),
            new ListKind(),
            new SetKind(),
            new SortedSetKind(),
            new StreamKind(),
            new ArrayKind(),
            new PathHashKind(),
            new BitmapKind());

    private final ValueKind[] byType = new ValueKind[ValueType.values().length];

    public ValueKinds(List<ValueKind> ofModules) {
        Stream.concat(CORE.stream(), ofModules.stream()).forEach(kind -> byType[kind.type().code] = kind);
    }

    public ValueKind of(ValueType type) {
        return byType[type.code];
    }

    public ValueKind of(SlotStore store, long record) {
        return byType[store.type(record)];
    }

    /**
     * Whether the bytes from a peer are a valid value that can be stored unchanged. In a valid value, no length or offset
     * points outside of the value.
     *
     * @param kind type and encoding, from the peer's record
     */
    public boolean isValid(int kind, MemorySegment bytes, long offset, long length) {
        ValueKind of = Encoding.isKind(kind) ? of(ValueType.ofKind(kind)) : null;
        return of != null && of.isValid(Encoding.ofKind(kind), bytes, offset, length);
    }

    /**
     * Stores a value from a file or another server under a key, and replaces any old value. Returns the record.
     *
     * @param kind type and encoding, as {@link #kindOf} returns them
     * @throws io.granary.slots.command.CommandException if the value is damaged; then the key has not changed
     */
    public long put(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long offset, long length, int kind, long expiryMs) {
        ValueKind of = of(ValueType.ofKind(kind));
        return of.arrivesAsTree(length)
                ? putTree(store, key, keyOffset, keyLength, hash, of.tree(store, value, offset, length), kind, expiryMs)
                : arrived(store, store.put(key, keyOffset, keyLength, hash, value, offset, length, kind, expiryMs), hash);
    }

    /** As {@link #put}, for a complete tree to which no record refers yet. */
    public long putTree(SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash, long head, int kind, long expiryMs) {
        return arrived(store, store.putTree(key, keyOffset, keyLength, hash, head, kind, expiryMs), hash);
    }

    /** As {@link #put}, for a key that certainly does not exist. */
    public long insert(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long offset, long length, int kind, long expiryMs) {
        return of(ValueType.ofKind(kind)).arrivesAsTree(length)
                ? put(store, key, keyOffset, keyLength, hash, value, offset, length, kind, expiryMs)
                : arrived(store, store.insert(key, keyOffset, keyLength, hash, value, offset, length, kind, expiryMs), hash);
    }

    private long arrived(SlotStore store, long stored, long hash) {
        long record = grow(store, stored, hash);
        of(ValueType.of(store.type(record))).arrived(store, record, hash);
        return record;
    }

    /** Converts a packed value that is too large into a tree. Returns the record, which may have moved. */
    public long grow(SlotStore store, long record, long hash) {
        return store.isLarge(record) || store.valueLength(record) <= PackedValue.BYTES_MAX
                ? record : of(ValueType.of(store.type(record))).grow(store, record, hash);
    }

    /** The type and the encoding, in one number, for a value from a file or another server. */
    public int kindOf(
            ValueType type, Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        return of(type).encodingOf(form, bytes, offset, length, limits).kind(type);
    }
}
