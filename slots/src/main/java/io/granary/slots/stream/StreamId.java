package io.granary.slots.stream;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import io.granary.resp.Decimal;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The ID of a stream's entry: {@code <ms>-<sequence>}, two unsigned numbers of 64 bits.
 *
 * @param ms unix time in milliseconds, as a rule
 * @param sequence tells entries of the same millisecond apart
 */
public record StreamId(long ms, long sequence) implements Comparable<StreamId> {

    /** No entry has this ID. */
    public static final StreamId MIN = new StreamId(0, 0);

    public static final StreamId MAX = new StreamId(-1, -1);

    /** The space that {@link #write} needs: the longest text has 41 bytes, and its last digit is written as a word of eight. */
    public static final int TEXT_BYTES_MAX = 48;

    /** A number with at most this many digits cannot overflow. */
    private static final int SAFE_DIGITS = 18;

    private static final int ARGUMENT_BYTES_MAX = 127;

    private static final CommandException INVALID = Errors.err("Invalid stream ID specified as stream command argument");

    // -- order

    public static int compare(long ms, long sequence, long otherMs, long otherSequence) {
        int byTime = Long.compareUnsigned(ms, otherMs);
        return byTime != 0 ? byTime : Long.compareUnsigned(sequence, otherSequence);
    }

    @Override
    public int compareTo(StreamId other) {
        return compare(ms, sequence, other.ms, other.sequence);
    }

    public boolean isAfter(StreamId other) {
        return compareTo(other) > 0;
    }

    /** The next ID. After {@link #MAX} follows {@link #MIN}. */
    public StreamId next() {
        return sequence == -1 ? new StreamId(ms + 1, 0) : new StreamId(ms, sequence + 1);
    }

    /** The previous ID. Before {@link #MIN} comes {@link #MAX}. */
    public StreamId previous() {
        return sequence == 0 ? new StreamId(ms - 1, -1) : new StreamId(ms, sequence - 1);
    }

    // -- arguments

    /**
     * Parses an argument as an ID. {@code -} and {@code +} are the smallest and the greatest ID.
     *
     * @param missingSequence the sequence if the argument contains none
     */
    public static StreamId parse(Request request, int arg, long missingSequence) {
        if (request.length(arg) == 1) {
            byte only = request.at(arg, 0);
            if (only == '-' || only == '+') {
                return only == '-' ? MIN : MAX;
            }
        }
        return parseStrictly(request, arg, missingSequence);
    }

    /** Parses an argument as an ID that consists of numbers. */
    public static StreamId parseStrictly(Request request, int arg, long missingSequence) {
        return parseStrictly(request.bytes(), request.offset(arg), request.length(arg), missingSequence);
    }

    /** As the other method, for text anywhere in memory. */
    public static StreamId parseStrictly(MemorySegment bytes, long offset, int length, long missingSequence) {
        long end = offset + length;
        long dash = offset;
        while (dash < end && getByte(bytes, dash) != '-') {
            dash++;
        }
        if (length > ARGUMENT_BYTES_MAX) {
            throw INVALID;
        }
        long ms = number(bytes, offset, dash);
        return new StreamId(ms, dash == end ? missingSequence : number(bytes, dash + 1, end));
    }

    /**
     * Parses an argument {@code <ms>-*}, which lets the server choose the sequence. Returns an ID with these milliseconds.
     *
     * @return null for any other argument
     */
    static @Nullable StreamId parseWithoutSequence(Request request, int arg) {
        int length = request.length(arg);
        if (length < 3 || request.at(arg, length - 1) != '*' || request.at(arg, length - 2) != '-') {
            return null;
        }
        long offset = request.offset(arg);
        return new StreamId(number(request.bytes(), offset, offset + length - 2), 0);
    }

    private static long number(MemorySegment bytes, long from, long end) {
        if (end == from) {
            throw INVALID;
        }
        long value = 0;
        boolean plain = end - from <= SAFE_DIGITS;
        for (long at = from; plain && at < end; at++) {
            int digit = getByte(bytes, at) - '0';
            plain = digit >= 0 && digit <= 9;
            value = value * 10 + digit;
        }
        return plain ? value : Arguments.unsigned(bytes, from, (int) (end - from), INVALID);
    }

    // -- text

    /** Writes an ID as text to the beginning of {@link #TEXT_BYTES_MAX} bytes. Returns its length. */
    public static int write(long ms, long sequence, MemorySegment into) {
        long dash = writeUnsigned(ms, into, 0);
        setByte(into, dash, (byte) '-');
        return (int) writeUnsigned(sequence, into, dash + 1);
    }

    private static long writeUnsigned(long value, MemorySegment into, long at) {
        return value >= 0 ? Decimal.write(value, into, at)
                : Decimal.write(Long.remainderUnsigned(value, 10), into, Decimal.write(Long.divideUnsigned(value, 10), into, at));
    }

    /** The format for clients. */
    @Override
    public String toString() {
        return Long.toUnsignedString(ms) + '-' + Long.toUnsignedString(sequence);
    }
}
