package io.granary.slots.transcript;

import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.types.ValueKinds;
import java.lang.foreign.MemorySegment;
import java.util.zip.CRC32C;

/** The digest of one value with its type and its expiry. The order of elements matters only where clients see it. */
final class ValueSum implements ValueDigest {

    private final CRC32C crc = new CRC32C();
    private long total = 1;
    private long element;

    private ValueSum() {}

    static long of(ValueKinds kinds, SlotStore store, long record) {
        ValueSum sum = new ValueSum();
        kinds.of(ValueType.of(store.type(record))).digest(store, record, sum);
        return 31 * (31 * sum.total + store.type(record)) + store.expiry(record);
    }

    private long hash(MemorySegment bytes, long offset, long length) {
        crc.reset();
        crc.update(bytes.asSlice(offset, length).asByteBuffer());
        return crc.getValue() + (length << Integer.SIZE);
    }

    @Override
    public void ordered(MemorySegment bytes, long offset, long length) {
        total = 31 * total + hash(bytes, offset, length);
    }

    @Override
    public void unordered(MemorySegment bytes, long offset, long length) {
        total += hash(bytes, offset, length);
    }

    @Override
    public void part(MemorySegment bytes, long offset, long length) {
        element = 31 * element + hash(bytes, offset, length);
    }

    @Override
    public void expires(long atMs) {
        element++;
    }

    @Override
    public void endElement() {
        total += element * element;
        element = 0;
    }
}
