package io.granary.lua;

/**
 * Counts the integer keys of a table to find the size of its array part. This is the largest power of two for which more than
 * half of the array would be used. Slice 0 counts the key 1, and slice n the keys above 2^(n-1) up to 2^n.
 */
final class IndexCounts {

    private static final int SLICES = 27;
    private static final int INDEX_MAX = 1 << (SLICES - 1);

    private final int[] slices = new int[SLICES];
    private int total;

    /** The slice of an index. It is also the logarithm of the next power of two. */
    static int slice(int index) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(index - 1);
    }

    /** Adds all used indexes of an array part. Returns their number. */
    int addArray(Object[] values) {
        int before = total;
        int index = 1;
        for (int slice = 0; index <= values.length; slice++) {
            int used = 0;
            for (int end = Math.min(1 << slice, values.length); index <= end; index++) {
                if (values[index - 1] != null) {
                    used++;
                }
            }
            slices[slice] += used;
            total += used;
        }
        return total - before;
    }

    /** Adds a key if it is an index. */
    void add(Object key) {
        if (key instanceof Double number) {
            double value = number;
            int index = (int) value;
            if (index == value && index > 0 && index <= INDEX_MAX) {
                slices[slice(index)]++;
                total++;
            }
        }
    }

    int bestArraySize() {
        int best = 0;
        int smaller = 0;
        for (int slice = 0; slice < SLICES && (1 << slice) / 2 < total && smaller < total; slice++) {
            smaller += slices[slice];
            if (slices[slice] > 0 && smaller > (1 << slice) / 2) {
                best = 1 << slice;
            }
        }
        return best;
    }

    /** The number of indexes up to a power of two. */
    int upTo(int size) {
        int count = 0;
        for (int slice = 0; slice < SLICES && 1 << slice <= size; slice++) {
            count += slices[slice];
        }
        return count;
    }
}
