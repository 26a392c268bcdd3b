package io.granary.slots.command;

import java.util.Arrays;

/** A reusable list of the hashes of keys, which grows up to a limit. For one thread. */
public final class KeyHashes {

    private static final int COUNT_MAX = 1024;

    private long[] hashes = new long[8];
    private int count;

    /** Returns false if the list is full. */
    public boolean add(long hash) {
        if (count == COUNT_MAX) {
            return false;
        }
        if (count == hashes.length) {
            hashes = Arrays.copyOf(hashes, 2 * count);
        }
        hashes[count++] = hash;
        return true;
    }

    /** Returns false, and adds none, if they do not all fit. */
    public boolean addAll(KeyHashes more) {
        boolean fit = count + more.count <= COUNT_MAX;
        for (int i = 0; fit && i < more.count; i++) {
            add(more.hashes[i]);
        }
        return fit;
    }

    public int count() {
        return count;
    }

    public long get(int index) {
        return hashes[index];
    }

    public void clear() {
        count = 0;
    }
}
