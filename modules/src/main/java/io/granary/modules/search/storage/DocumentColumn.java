package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An entry with a fixed number of bytes for each document, outside the heap. New entries are zero. An entry keeps its address until a
 * {@link Sweep}.
 *
 * <p>Each part has the entries of 512 documents. When many of these are gone, the part is replaced by a thinned one with the entries of the
 * others:
 *
 * <pre>
 * thinned part   for each 64 documents: a bit for each one with an entry 8 | number of entries before 8
 *                entries
 * </pre>
 */
public final class DocumentColumn {

    private static final int PART_LOG = 9;
    private static final int PART_DOCUMENTS = 1 << PART_LOG;

    /** The addresses of so many parts are in one array, which long rows of empty parts share. */
    private static final int BLOCK_LOG = 9;
    private static final int BLOCK_PARTS = 1 << BLOCK_LOG;
    private static final int FIRST_PARTS = 4;

    /** Marks the address of a thinned part. */
    private static final int THINNED = 1;
    private static final int BEFORE = Long.BYTES;
    private static final int MAP_ENTRY_BYTES = 2 * Long.BYTES;
    private static final int MAP_BYTES = PART_DOCUMENTS / Long.SIZE * MAP_ENTRY_BYTES;

    /** A part is thinned when this share of its entries is no longer needed. */
    private static final int GONE_SHARE = 4;
    private static final int PARTS_OF_A_STEP = 8;

    private final IndexMemory memory;
    private final MemorySegment segment;
    private final int entryBytes;
    /** The addresses of the parts, 0 for none. */
    private long[][] blocks = new long[1][];
    /** A thinned part without entries, which is followed by an entry of zeros. 0 before the first sweep. */
    private long empty;
    private long[] emptyBlock = {};

    public DocumentColumn(IndexMemory memory, int entryBytes) {
        this.memory = memory;
        this.entryBytes = entryBytes;
        segment = memory.segment();
        memory.onClose(this::free);
    }

    public MemorySegment segment() {
        return segment;
    }

    /** Whether {@link #at} may be called for a document. */
    public boolean has(int document) {
        return part(document >>> PART_LOG) != 0;
    }

    private long part(int number) {
        int block = number >>> BLOCK_LOG;
        int place = number & (BLOCK_PARTS - 1);
        return block < blocks.length && blocks[block] != null && place < blocks[block].length ? blocks[block][place] : 0;
    }

    /** The address of an entry that {@link #make} has made. Zeros are there for a document that is gone. */
    public long at(int document) {
        long part = blocks[document >>> (PART_LOG + BLOCK_LOG)][document >>> PART_LOG & (BLOCK_PARTS - 1)];
        int place = document & (PART_DOCUMENTS - 1);
        return (part & THINNED) == 0 ? part + (long) place * entryBytes : thinned(part - THINNED, place);
    }

    private long thinned(long part, int place) {
        long map = part + (long) (place >>> 6) * MAP_ENTRY_BYTES;
        long bits = segment.get(LONG, map);
        if ((bits >>> place & 1) == 0) {
            return empty + MAP_BYTES;
        }
        int before = segment.get(INT, map + BEFORE) + Long.bitCount(bits & ((1L << place) - 1));
        return part + MAP_BYTES + (long) before * entryBytes;
    }

    /** Makes sure that a new document has an entry. Returns its address. */
    public long make(int document) {
        int number = document >>> PART_LOG;
        if (part(number) == 0) {
            place(number, memory.allocateOwn((long) entryBytes << PART_LOG));
        }
        return at(document);
    }

    private void place(int number, long part) {
        int block = number >>> BLOCK_LOG;
        int place = number & (BLOCK_PARTS - 1);
        if (block >= blocks.length) {
            blocks = Arrays.copyOf(blocks, Math.max(block + 1, blocks.length * 2));
        }
        long[] parts = blocks[block] == null ? new long[FIRST_PARTS] : blocks[block];
        if (place >= parts.length) {
            parts = Arrays.copyOf(parts, Math.min(BLOCK_PARTS, Math.max(place + 1, parts.length * 2)));
        }
        parts[place] = part;
        blocks[block] = parts;
    }

    // -- documents that are gone

    /** Frees the entries of documents that are gone, as part of a sweep. */
    public void sweep(Sweep sweep) {
        sweep(sweep, null);
    }

    /**
     * @param freeing gets the address of the entry of each document that is gone. It sets the entry to zero, because it may get it again
     */
    public void sweep(Sweep sweep, @Nullable LongConsumer freeing) {
        int[] next = new int[1];
        // new documents still come to the last part
        int end = sweep.end() >>> PART_LOG;
        sweep.add(() -> {
            for (int left = PARTS_OF_A_STEP; left > 0 && next[0] < end; left--) {
                next[0] = thin(next[0], sweep, freeing);
            }
            return next[0] >= end;
        });
    }

    /** Thins a part if this frees much. Returns the number of the next part to look at. */
    private int thin(int number, Sweep sweep, @Nullable LongConsumer freeing) {
        int block = number >>> BLOCK_LOG;
        if (block >= blocks.length || blocks[block] == null || blocks[block] == emptyBlock) {
            return (block + 1) << BLOCK_LOG;
        }
        long part = part(number);
        int first = number << PART_LOG;
        int present = 0;
        int staying = 0;
        for (int document = first; part != 0 && document < first + PART_DOCUMENTS; document += Long.SIZE) {
            long entries = present(part, document);
            long stay = sweep.kept().word(document);
            present += Long.bitCount(entries);
            staying += Long.bitCount(stay);
            for (long gone = entries & ~stay; freeing != null && gone != 0; gone &= gone - 1) {
                freeing.accept(at(document + Long.numberOfTrailingZeros(gone)));
            }
        }
        if (present > staying && (present - staying) * GONE_SHARE >= present) {
            try {
                replace(number, part, staying, sweep.kept());
            } catch (MemoryExhaustedException _) {
                // the next sweep tries again
            }
        }
        return number + 1;
    }

    /** Which of 64 documents have an entry. */
    private long present(long part, int document) {
        return (part & THINNED) == 0 ? -1L
                : segment.get(LONG, part - THINNED + (long) (document >>> 6 & ((PART_DOCUMENTS >>> 6) - 1)) * MAP_ENTRY_BYTES);
    }

    private void replace(int number, long part, int staying, DocumentSet kept) {
        if (empty == 0) {
            empty = memory.allocateOwn(MAP_BYTES + entryBytes);
            emptyBlock = new long[BLOCK_PARTS];
            Arrays.fill(emptyBlock, empty + THINNED);
        }
        long thinned = staying == 0 ? empty : memory.allocateOwn(MAP_BYTES + (long) staying * entryBytes);
        int first = number << PART_LOG;
        int copied = 0;
        for (int word = 0; word < PART_DOCUMENTS / Long.SIZE; word++) {
            int from = first + word * Long.SIZE;
            long staysHere = kept.word(from);
            if (staying > 0) {
                segment.set(LONG, thinned + (long) word * MAP_ENTRY_BYTES, staysHere);
                segment.set(LONG, thinned + (long) word * MAP_ENTRY_BYTES + BEFORE, copied);
            }
            for (long left = staysHere; left != 0; left &= left - 1) {
                long entry = at(from + Long.numberOfTrailingZeros(left));
                Layouts.copy(segment, entry, segment, thinned + MAP_BYTES + (long) copied * entryBytes, entryBytes);
                copied++;
            }
        }
        place(number, thinned + THINNED);
        free(part);
        if (staying == 0 && Arrays.equals(blocks[number >>> BLOCK_LOG], emptyBlock)) {
            blocks[number >>> BLOCK_LOG] = emptyBlock;
        }
    }

    private void free(long part) {
        long address = part & ~(long) THINNED;
        if (address != 0 && address != empty) {
            memory.freeOwn(address);
        }
    }

    private void free() {
        for (long[] parts : blocks) {
            for (int i = 0; parts != null && i < parts.length; i++) {
                free(parts[i]);
            }
        }
        if (empty != 0) {
            memory.freeOwn(empty);
        }
        blocks = new long[1][];
        empty = 0;
        emptyBlock = new long[0];
    }
}
