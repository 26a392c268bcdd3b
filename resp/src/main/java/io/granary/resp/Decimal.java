package io.granary.resp;

import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;

import java.lang.foreign.MemorySegment;

/** Writes integers as decimal digits without creating a String. */
public final class Decimal {
    /** The length of the longest text: {@code -9223372036854775808}. */
    static final int MAX_BYTES = 20;

    private static final long EIGHT_DIGITS = 100_000_000;
    private static final long ZEROS = 0x3030303030303030L;
    private static final long[] POWERS = powersOfTen();

    private Decimal() {}

    private static long[] powersOfTen() {
        long[] powers = new long[MAX_BYTES - 1];
        powers[0] = 1;
        for (int i = 1; i < powers.length; i++) {
            powers[i] = 10 * powers[i - 1];
        }
        return powers;
    }

    /** Writes the value at {@code at}. Returns the index after it. */
    static int write(long value, byte[] target, int at) {
        int end = at + length(value);
        long rest = negated(value);
        int i = end;
        do {
            long quotient = rest / 10;
            target[--i] = (byte) ('0' + (quotient * 10 - rest));
            rest = quotient;
        } while (rest != 0);
        if (value < 0) {
            target[at] = '-';
        }
        return end;
    }

    /** Writes the value at {@code at}, where {@value #MAX_BYTES} bytes may be overwritten. Returns the offset after it. */
    public static long write(long value, MemorySegment target, long at) {
        if (value >= EIGHT_DIGITS || value <= -EIGHT_DIGITS) {
            long end = write(value / EIGHT_DIGITS, target, at);
            setLong(target, end, eightDigits(Math.abs(value % EIGHT_DIGITS)) + ZEROS);
            return end + Long.BYTES;
        }
        long first = at + (value >>> Long.SIZE - 1);
        long digits = eightDigits(Math.abs(value));
        int zeros = Math.min(Long.BYTES - 1, Long.numberOfTrailingZeros(digits) / Byte.SIZE);
        setByte(target, at, (byte) '-');
        setLong(target, first, digits + ZEROS >>> Byte.SIZE * zeros);
        return first + Long.BYTES - zeros;
    }

    /** The digits of a number in the bytes of a word, the first in the lowest byte. Each step divides all parts of the word at once. */
    private static long eightDigits(long value) {
        long fours = value / 10_000 | value % 10_000 << Integer.SIZE;
        long hundreds = fours * 10_486 >>> 20 & 0x0000007F_0000007FL;
        long twos = hundreds | fours - 100 * hundreds << Short.SIZE;
        long tens = twos * 103 >>> 10 & 0x000F_000F_000F_000FL;
        return tens | twos - 10 * tens << Byte.SIZE;
    }

    /** The length of the value as text in bytes. */
    public static int length(long value) {
        long size = Math.abs(Math.max(value, -Long.MAX_VALUE)) | 1;
        // 1233 / 4096 is about the logarithm of 2
        int digits = (Long.SIZE - Long.numberOfLeadingZeros(size)) * 1233 >>> 12;
        return digits + (size >= POWERS[digits] ? 1 : 0) + (value < 0 ? 1 : 0);
    }

    /** The negative value of the number's magnitude. It always fits a long, while the magnitude of the smallest long does not. */
    private static long negated(long value) {
        return value < 0 ? value : -value;
    }
}
