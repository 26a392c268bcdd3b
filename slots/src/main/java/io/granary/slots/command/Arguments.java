package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Ascii;
import io.granary.slots.packed.DoubleParser;
import io.granary.slots.packed.IntegerText;
import java.lang.foreign.MemorySegment;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the arguments of a request. Invalid arguments get the same errors as in Redis. */
public final class Arguments {

    private static final int NUMBER_BYTES_MAX = 1 << 20;
    private static final int CURSOR_DIGITS_MAX = 20;
    private static final BigInteger CURSOR_END = BigInteger.ONE.shiftLeft(Long.SIZE);

    /**
     * The largest size of texts that are read together, because all of them lie on the Java heap at once. This is more than all
     * directives need, or all ACL rules with a long value.
     */
    private static final long TEXTS_BYTES_MAX = 8 * 1024 * 1024;

    /** The memory that each text needs in addition to its bytes. */
    private static final int TEXT_OVERHEAD_BYTES = 64;

    private Arguments() {}

    /** The arguments from {@code first} to the last as texts, with one character for each byte. */
    public static List<String> texts(Request request, int first) {
        List<String> texts = new ArrayList<>();
        long bytes = 0;
        for (int i = first; i < request.count(); i++) {
            bytes += request.length(i) + TEXT_OVERHEAD_BYTES;
            if (bytes > TEXTS_BYTES_MAX) {
                throw Errors.err("the arguments are longer than this command takes");
            }
            texts.add(request.toText(i));
        }
        return texts;
    }

    /** The length of the arguments from {@code first} to the last together. */
    public static long bytes(Request request, int first) {
        long bytes = 0;
        for (int i = first; i < request.count(); i++) {
            bytes += request.length(i);
        }
        return bytes;
    }

    /** Requires that the arguments from {@code first} to the last are pairs. */
    public static void requirePairs(Request request, int first, String fullName) {
        if ((request.count() - first) % 2 != 0) {
            throw Errors.wrongArity(fullName);
        }
    }

    /** The constant whose name is the argument, or null. */
    public static <E extends Enum<E>> @Nullable E named(Request request, int i, E[] constants) {
        for (E constant : constants) {
            if (request.is(i, constant.name())) {
                return constant;
            }
        }
        return null;
    }

    /** The constant whose name is the argument. Any other argument throws the given error. */
    public static <E extends Enum<E>> E named(Request request, int i, E[] constants, CommandException refusal) {
        E constant = named(request, i, constants);
        if (constant == null) {
            throw refusal;
        }
        return constant;
    }

    /** Whether the argument is the text of an integer. */
    public static boolean isInteger(Request request, int i) {
        return IntegerText.is(request.bytes(), request.offset(i), request.length(i));
    }

    /** A 64-bit integer, or {@code otherwise} for any other argument. */
    public static long integerOr(Request request, int i, long otherwise) {
        return isInteger(request, i) ? IntegerText.parse(request.bytes(), request.offset(i), request.length(i)) : otherwise;
    }

    /** A 64-bit integer. */
    public static long integer(Request request, int i) {
        return integer(request, i, Errors.NOT_AN_INTEGER);
    }

    /** A 64-bit integer. Any other argument throws the given error. */
    public static long integer(Request request, int i, CommandException refusal) {
        if (!isInteger(request, i)) {
            throw refusal;
        }
        return IntegerText.parse(request.bytes(), request.offset(i), request.length(i));
    }

    /** A 64-bit integer that is at least {@code least}. Any other argument throws an error with the given text. */
    public static long atLeast(long least, Request request, int i, String refusal) {
        if (!isInteger(request, i) || integer(request, i) < least) {
            throw Errors.err(refusal);
        }
        return integer(request, i);
    }

    /** A 64-bit integer from {@code least} to {@code most}. Any other argument throws the given error. */
    public static long between(long least, long most, Request request, int i, CommandException refusal) {
        long value = integer(request, i, refusal);
        if (value < least || value > most) {
            throw refusal;
        }
        return value;
    }

    /** Parses a number of elements, which is 0 or more. Any other argument gets the same error. */
    public static long count(Request request, int i) {
        return between(0, Long.MAX_VALUE, request, i, Errors.NOT_POSITIVE);
    }

    /** A number of elements whose sign has another meaning. */
    public static long signedCount(Request request, int i) {
        long value = integer(request, i);
        if (value == Long.MIN_VALUE) {
            throw Errors.err("value is out of range, value must between " + -Long.MAX_VALUE + " and " + Long.MAX_VALUE);
        }
        return value;
    }

    /** A 32-bit integer. */
    public static int integer32(Request request, int i) {
        long value = integer(request, i);
        if (value != (int) value) {
            throw Errors.err("value is out of range, value must between " + Integer.MIN_VALUE + " and " + Integer.MAX_VALUE);
        }
        return (int) value;
    }

    /** A 32-bit integer. Any other argument throws the given error. */
    public static int integer32(Request request, int i, CommandException refusal) {
        return (int) between(Integer.MIN_VALUE, Integer.MAX_VALUE, request, i, refusal);
    }

    /**
     * A cursor, which is an unsigned 64-bit integer. If the argument is not the text of an integer, it is parsed as strtoull
     * does.
     */
    public static long cursor(Request request, int i) {
        return unsigned(request.bytes(), request.offset(i), request.length(i), Errors.INVALID_CURSOR);
    }

    /**
     * An unsigned 64-bit integer. If the bytes are not the text of an integer, they are parsed as strtoull does. Anything else
     * throws the given error.
     */
    public static long unsigned(MemorySegment bytes, long offset, int length, CommandException refusal) {
        if (IntegerText.is(bytes, offset, length)) {
            long value = IntegerText.parse(bytes, offset, length);
            if (value < 0) {
                throw refusal;
            }
            return value;
        }
        String text = Layouts.text(bytes, offset, Math.min(length, NUMBER_BYTES_MAX));
        int at = 0;
        while (at < text.length() && Ascii.isSpace(text.charAt(at))) {
            at++;
        }
        boolean negative = at < text.length() && text.charAt(at) == '-';
        if (negative || at < text.length() && text.charAt(at) == '+') {
            at++;
        }
        while (at < text.length() - CURSOR_DIGITS_MAX && text.charAt(at) == '0') {
            at++;
        }
        String digits = text.substring(at);
        if (digits.isEmpty() || digits.length() > CURSOR_DIGITS_MAX || !digits.chars().allMatch(Ascii::isDigit)) {
            throw refusal;
        }
        BigInteger value = new BigInteger(digits);
        if (value.compareTo(CURSOR_END) >= 0) {
            throw refusal;
        }
        return negative ? -value.longValue() : value.longValue();
    }

    /** A double, parsed as strtod does. NaN is refused. */
    public static double decimal(Request request, int i) {
        return decimal(request, i, Errors.NOT_A_FLOAT);
    }

    /** A double. Any other argument throws the given error. */
    public static double decimal(Request request, int i, CommandException refusal) {
        double value = DoubleParser.parseStrictly(request.bytes(), request.offset(i), request.length(i));
        if (Double.isNaN(value)) {
            throw refusal;
        }
        return value;
    }
}
