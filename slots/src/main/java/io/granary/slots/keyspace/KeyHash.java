package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;

import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.TableMemory;
import io.granary.slots.tree.FieldHash;
import java.lang.foreign.MemorySegment;

/**
 * The keyed 64-bit hash that determines the places of keys in tables.
 *
 * <p>It belongs to the family of wyhash and rapidhash. It combines 16 bytes at a time with secrets, multiplies 64 by 64 bits, and
 * combines the two halves of the 128-bit product by exclusive or. Up to 16 bytes are read by two overlapping loads, so a short
 * key needs two multiplications and no loop. The last multiplication includes the length, because the overlapping loads alone
 * cannot distinguish {@code a} from {@code aaa}. The two secrets are chosen at random for each process. Neither they nor any hash
 * ever leave the process. So no client can send keys that all belong in the same place of the table (hash flooding).
 *
 * <p>Every database orders the same hashes differently: the <i>position</i> of a hash is its product with an odd number. Without
 * this, a program that copies keys in the order of SCAN would fill the other table from its beginning, and each new key would
 * have to pass all the full buckets.
 */
public final class KeyHash implements FieldHash {
    private static final long ODD_BITS_0 = 0x2d358dccaa6c78a5L;
    private static final long ODD_BITS_1 = 0x8bb84b93962eacc9L;

    private final long secret0;
    private final long secret1;
    private final long order;
    private final CursorMark cursors;

    /**
     * Creates the hash of a process.
     *
     * @param secret0 a number that clients cannot guess; {@code secret1} is another one
     * @param mark a third random number, which clients may learn
     */
    public KeyHash(long secret0, long secret1, long mark) {
        this(secret0 ^ ODD_BITS_0, secret1 ^ ODD_BITS_1, 1, new CursorMark(mark));
    }

    /** As the other one, for one process. */
    public KeyHash(long secret0, long secret1) {
        this(secret0, secret1, 0);
    }

    private KeyHash(long secret0, long secret1, long order, CursorMark cursors) {
        this.secret0 = secret0;
        this.secret1 = secret1;
        this.order = order;
        this.cursors = cursors;
    }

    /** Creates the memory for the tables of clients. Their hash has secrets that derive from these. */
    TableMemory clientTables(NativeMemory memory) {
        return new TableMemory(memory, fold(secret0, ODD_BITS_1), fold(secret1, ODD_BITS_0));
    }

    /** Marks the cursors that depend on this hash. */
    CursorMark cursors() {
        return cursors;
    }

    /** The same hash function with the order of the given database. */
    KeyHash forDatabase(int number) {
        long mixed = (number + 1) * ODD_BITS_0;
        mixed = (mixed ^ mixed >>> 32) * ODD_BITS_1;
        return new KeyHash(secret0, secret1, (mixed ^ mixed >>> 32) * ODD_BITS_0 | 1, cursors);
    }

    /** The odd number of this database. The position of a hash in a table is the upper half of their product. */
    long order() {
        return order;
    }

    /** The hash of a key. It is never 0. */
    @Override
    public long of(MemorySegment bytes, long offset, int length) {
        long a;
        long b;
        long seed = secret0;
        if (length > 16) {
            seed = block(bytes, offset, length, seed);
            a = getLong(bytes, offset + length - 16);
            b = getLong(bytes, offset + length - 8);
        } else if (length >= 8) {
            a = getLong(bytes, offset);
            b = getLong(bytes, offset + length - 8);
        } else if (length >= 4) {
            a = getInt(bytes, offset);
            b = getInt(bytes, offset + length - 4);
        } else if (length > 0) {
            a = (getByte(bytes, offset) & 0xFFL) << 16
                    | (getByte(bytes, offset + (length >> 1)) & 0xFF) << 8
                    | getByte(bytes, offset + length - 1) & 0xFF;
            b = 0;
        } else {
            a = 0;
            b = 0;
        }
        a ^= secret1;
        b ^= seed;
        long hash = fold(a * b ^ secret0 ^ length, Math.unsignedMultiplyHigh(a, b) ^ secret1);
        return hash == 0 ? 1 : hash;
    }

    private long block(MemorySegment bytes, long offset, int length, long start) {
        long seed = start;
        long at = offset;
        for (long last = offset + length - 16; at < last; at += 16) {
            seed = fold(getLong(bytes, at) ^ secret1, getLong(bytes, at + 8) ^ seed);
        }
        return seed;
    }

    private static long fold(long a, long b) {
        return a * b ^ Math.unsignedMultiplyHigh(a, b);
    }
}
