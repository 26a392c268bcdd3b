package io.granary.slots.roster;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.memory.MemoryExhaustedException;
import java.util.function.LongConsumer;

/**
 * An intrusive hash table with chaining and incremental rehashing. The caller owns the cells, and compares their keys.
 *
 * <p>The highest bits of a hash select its bucket, so the buckets of each size are in the order of the hashes. During a
 * resize, the hashes below a boundary are in the new array, and each change advances the boundary by a few buckets. So
 * a lookup reads one chain, the new array is cleared piece by piece, and a hash is a cursor that survives each resize.
 */
public final class CellTable {

    /** The bytes at the start of a cell that belong to the table: the next cell of the chain, and the hash. */
    public static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private static final int HASH = Long.BYTES;
    private static final long HASHES = 1L << Integer.SIZE;
    /** A table needs no array for so many cells. */
    private static final int CHAINED_MAX = 4;
    private static final int BITS_MIN = 3;
    /** Even, because two buckets merge when the table shrinks. A resize ends before the next one is due. */
    private static final int BUCKETS_PER_STEP = 16;

    private final TableMemory memory;
    private int size;
    /** The only bucket of a table without an array. Its address is {@link TableMemory#NONE}. */
    private long chain;
    private long array;
    private int bits;
    private long newArray;
    private int newBits;
    private long boundary;

    public CellTable(TableMemory memory) {
        this.memory = memory;
    }

    public int size() {
        return size;
    }

    public int hash(long cell) {
        return memory.getInt(cell + HASH);
    }

    /** A cell with this hash, or {@link TableMemory#NONE}. */
    public long first(int hash) {
        return seek(read(bucket(hash)), hash);
    }

    /** The next cell with the same hash, or {@link TableMemory#NONE}. */
    public long next(long cell) {
        return seek(read(cell), hash(cell));
    }

    private long seek(long from, int hash) {
        long cell = from;
        while (cell != NONE && hash(cell) != hash) {
            cell = read(cell);
        }
        return cell;
    }

    /** Adds a cell. This never fails. */
    public void add(long cell, int hash) {
        memory.setInt(cell + HASH, hash);
        push(cell);
        size++;
        resize();
    }

    public void remove(long cell) {
        long link = bucket(hash(cell));
        while (read(link) != cell) {
            link = read(link);
            if (link == NONE) {
                throw new IllegalStateException("the cell " + cell + " is not in the table");
            }
        }
        write(link, read(cell));
        size--;
        resize();
    }

    /**
     * Visits the cells of one bucket, and returns the next cursor. The first and the last cursor are 0. The table may change
     * between two calls: a scan visits each cell at most once, and visits all cells that stay.
     */
    public int scan(int cursor, LongConsumer visitor) {
        for (long cell = read(bucket(cursor)); cell != NONE; cell = read(cell)) {
            if (Integer.compareUnsigned(hash(cell), cursor) >= 0) {
                visitor.accept(cell);
            }
        }
        long position = Integer.toUnsignedLong(cursor);
        long width = HASHES >>> (position < boundary ? newBits : bits);
        return (int) ((position + width) & -width);
    }

    private long bucket(int hash) {
        long position = Integer.toUnsignedLong(hash);
        return position < boundary ? bucket(newArray, newBits, position) : bucket(array, bits, position);
    }

    private static long bucket(long array, int bits, long position) {
        return array + Long.BYTES * (position >>> (Integer.SIZE - bits));
    }

    private long read(long link) {
        return link == NONE ? chain : memory.getLong(link);
    }

    private void write(long link, long cell) {
        if (link == NONE) {
            chain = cell;
        } else {
            memory.setLong(link, cell);
        }
    }

    private void push(long cell) {
        long bucket = bucket(hash(cell));
        write(cell, read(bucket));
        write(bucket, cell);
    }

    private void resize() {
        if (size == 0) {
            free(newArray);
            replaceArray(NONE, 0);
        } else if (newArray != NONE) {
            advance();
        } else if (size > Math.max(CHAINED_MAX, 1L << bits)) {
            beginResize(Math.max(BITS_MIN, bits + 1));
        } else if (bits > BITS_MIN && size < (1L << bits) / 4) {
            beginResize(bits - 1);
        }
    }

    private void beginResize(int wantedBits) {
        try {
            newArray = memory.allocate((long) Long.BYTES << wantedBits);
            newBits = wantedBits;
        } catch (MemoryExhaustedException _) {
            // The table works with longer chains, and the next change tries again.
        }
    }

    private void advance() {
        long from = boundary;
        boundary = Math.min(HASHES, from + BUCKETS_PER_STEP * (HASHES >>> bits));
        for (long position = from; position < boundary; position += HASHES >>> newBits) {
            write(bucket(newArray, newBits, position), NONE);
        }
        for (long position = from; position < boundary; position += HASHES >>> bits) {
            for (long cell = read(bucket(array, bits, position)), next; cell != NONE; cell = next) {
                next = read(cell);
                push(cell);
            }
        }
        if (boundary == HASHES) {
            replaceArray(newArray, newBits);
        }
    }

    private void replaceArray(long replacement, int replacementBits) {
        free(array);
        array = replacement;
        bits = replacementBits;
        chain = NONE;
        newArray = NONE;
        boundary = 0;
    }

    private void free(long buckets) {
        if (buckets != NONE) {
            memory.free(buckets);
        }
    }
}
