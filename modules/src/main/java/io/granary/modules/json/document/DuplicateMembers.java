package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * Removes the members of a new object whose name comes again later in the object.
 *
 * <p>Members with equal names have equal hashes. The hashes of a small object are compared with each other. Those of a large one
 * are put into a table with room for twice as many, outside the Java heap.
 */
final class DuplicateMembers {

    /** Up to this number of members, it is faster to compare each with each. */
    private static final int SMALL_MAX = 16;

    /** The half of an entry with a position. A document has less than 4 GB. */
    private static final long POSITION = 0xFFFFFFFFL;

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final Document document = new Document();
    private final long[] hashes = new long[SMALL_MAX];

    /**
     * Removes these members from the end of a string.
     *
     * @param first where the first member begins; the last one ends with the string
     * @return the number of members removed
     */
    long remove(NativeBytes object, long first, long count) {
        if (count <= SMALL_MAX && !isDoubleAmongFew(object, first)) {
            return 0;
        }
        try (NativeBytes table = new NativeBytes()) {
            return removeWithTable(object, first, count, table);
        }
    }

    private boolean isDoubleAmongFew(NativeBytes object, long first) {
        document.at(object);
        int known = 0;
        for (long at = first; at < object.length(); known++) {
            long hash = hash(at);
            for (int i = 0; i < known; i++) {
                if (hashes[i] == hash) {
                    return true;
                }
            }
            hashes[known] = hash;
            at = document.end(document.end(at));
        }
        return false;
    }

    private long hash(long at) {
        document.text(at);
        MemorySegment memory = document.textMemory();
        long next = document.textOffset();
        long end = next + document.textLength();
        long hash = document.textLength();
        for (; next + Long.BYTES <= end; next += Long.BYTES) {
            hash = mix(hash ^ memory.get(LONG, next));
        }
        for (; next < end; next++) {
            hash = mix(hash ^ memory.get(BYTE, next));
        }
        return hash;
    }

    private static long mix(long bits) {
        long mixed = bits * MULTIPLIER;
        return mixed ^ mixed >>> 32;
    }

    /**
     * An entry of the table has the upper half of a hash, and the position of the last member with this name in its lower half.
     * An entry of 0 is free.
     */
    private long removeWithTable(NativeBytes object, long first, long count, NativeBytes table) {
        long entries = Long.highestOneBit(count) * 4;
        MemorySegment names = table.resize(entries * Long.BYTES);
        names.fill((byte) 0);
        document.at(object);
        long removed = 0;
        for (long at = first; at < object.length(); at = document.end(document.end(at))) {
            long hash = hash(at);
            long entry = entry(names, entries, hash, at);
            if (names.get(LONG, entry) != 0) {
                removed++;
            }
            names.set(LONG, entry, (hash & ~POSITION) | at);
        }
        if (removed > 0) {
            keepLast(object, first, names, entries);
        }
        return removed;
    }

    /** The address of the entry with a member's name, or of the free entry for it. */
    private long entry(MemorySegment names, long entries, long hash, long at) {
        for (long i = hash & (entries - 1); ; i = (i + 1) & (entries - 1)) {
            long entry = names.get(LONG, i * Long.BYTES);
            if (entry == 0 || ((entry ^ hash) >>> Integer.SIZE == 0 && document.compareText(at, document, entry & POSITION) == 0)) {
                return i * Long.BYTES;
            }
        }
    }

    private void keepLast(NativeBytes object, long first, MemorySegment names, long entries) {
        MemorySegment memory = object.segment();
        long kept = first;
        long end = object.length();
        // The first pass marks the members to remove, because moving one would overwrite names that are still compared.
        try (NativeBytes marks = new NativeBytes()) {
            for (long at = first; at < end; at = document.end(document.end(at))) {
                boolean last = (names.get(LONG, entry(names, entries, hash(at), at)) & POSITION) == at;
                marks.appendByte(last ? 1 : 0);
            }
            long member = 0;
            for (long at = first; at < end; member++) {
                long next = document.end(document.end(at));
                if (marks.segment().get(BYTE, member) != 0) {
                    MemorySegment.copy(memory, at, memory, kept, next - at);
                    kept += next - at;
                }
                at = next;
            }
        }
        object.resize(kept);
    }
}
