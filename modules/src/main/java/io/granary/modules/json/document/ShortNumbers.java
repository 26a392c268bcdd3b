package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * Arrays in which each number takes four bytes, such as vectors. All numbers keep their exact value and text.
 *
 * <p>There are two kinds. Programs that calculate with floats either print each float with few digits, such as 0.012345679, or first
 * convert it to a double, such as 0.012345679104328156. The first become decimals: digits below {@link #DIGITS_END}, a sign, and one of
 * {@value #EXPONENTS} successive exponents of ten, the lowest of which is in the header. The second become floats.
 *
 * <pre>
 * decimal   ((exponent - lowest exponent) * 2 + sign) * DIGITS_END + digits
 * </pre>
 */
final class ShortNumbers {

    /** The kind of an array of floats. The other kinds are the lowest exponents of decimals, which are below 0. */
    static final int FLOATS = Byte.MAX_VALUE;

    /** Shorter and longer arrays keep their usual form. */
    static final int COUNT_MIN = 8;
    static final int COUNT_MAX = 1 << 22;

    private static final long IS_SHORT = 1L << 62;
    private static final int KIND_SHIFT = 54;

    private static final int EXPONENTS = 12;

    /** So all decimals have a place in 32 bits. */
    private static final int DIGITS_END = 178_956_970;

    private ShortNumbers() {}

    // -- reading

    /** The digits of a decimal, with its sign. */
    static long digits(int code) {
        int digits = Integer.remainderUnsigned(code, DIGITS_END);
        return (Integer.divideUnsigned(code, DIGITS_END) & 1) == 0 ? digits : -digits;
    }

    static int exponent(int code, int lowest) {
        return lowest + (Integer.divideUnsigned(code, DIGITS_END) >>> 1);
    }

    static boolean isKind(int kind) {
        return kind == FLOATS || (kind >= Byte.MIN_VALUE && kind < 0);
    }

    // -- positions

    /**
     * The position of an element within a document. A byte of it does not tell its type, so the position does: it has a bit that no other
     * position has, the kind, the number of elements after it, and in the lower half where it begins.
     */
    static long position(long at, int kind, long following) {
        return IS_SHORT | (kind & 0xFFL) << KIND_SHIFT | following << Integer.SIZE | at;
    }

    static boolean isPosition(long at) {
        return at >= IS_SHORT;
    }

    /** Where an element begins. */
    static long place(long position) {
        return position & 0xFFFFFFFFL;
    }

    static int kind(long position) {
        return (byte) (position >>> KIND_SHIFT);
    }

    /** The position after an element: that of the next one, or the usual one after the array. */
    static long next(long position) {
        return (position >>> Integer.SIZE & (COUNT_MAX - 1)) == 0
                ? place(position) + Integer.BYTES : position - (1L << Integer.SIZE) + Integer.BYTES;
    }

    // -- writing

    /**
     * Writes the elements of an array at the end of a string, four bytes each. Returns their kind, or 0 if this is not possible; the string
     * then may have more bytes.
     *
     * @param array selects the string
     * @param first where the elements begin; they end with the string
     */
    static int write(Document array, long first, long count, NativeBytes string) {
        long end = string.length();
        int lowest = Byte.MAX_VALUE;
        boolean decimals = true;
        for (long at = first; at < end; at = array.end(at)) {
            if (array.type(at) != JsonType.NUMBER) {
                return 0;
            }
            decimals &= array.isDecimal(at) && Math.abs(array.digits(at)) < DIGITS_END;
            if (decimals && array.digits(at) != 0) {
                lowest = Math.min(lowest, array.exponent(at));
            }
        }
        // also for whole numbers
        lowest = Math.min(lowest, -1);
        MemorySegment into = string.resize(end + count * Integer.BYTES);
        array.at(string);
        return decimals && isKind(lowest) && writeDecimals(array, first, end, lowest, into) ? lowest
                : writeFloats(array, first, end, into) ? FLOATS : 0;
    }

    private static boolean writeDecimals(Document array, long first, long end, int lowest, MemorySegment into) {
        long place = end;
        for (long at = first; at < end; at = array.end(at)) {
            long digits = Math.abs(array.digits(at));
            int exponent = digits == 0 ? 0 : array.exponent(at) - lowest;
            for (; exponent >= EXPONENTS && digits < DIGITS_END; exponent--) {
                digits *= 10;
            }
            if (digits >= DIGITS_END) {
                return false;
            }
            into.set(INT, place, (exponent * 2 + (array.digits(at) < 0 ? 1 : 0)) * DIGITS_END + (int) digits);
            place += Integer.BYTES;
        }
        return true;
    }

    private static boolean writeFloats(Document array, long first, long end, MemorySegment into) {
        long place = end;
        for (long at = first; at < end; at = array.end(at)) {
            double number = array.number(at);
            if ((float) number != number) {
                return false;
            }
            into.set(INT, place, Float.floatToRawIntBits((float) number));
            place += Integer.BYTES;
        }
        return true;
    }
}
