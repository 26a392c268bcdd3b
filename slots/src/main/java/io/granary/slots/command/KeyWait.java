package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.DoubleParser;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * Describes a blocked client: the keys that it waits for, and how its blocking command continues. After the timeout, the client gets a null
 * array.
 *
 * @param firstKey the first argument that is a key
 * @param behindKeys the argument behind the last key
 * @param type the type of value that the command takes
 * @param timeoutMs the longest wait; 0 for no limit
 * @param again runs the command again when a key may have data. It runs on another thread, with a copy of the request. If it
 *     finds no data, the client continues to wait
 * @param endsWithoutValue whether {@code again} also runs when a key is removed or gets another type, so that the command can
 *     return an error
 * @param terms what decides beside the keys whether {@code again} finds data, or null. If a client finds none, the clients with equal
 *     terms and keys do not try
 * @param againAtMs for a wait with terms: unix time at which {@code again} runs even if no key has changed; 0 for never
 * @param resolved the arguments as they were meant when the client was blocked; {@code $} would mean something else later
 */
public record KeyWait(
        int firstKey, int behindKeys, ValueType type, long timeoutMs, Body<SlotCall> again, boolean endsWithoutValue,
        @Nullable Object terms, long againAtMs, Arguments resolved) {

    /** Copies an argument of the blocked request. */
    @FunctionalInterface
    public interface Arguments {

        byte[] copy(Request request, int argument);
    }

    private static final double MS_PER_SECOND = 1000;
    private static final int LONG_DOUBLE_EXPONENT_MAX = 4932;
    private static final int DIGITS_MAX = 5000;

    /** As the other constructor, for a request that always means the same, and a client that continues to wait when a key is removed. */
    public KeyWait(int firstKey, int behindKeys, ValueType type, long timeoutMs, Body<SlotCall> again) {
        this(firstKey, behindKeys, type, timeoutMs, again, false, null, 0, Request::toBytes);
    }

    /** The arguments with which the client can be blocked again, as if it had been all the time. */
    public byte[][] arguments(Request request) {
        byte[][] arguments = new byte[request.count()][];
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = resolved.copy(request, i);
        }
        return arguments;
    }

    /** Parses argument {@code arg} as a timeout in seconds. Returns milliseconds, rounded up; 0 means no limit. */
    public static long timeoutMs(SlotCall call, int arg) {
        double ms = Math.ceil(seconds(call, arg) * MS_PER_SECOND);
        if (ms < 0) {
            throw Errors.err("timeout is negative");
        }
        if (ms > Long.MAX_VALUE - call.nowMs()) {
            throw Errors.err("timeout is out of range");
        }
        return (long) ms;
    }

    /** Redis parses the number as a long double. Its range is that of a double with 15 bits for the exponent instead of 11. */
    private static double seconds(SlotCall call, int arg) {
        double seconds = call.request().length(arg) > DIGITS_MAX ? Double.NaN
                : DoubleParser.parseStrictly(call.request().bytes(), call.request().offset(arg), call.request().length(arg));
        if (!Double.isNaN(seconds)) {
            return seconds;
        }
        try {
            BigDecimal exact = new BigDecimal(call.request().toText(arg, DIGITS_MAX + 1));
            int exponent = exact.precision() - exact.scale();
            if (Math.abs(exponent) <= LONG_DOUBLE_EXPONENT_MAX) {
                return exact.signum() * (exponent > 0 ? Double.POSITIVE_INFINITY : Double.MIN_VALUE);
            }
        } catch (NumberFormatException _) {
            // not a number at all
        }
        throw Errors.err("timeout is not a float or out of range");
    }
}
