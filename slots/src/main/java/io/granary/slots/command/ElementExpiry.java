package io.granary.slots.command;

import java.util.Locale;

/** Parses the expiry of an element: a field of a hash, or a member of a set. */
public final class ElementExpiry {

    /** The latest expiry that an element may have, as in Redis. Valkey has no such limit, so a later expiry from there becomes this one. */
    public static final long MS_MAX = (1L << 46) - 1;

    private ElementExpiry() {}

    /** Whether an argument is EX, PX, EXAT or PXAT. */
    public static boolean isOption(SlotCall call, int arg) {
        return call.is(arg, "EX") || call.is(arg, "EXAT") || call.is(arg, "PX") || call.is(arg, "PXAT");
    }

    /** The expiry that such an option and the next argument give, as unix time in milliseconds. */
    public static long ofOption(SlotCall call, int arg) {
        if (arg + 1 == call.argc()) {
            throw Errors.err("missing expire time");
        }
        long unitMs = call.is(arg, "EX") || call.is(arg, "EXAT") ? 1000 : 1;
        long baseMs = call.is(arg, "EX") || call.is(arg, "PX") ? call.nowMs() : 0;
        return ms(call, arg + 1, unitMs, baseMs);
    }

    /**
     * The expiry as unix time in milliseconds.
     *
     * @param unitMs the unit of the argument: 1, or 1000 for seconds
     * @param baseMs the time that is added: now, or 0 if the argument is a unix time
     */
    public static long ms(SlotCall call, int arg, long unitMs, long baseMs) {
        long time = call.integerArg(arg);
        if (time < 0) {
            throw Errors.err("invalid expire time, must be >= 0");
        }
        if (time > MS_MAX / unitMs || time * unitMs > MS_MAX - baseMs) {
            if (call.settings().streamed()) {
                return MS_MAX;
            }
            throw Errors.invalidExpireTime(call.request().toText(0).toLowerCase(Locale.ROOT));
        }
        return time * unitMs + baseMs;
    }
}
