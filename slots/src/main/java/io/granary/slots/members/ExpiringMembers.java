package io.granary.slots.members;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.ExpiringValue;
import java.lang.foreign.MemorySegment;

/** The hash, set or sorted set of a key, as the commands of this package read and change it. */
public interface ExpiringMembers extends ExpiringValue {

    /** The earlier one of two expiries, each of which may be missing. */
    static long earlier(long oneMs, long otherMs) {
        // without an expiry, the number is the highest if it is unsigned
        return Long.compareUnsigned(oneMs, otherMs) < 0 ? oneMs : otherMs;
    }

    /** Whether no member is left, not even an expired one. */
    default boolean isEmpty() {
        return size() == 0;
    }

    /** Finds a member, perhaps also an expired one. Afterwards, {@link #expiryMs} returns its expiry until the value changes. */
    boolean find(MemorySegment member, long offset, int length);

    /** The expiry of the found member as unix time in milliseconds, or {@link #NO_EXPIRY}. */
    long expiryMs();

    /** Changes the expiry of a member, which must exist. Its bytes must not belong to this value. */
    void expire(MemorySegment member, long offset, int length, long expiryMs, CollectionLimits limits);

    /** Removes a member. Returns whether it existed. The value may be empty afterwards. */
    boolean remove(MemorySegment member, long offset, int length);
}
