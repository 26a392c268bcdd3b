package io.granary.modules.vector.graph;

import java.util.Arrays;

/** A heap of numbers. The least one can be read and removed first. */
final class LongHeap {

    private static final int INITIAL = 256;

    private long[] numbers = new long[INITIAL];
    private int size;

    int size() {
        return size;
    }

    void clear() {
        size = 0;
    }

    /** The least number. The heap must not be empty. */
    long least() {
        return numbers[0];
    }

    void add(long number) {
        if (size == numbers.length) {
            numbers = Arrays.copyOf(numbers, size * 2);
        }
        int at = size++;
        while (at > 0) {
            int parent = (at - 1) >>> 1;
            if (numbers[parent] <= number) {
                break;
            }
            numbers[at] = numbers[parent];
            at = parent;
        }
        numbers[at] = number;
    }

    long removeLeast() {
        long least = numbers[0];
        long last = numbers[--size];
        if (size > 0) {
            replaceLeast(last);
        }
        return least;
    }

    /** Removes the least number, and adds another one. */
    void replaceLeast(long number) {
        int at = 0;
        for (int child = 1; child < size; child = 2 * at + 1) {
            if (child + 1 < size && numbers[child + 1] < numbers[child]) {
                child++;
            }
            if (number <= numbers[child]) {
                break;
            }
            numbers[at] = numbers[child];
            at = child;
        }
        numbers[at] = number;
    }
}
