package io.granary.slots.hash;

import io.granary.slots.command.SlotCall;

/**
 * The expiry that HGETEX and HSETEX give fields.
 *
 * @param given whether there is such an option
 * @param word whether it is the option without a time: PERSIST or KEEPTTL
 * @param expiryMs unix time, or {@link HashValue#NO_EXPIRY}
 */
record FieldExpiryOption(boolean given, boolean word, long expiryMs) {

    static final FieldExpiryOption NONE = new FieldExpiryOption(false, false, HashValue.NO_EXPIRY);

    /** Whether the option gives a time. */
    boolean hasTime() {
        return given && !word;
    }

    /** Whether the expiry has passed, so that the fields are removed at once. */
    boolean isPast(SlotCall call) {
        return hasTime() && expiryMs <= call.nowMs() && call.mayRemoveExpired();
    }
}
