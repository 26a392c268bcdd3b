package io.granary.node.snapshot;

import io.granary.modules.DataTypes;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GrowthWatch;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.stream.StreamKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.LongConsumer;

/** Stores values from an RDB or from the payload of a RESTORE. A large value becomes a tree, part by part. */
public final class ValueIntake {

    /** A longer value leaves its buffer while it is stored. */
    private static final long COPIED_BYTES_MAX = 1 << 20;

    /** A collection that was read as a whole has more bytes only if it has few, long elements. */
    private static final long CONVERTED_BYTES_MAX = 64 << 10;

    private ValueIntake() {}

    /** About the most memory that a value, or its current part, takes in a store. A tree of short elements is three times as large. */
    public static long storedBytes(RdbValue value) {
        long bytes = value.bytes().length();
        return value.type() == ValueType.STRING ? bytes : bytes + 2 * Math.min(bytes, CONVERTED_BYTES_MAX);
    }

    /** Whether a value was read as a whole, and should not be in memory twice. */
    private static boolean isLong(RdbValue value) {
        return value.bytes().length() > COPIED_BYTES_MAX && (value.type() == ValueType.STRING || value.type() == ValueType.STREAM
                || DataTypes.KINDS.of(value.type()) instanceof ByteKind);
    }

    /**
     * Stores a value under a new key. Returns its record. A {@linkplain #isLong long} value has lost its bytes afterwards.
     *
     * @param limits decide how the value is encoded
     * @param beforePart gets the {@link #storedBytes} of each part of a large value, or the length of each piece of a long string, before
     *     it is stored. It may throw
     * @throws RdbException if the value is damaged, with the reason; a part of it may be in the store
     * @throws IOException if the source cannot be read; a part of the value may be in the store
     */
    public static long insert(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash,
            RdbValue value, CollectionLimits limits, long expiryMs, LongConsumer beforePart) throws IOException {
        if (!value.isInParts()) {
            NativeBytes bytes = value.bytes();
            int kind = DataTypes.KINDS.kindOf(value.type(), value.form(), bytes.segment(), 0, bytes.length(), limits);
            if (isLong(value)) {
                return insertLong(store, key, keyOffset, keyLength, hash, bytes, kind, expiryMs, beforePart);
            }
            return DataTypes.KINDS.insert(
                    store, key, keyOffset, keyLength, hash, bytes.segment(), 0, bytes.length(), kind, expiryMs);
        }
        if (value.type() == ValueType.STREAM) {
            long head = stream(store, value);
            return DataTypes.KINDS.putTree(store, key, keyOffset, keyLength, hash, head, value.form().kind(ValueType.STREAM), expiryMs);
        }
        ValueKind kind = DataTypes.KINDS.of(value.type());
        long record = insertEmpty(store, key, keyOffset, keyLength, hash, value, expiryMs);
        do {
            beforePart.accept(storedBytes(value));
            record = kind.add(store, record, hash, value.bytes().segment(), 0, limits);
        } while (value.nextPart());
        if (!store.isLarge(record) && !Encoding.of(store.encoding(record)).isCompact()) {
            throw new IOException("a value does not fit into the memory of this node");
        }
        long elements = store.isLarge(record) ? store.newTrees().head(store.head(record)).elements() : kind.size(store, record);
        if (elements < value.entries()) {
            throw RdbException.ofValue("a " + value.type().text() + " has an element twice", 0);
        }
        return record;
    }

    private static long stream(SlotStore store, RdbValue value) throws IOException {
        try {
            return StreamKind.tree(store, value.bytes(), () -> {
                try {
                    return value.nextPart();
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
    }

    private static long insertLong(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash, NativeBytes bytes, int kind, long expiryMs,
            LongConsumer beforePiece) {
        if (ValueType.ofKind(kind) != ValueType.STRING) {
            long head = DataTypes.KINDS.of(ValueType.ofKind(kind)).tree(store, bytes);
            return DataTypes.KINDS.putTree(store, key, keyOffset, keyLength, hash, head, kind, expiryMs);
        }
        long empty = store.insert(key, keyOffset, keyLength, hash, key, 0, 0, kind, expiryMs);
        // the string takes its memory only piece by piece, while the buffer gives up as much
        long record = GrowthWatch.open().during(() -> store.lengthen(empty, hash, bytes.length()));
        bytes.drain((from, offset, count) -> {
            beforePiece.accept(count);
            MemorySegment.copy(from, offset, store.memory(), store.valueOffset(record) + offset, count);
        });
        return record;
    }

    private static long insertEmpty(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, long hash, RdbValue value, long expiryMs) {
        Encoding encoding = value.form().hasExpiries() ? value.form().expiring(false) : value.form();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment empty = arena.allocate(Listpack.EMPTY_BYTES);
            Listpack.writeEmpty(empty, 0);
            return store.insert(key, keyOffset, keyLength, hash, empty, 0, Listpack.EMPTY_BYTES,
                    encoding.kind(value.type()), expiryMs);
        }
    }
}
