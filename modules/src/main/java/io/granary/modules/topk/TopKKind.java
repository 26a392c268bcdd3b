package io.granary.modules.topk;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.WholeKind;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.NativeSort;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/** The type of Top-K lists, as the rest of the server uses it. */
final class TopKKind extends WholeKind {

    TopKKind() {
        super(ValueType.TOP_K, TopKHeader::new, "TOPK.LOADVALUE");
    }

    /** The order in which the names lie does not matter. */
    @Override
    protected void digest(Header.Source value, long length, NativeBytes buffer, ValueDigest digest) {
        MemorySegment bytes = buffer.resize(length);
        value.read(0, bytes, 0, length);
        TopKHeader header = new TopKHeader(buffer);
        digest.ordered(bytes, 0, header.length());
        digest.ordered(bytes, header.buckets(), header.names() - header.buckets());
        for (long entry = TopKHeader.entry(0); entry < header.buckets(); entry += TopKHeader.ENTRY_BYTES) {
            digest.ordered(bytes, entry, TopKHeader.NAME_OFFSET);
            long name = header.names() + bytes.get(INT, entry + TopKHeader.NAME_OFFSET);
            digest.ordered(bytes, name, bytes.get(INT, entry + TopKHeader.NAME_LENGTH));
        }
    }

    /** The names must fill their space, and must not overlap. */
    @Override
    protected boolean hasValidBlocks(Header.Source value, NativeBytes buffer) {
        TopKHeader header = new TopKHeader(buffer);
        int k = header.k();
        int namesLength = header.namesLength();
        MemorySegment places = buffer.resize((long) k * Long.BYTES);
        for (long i = 0; i < k; i++) {
            value.read(TopKHeader.entry(i) + TopKHeader.NAME_OFFSET, places, i * Long.BYTES, Long.BYTES);
        }
        NativeSort.sort(places, k, (one, other) -> Integer.compare((int) one, (int) other));
        long end = 0;
        for (long i = 0; i < k; i++) {
            long place = places.getAtIndex(LONG, i);
            long nameLength = place >>> Integer.SIZE;
            if ((int) place != (nameLength == 0 ? 0 : end)) {
                return false;
            }
            end += nameLength;
        }
        return end == namesLength;
    }
}
