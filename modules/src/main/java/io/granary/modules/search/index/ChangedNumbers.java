package io.granary.modules.search.index;

import java.util.function.Consumer;

/**
 * The latest keys of which only numbers have changed. The indexes take them in groups: each key needs a few places of the memory that are
 * not in the processor's cache, and the processor can wait for those of all keys at the same time.
 */
final class ChangedNumbers {

    private static final int KEYS_MAX = 16;

    private final String[] keys = new String[KEYS_MAX];
    private int count;
    private long touched;

    /** Adds a key. There must be room: see {@link #areFull}. */
    void add(String key) {
        keys[count++] = key;
    }

    boolean areFull() {
        return count == KEYS_MAX;
    }

    /** Removes all keys, and gives them to the caller in their order. */
    void take(IndexesByPrefix indexes, Consumer<String> taker) {
        if (count == 0) {
            return;
        }
        // Among many indexes, the keys of the others are not loaded ahead.
        for (Index index : indexes.candidates(keys[0])) {
            touched += index.touch(keys, count);
        }
        int taken = count;
        count = 0;
        for (int i = 0; i < taken; i++) {
            taker.accept(keys[i]);
        }
    }

    void clear() {
        count = 0;
    }

    /** The sum of all values that were loaded. It keeps the compiler from removing the reads. */
    long touched() {
        return touched;
    }
}
