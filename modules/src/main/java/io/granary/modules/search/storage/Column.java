package io.granary.modules.search.storage;

import java.util.Arrays;

/**
 * An array outside the heap, of entries with a fixed number of bytes. It grows by parts, so an entry keeps its address. New entries are
 * zero.
 */
public final class Column {

    private static final int PART_BYTES = 1 << 14;
    private static final int FIRST_PARTS = 4;

    private final IndexMemory memory;
    private final int entryBytes;
    private final int partLog;
    private long[] parts = new long[FIRST_PARTS];

    public Column(IndexMemory memory, int entryBytes) {
        this.memory = memory;
        this.entryBytes = entryBytes;
        partLog = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(Math.max(1, PART_BYTES / entryBytes));
    }

    /** The address of an entry, which {@link #make} has made. */
    public long at(int index) {
        return parts[index >>> partLog] + (long) (index & ((1 << partLog) - 1)) * entryBytes;
    }

    /** Makes sure that an entry exists. Returns its address. */
    public long make(int index) {
        int part = index >>> partLog;
        if (part >= parts.length) {
            parts = Arrays.copyOf(parts, Math.max(part + 1, parts.length * 2));
        }
        if (parts[part] == 0) {
            parts[part] = memory.allocateLasting((long) entryBytes << partLog);
        }
        return at(index);
    }

    /** Whether an entry exists. The entries beside one that was made may exist, too. */
    public boolean has(int index) {
        int part = index >>> partLog;
        return part < parts.length && parts[part] != 0;
    }
}
