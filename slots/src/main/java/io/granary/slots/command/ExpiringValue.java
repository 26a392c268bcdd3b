package io.granary.slots.command;

import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldEntry;
import java.util.function.Consumer;

/** A collection whose elements may expire, whatever its type is. The caller holds the slot's lock. */
public interface ExpiringValue {

    /** The expiry of an element that never expires. */
    long NO_EXPIRY = FieldEntry.NO_EXPIRY;

    /** The most expired elements that a command removes before other clients are served. */
    int REMOVED_AT_ONCE = 500;

    /** The record of the key. */
    long record();

    /** The keyed hash of the key. */
    long hash();

    /** The number of elements. Expired elements count until they are removed. */
    long size();

    /** Whether the value may contain an expired element. If this returns false, it certainly contains none. */
    boolean mayHaveExpired(long nowMs);

    /** Tells the store when the next element expires. Returns false if no element expires. */
    boolean noteDeadline();

    /**
     * Removes at most {@code max} expired elements. The visitor sees each element before its removal. Returns the number of removed
     * elements. In a large value, an element may stay for up to a second longer. The value may be empty afterwards.
     */
    int expire(long nowMs, int max, Consumer<PackedElement> visitor);
}
