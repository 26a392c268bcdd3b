package io.granary.modules.search.text;

import java.util.Arrays;

/** Sorts many numbers in steps: first short runs, then pairs of them, until one run is left. */
final class SortedRuns {

    /** The numbers of the first runs, and about those of a step. */
    private static final int RUN = 4096;

    private long[] numbers;
    private long[] merged;
    private final int count;
    private int run = 0;
    private int next;

    /** @param numbers may change */
    SortedRuns(long[] numbers, int count) {
        this.numbers = numbers;
        this.count = count;
        merged = new long[count];
    }

    /** Takes a step. Returns whether {@link #numbers} are sorted. */
    boolean step() {
        if (run == 0) {
            int end = Math.min(next + RUN, count);
            Arrays.sort(numbers, next, end);
            next = end;
            if (next == count) {
                next = 0;
                run = RUN;
            }
            return count <= RUN;
        }
        if (run >= count) {
            return true;
        }
        // a long pair takes longer than a step should, but merging is fast: a million numbers take two milliseconds
        int middle = Math.min(next + run, count);
        int end = (int) Math.min((long) next + 2L * run, count);
        merge(next, middle, end);
        next = end;
        if (next == count) {
            long[] before = numbers;
            numbers = merged;
            merged = before;
            next = 0;
            run *= 2;
        }
        return run >= count;
    }

    private void merge(int from, int middle, int end) {
        int one = from;
        int other = middle;
        for (int at = from; at < end; at++) {
            merged[at] = other == end || (one < middle && numbers[one] <= numbers[other]) ? numbers[one++] : numbers[other++];
        }
    }

    long[] numbers() {
        return numbers;
    }
}
