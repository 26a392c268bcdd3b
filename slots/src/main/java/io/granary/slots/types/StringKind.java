package io.granary.slots.types;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.lang.foreign.MemorySegment;

/** The string type, as the rest of the server uses it. */
final class StringKind implements ValueKind {

    @Override
    public ValueType type() {
        return ValueType.STRING;
    }

    @Override
    public boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return true;
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        return Encoding.of(SlotCall.encodingOf(bytes, offset, length));
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        digest.ordered(store.memory(), store.valueOffset(record), store.valueLength(record));
    }
}
