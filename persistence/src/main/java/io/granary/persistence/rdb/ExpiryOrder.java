package io.granary.persistence.rdb;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * The order of the elements in a listpack of which some expire: the earliest expiry comes first, and elements without one are at the
 * end. The expiry is the last part of each element, and 0 stands for none.
 */
final class ExpiryOrder {

    private ExpiryOrder() {}

    /** The expiry of an element that consists of {@code step} listpack elements. */
    static long expiryMs(MemorySegment bytes, long element, int step) {
        return Listpack.integer(bytes, Listpack.skip(bytes, element, step - 1));
    }

    /** Appends the elements of a listpack in their order. */
    static void sort(MemorySegment bytes, int step, ListpackBuilder into) {
        EntryOrder.forEach(bytes, step, (one, other) -> Long.compareUnsigned(
                expiryMs(bytes, one, step) - 1, expiryMs(bytes, other, step) - 1), element -> into.copy(bytes, element, step));
    }

    /** Whether all expiries are valid times or 0, and are in order. Other servers read the earliest expiry from the first element. */
    static boolean isValid(MemorySegment bytes, int step) {
        long before = 0;
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            long expiry = Listpack.skip(bytes, at, step - 1);
            long expiryMs = Listpack.isInteger(bytes, expiry) ? Listpack.integer(bytes, expiry) : -1;
            if (expiryMs < 0 || Long.compareUnsigned(expiryMs - 1, before) < 0) {
                return false;
            }
            before = expiryMs - 1;
        }
        return true;
    }

    /** Replaces each expiry after {@link ElementExpiry#MS_MAX} by this limit. The listpack must be valid. Its order stays valid. */
    static void clamp(NativeBytes listpack, int step) {
        if (exceedsLimit(listpack.segment(), step)) {
            EntryOrder.rewrite(listpack, (bytes, into) -> {
                for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
                    into.copy(bytes, at, step - 1);
                    into.add(Math.min(expiryMs(bytes, at, step), ElementExpiry.MS_MAX));
                }
            });
        }
    }

    private static boolean exceedsLimit(MemorySegment bytes, int step) {
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, step)) {
            if (expiryMs(bytes, at, step) > ElementExpiry.MS_MAX) {
                return true;
            }
        }
        return false;
    }
}
