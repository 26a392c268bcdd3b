package io.granary.slots.command;

import io.granary.slots.packed.ListpackBuilder;

/** Returns the data that a large value has beside its leaves, part by part. */
@FunctionalInterface
public interface PartSource {

    /** The source for a value without such data. */
    PartSource NONE = _ -> false;

    /** The source for a value with one part, which consists of two numbers. */
    static PartSource of(long first, long second) {
        return new PartSource() {
            private boolean written;

            @Override
            public boolean next(ListpackBuilder into) {
                if (written) {
                    return false;
                }
                into.add(first);
                into.add(second);
                written = true;
                return true;
            }
        };
    }

    /** Writes the next part, which has a few kilobytes, as a listpack. Returns false if there is no further part. */
    boolean next(ListpackBuilder into);
}
