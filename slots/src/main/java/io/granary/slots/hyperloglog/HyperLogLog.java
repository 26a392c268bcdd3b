package io.granary.slots.hyperloglog;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The string of a HyperLogLog: 16 bytes of header, then 16384 registers.
 *
 * <pre>
 * HYLL  form (1)  0 0 0  cardinality (8, its highest bit is set if it has to be computed anew)
 * </pre>
 *
 * The dense form has six bits for each register, the lowest of them first. The sparse form has runs of equal registers:
 *
 * <pre>
 * 00rrrrrr            r + 1 registers of 0
 * 01rrrrrr rrrrrrrr   r + 1 registers of 0
 * 1vvvvvrr            r + 1 registers of v + 1
 * </pre>
 *
 * To get the same bytes as Redis, this class also performs the same steps as Redis: see {@link #raise}.
 */
public final class HyperLogLog {
    static final CommandException CORRUPTED = new CommandException("INVALIDOBJ Corrupted HLL object detected");

    static final int HEADER_BYTES = 16;
    static final int DENSE_BYTES = HEADER_BYTES + Registers.COUNT * 6 / Byte.SIZE;
    /** The longest sparse form: a run of two bytes for every register. */
    static final int SPARSE_BYTES_MAX = HEADER_BYTES + 2 * Registers.COUNT;

    private static final int MAGIC = 'H' | 'Y' << 8 | 'L' << 16 | 'L' << 24;
    private static final int FORM = 4;
    private static final int DENSE = 0;
    private static final int SPARSE = 1;
    private static final int CARDINALITY = 8;
    private static final long STALE = 1L << 63;

    private static final int LONG_ZEROS = 0x40;
    private static final int VALUES = 0x80;
    private static final int SHORT_RUN_MAX = 64;
    private static final int VALUE_RUN_MAX = 4;
    private static final int SPARSE_VALUE_MAX = 32;
    /** The number of runs that are checked for an equal neighbour after a change. */
    private static final int MERGED_RUNS = 5;
    private static final int BYTE_MASK = 0xFF;
    private static final int REGISTER_MASK = 0x3F;

    /** The highest bit of each of eight packed registers, which are in the upper six bytes of a number. */
    private static final long PACKED_HIGH_BITS = 0x8208208208200000L;
    private static final long HIGH_BITS = 0x8080808080808080L;

    private final MemorySegment bytes;
    private final long offset;
    private int length;

    /** @param bytes start with a valid header. To raise registers, there must be room for {@link #room} bytes */
    HyperLogLog(MemorySegment bytes, long offset, int length) {
        this.bytes = bytes;
        this.offset = offset;
        this.length = length;
    }

    /** Writes a HyperLogLog without elements. */
    static HyperLogLog empty(MemorySegment bytes) {
        bytes.asSlice(0, HEADER_BYTES).fill((byte) 0);
        setInt(bytes, 0, MAGIC);
        setByte(bytes, FORM, (byte) SPARSE);
        HyperLogLog empty = new HyperLogLog(bytes, 0, HEADER_BYTES + 2);
        empty.writeRun(HEADER_BYTES, 0, Registers.COUNT);
        return empty;
    }

    /** Whether a string has the header and the length of a HyperLogLog. */
    static boolean isOne(MemorySegment bytes, long offset, long length) {
        if (length < HEADER_BYTES || getInt(bytes, offset) != MAGIC) {
            return false;
        }
        int form = getByte(bytes, offset + FORM);
        return form == SPARSE || (form == DENSE && length == DENSE_BYTES);
    }

    /** The registers in a string, one in each byte. Null if the string is no valid HyperLogLog. */
    public static byte @Nullable [] registersOf(MemorySegment bytes, long offset, long length) {
        try {
            return isOne(bytes, offset, length) ? new HyperLogLog(bytes, offset, (int) length).registers() : null;
        } catch (CommandException _) {
            return null;
        }
    }

    /**
     * The maximum length of a sparse HyperLogLog: {@code hll-sparse-max-bytes}, or the length of the longest sparse form if
     * that is less.
     */
    static int sparseBytesMax(SlotCall call) {
        return (int) Math.min(SPARSE_BYTES_MAX, call.settings().limits().sparseHyperLogLogBytes());
    }

    /** The memory that a HyperLogLog of this length may need when its registers are raised. */
    static int room(int length, int sparseBytesMax) {
        return Math.max(DENSE_BYTES, Math.max(length, sparseBytesMax));
    }

    MemorySegment bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    boolean isDense() {
        return at(FORM) == DENSE;
    }

    private int at(int index) {
        return getByte(bytes, offset + index) & BYTE_MASK;
    }

    private void at(int index, int value) {
        setByte(bytes, offset + index, (byte) value);
    }

    // ---- the cardinality in the header ----

    /** The last computed cardinality. It is negative if registers have changed since. */
    long knownCardinality() {
        return getLong(bytes, offset + CARDINALITY);
    }

    void knownCardinality(long cardinality) {
        setLong(bytes, offset + CARDINALITY, cardinality);
    }

    /** Marks the stored cardinality as outdated. */
    void changed() {
        knownCardinality(knownCardinality() | STALE);
    }

    long cardinality() {
        if (isDense()) {
            return Registers.cardinality(registers());
        }
        int[] histogram = new int[Registers.VALUES];
        visit((_, count, value) -> histogram[value] += count);
        return Registers.cardinality(histogram);
    }

    // ---- all registers ----

    /** Receives runs of equal registers in ascending order. */
    interface RunVisitor {
        void run(int first, int count, int value);
    }

    /** Visits all registers. Throws {@link #CORRUPTED} if their number is wrong. */
    void visit(RunVisitor visitor) {
        if (isDense()) {
            for (int register = 0; register < Registers.COUNT; register++) {
                visitor.run(register, 1, dense(register));
            }
            return;
        }
        int register = 0;
        int at = HEADER_BYTES;
        while (at < length) {
            int count = count(at);
            if (register + count > Registers.COUNT) {
                throw CORRUPTED;
            }
            visitor.run(register, count, value(at));
            register += count;
            at += width(at);
        }
        if (register != Registers.COUNT || at != length) {
            throw CORRUPTED;
        }
    }

    byte[] registers() {
        byte[] registers = new byte[Registers.COUNT];
        mergeInto(registers);
        return registers;
    }

    /** Raises each register of {@code largest} to the value of the register here, if that is larger. */
    void mergeInto(byte[] largest) {
        if (isDense()) {
            for (int first = 0; first < Registers.COUNT; first += Long.BYTES) {
                Registers.EIGHT.set(largest, first, larger((long) Registers.EIGHT.get(largest, first), eightFrom(first)));
            }
            return;
        }
        visit((first, count, value) -> {
            for (int i = first; value > 0 && i < first + count; i++) {
                largest[i] = (byte) Math.max(largest[i], value);
            }
        });
    }

    // ---- the dense form ----

    /** The larger one of each pair of bytes, which are below 128. */
    private static long larger(long one, long other) {
        long atLeast = ((one | HIGH_BITS) - other) & HIGH_BITS;
        return other ^ ((one ^ other) & (atLeast - (atLeast >>> 7)));
    }

    /** Spreads the six bytes of eight registers. It reads the two bytes before them, because the string may end after them. */
    private long eightFrom(int first) {
        long bits = getLong(bytes, offset + HEADER_BYTES - 2 + (first >>> 3) * 6L) >>> 16;
        bits = (bits & 0xFFFFFFL) | (bits >>> 24 << 32);
        bits = (bits & 0x00000FFF00000FFFL) | ((bits & 0x00FFF00000FFF000L) << 4);
        return (bits & 0x003F003F003F003FL) | ((bits & 0x0FC00FC00FC00FC0L) << 2);
    }

    /** Raises each register to that of another HyperLogLog, eight at a time. Both have the dense form. */
    void raiseTo(HyperLogLog other) {
        for (int at = HEADER_BYTES - 2; at < DENSE_BYTES - 2; at += 6) {
            long own = getLong(bytes, offset + at);
            long theirs = getLong(other.bytes, other.offset + at) & ~0xFFFFL;
            long restAtLeast = (own | PACKED_HIGH_BITS) - (theirs & ~PACKED_HIGH_BITS);
            long smaller = ((~own & theirs) | ~((own ^ theirs) | restAtLeast)) & PACKED_HIGH_BITS;
            if (smaller != 0) {
                setLong(bytes, offset + at, own ^ ((own ^ theirs) & ((smaller << 1) - (smaller >>> 5))));
            }
        }
    }

    /** Replaces all registers, in the dense form. */
    void setDense(byte[] registers) {
        at(FORM, DENSE);
        length = DENSE_BYTES;
        for (int first = 0; first < Registers.COUNT; first += Long.BYTES) {
            long bits = (long) Registers.EIGHT.get(registers, first);
            bits = (bits & 0x003F003F003F003FL) | ((bits & 0x3F003F003F003F00L) >>> 2);
            bits = (bits & 0x00000FFF00000FFFL) | ((bits & 0x0FFF00000FFF0000L) >>> 4);
            bits = (bits & 0xFFFFFFL) | (bits >>> 32 << 24);
            long at = offset + HEADER_BYTES + (first >>> 3) * 6L;
            setInt(bytes, at, (int) bits);
            setInt(bytes, at + 2, (int) (bits >>> 16));
        }
    }

    private int dense(int register) {
        int bit = register * 6;
        int at = HEADER_BYTES + bit / Byte.SIZE;
        int shift = bit % Byte.SIZE;
        int word = shift > 2 ? at(at) | at(at + 1) << Byte.SIZE : at(at);
        return word >>> shift & REGISTER_MASK;
    }

    private void dense(int register, int value) {
        int bit = register * 6;
        int at = HEADER_BYTES + bit / Byte.SIZE;
        int shift = bit % Byte.SIZE;
        at(at, (at(at) & ~(REGISTER_MASK << shift)) | value << shift);
        if (shift > 2) {
            int low = Byte.SIZE - shift;
            at(at + 1, (at(at + 1) & ~(REGISTER_MASK >>> low)) | value >>> low);
        }
    }

    /** Converts the sparse form to the dense form. */
    void makeDense() {
        if (!isDense()) {
            setDense(registers());
        }
    }

    // ---- the sparse form ----

    /** The number of registers in a run. */
    private int count(int at) {
        if (at >= length || at + width(at) > length) {
            throw CORRUPTED;
        }
        int code = at(at);
        if (code >= VALUES) {
            return (code & 3) + 1;
        }
        return code < LONG_ZEROS ? code + 1 : ((code & REGISTER_MASK) << Byte.SIZE | at(at + 1)) + 1;
    }

    private int value(int at) {
        return at(at) < VALUES ? 0 : (at(at) >>> 2 & 0x1F) + 1;
    }

    /** The length of a run in bytes. */
    private int width(int at) {
        return at(at) >>> 6 == 1 ? 2 : 1;
    }

    /** The length of a new run in bytes. */
    private static int width(int value, int count) {
        return count == 0 ? 0 : value == 0 && count > SHORT_RUN_MAX ? 2 : 1;
    }

    /** Writes a run unless it has no registers. Returns the end of the run. */
    private int writeRun(int at, int value, int count) {
        int width = width(value, count);
        if (width == 2) {
            at(at, LONG_ZEROS | (count - 1) >>> Byte.SIZE);
            at(at + 1, count - 1);
        } else if (width == 1) {
            at(at, value == 0 ? count - 1 : VALUES | (value - 1) << 2 | (count - 1));
        }
        return at + width;
    }

    /** The result of {@link #raise} in the sparse form. */
    private enum Raised { NO, YES, NEEDS_ROOM }

    /**
     * Raises a register to {@code value} if it is smaller. Returns whether it was. In the sparse form, the run of the register
     * is split. Then equal neighbours are merged, beginning with the run before it: as in Redis, only five runs are checked. If
     * the value or the new length is too large for the sparse form, the dense form replaces it.
     */
    boolean raise(int register, int value, int sparseBytesMax) {
        if (!isDense()) {
            Raised raised = value > SPARSE_VALUE_MAX ? Raised.NEEDS_ROOM : raiseSparse(register, value, sparseBytesMax);
            if (raised != Raised.NEEDS_ROOM) {
                return raised == Raised.YES;
            }
            makeDense();
        }
        if (dense(register) >= value) {
            return false;
        }
        dense(register, value);
        return true;
    }

    /** The value of a register. */
    int get(int register) {
        if (isDense()) {
            return dense(register);
        }
        int at = HEADER_BYTES;
        for (int end = count(at); register >= end; end += count(at)) {
            at += width(at);
        }
        return value(at);
    }

    private Raised raiseSparse(int register, int value, int sparseBytesMax) {
        int before = HEADER_BYTES;
        int at = HEADER_BYTES;
        int end = count(at);
        while (register >= end) {
            before = at;
            at += width(at);
            end += count(at);
        }
        int old = value(at);
        if (old >= value) {
            return Raised.NO;
        }
        int left = register - end + count(at);
        int right = end - 1 - register;
        int added = width(old, left) + 1 + width(old, right) - width(at);
        if (added > 0 && length + added > sparseBytesMax) {
            return Raised.NEEDS_ROOM;
        }
        int behind = at + width(at);
        Segments.copy(bytes, offset + behind, bytes, offset + behind + added, length - behind);
        length += added;
        writeRun(writeRun(writeRun(at, old, left), value, 1), old, right);
        mergeRuns(before);
        return Raised.YES;
    }

    /** The runs as PFDEBUG DECODE shows them. */
    String sparseText() {
        StringBuilder text = new StringBuilder();
        for (int at = HEADER_BYTES; at < length; at += width(at)) {
            text.append(text.isEmpty() ? "" : " ");
            if (value(at) > 0) {
                text.append("v:").append(value(at)).append(',').append(count(at));
            } else {
                text.append(width(at) == 1 ? "z:" : "Z:").append(count(at));
            }
        }
        return text.toString();
    }

    private void mergeRuns(int from) {
        int at = from;
        for (int i = 0; i < MERGED_RUNS && at < length; i++) {
            boolean merges = value(at) > 0 && at + 1 < length && value(at) == value(at + 1)
                    && count(at) + count(at + 1) <= VALUE_RUN_MAX;
            if (merges) {
                writeRun(at, value(at), count(at) + count(at + 1));
                Segments.copy(bytes, offset + at + 2, bytes, offset + at + 1, length - at - 2);
                length--;
            } else {
                at += width(at);
            }
        }
    }
}
