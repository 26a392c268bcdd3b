package io.granary.modules.vector.graph;

import java.util.Arrays;

/** The numbers of the elements that a search has seen. */
final class NumberSet {

    private static final int INITIAL = 4096;

    /** A table that has grown is kept up to this size. */
    private static final int KEPT_MAX = 1 << 15;
    private static final int SCATTER = 0x9E3779B9;

    /** A table with free places, which are 0. A number lies at the place that its hash implies, or after it. */
    private int[] places = new int[INITIAL];

    private int size;

    int size() {
        return size;
    }

    void clear() {
        if (places.length > KEPT_MAX) {
            places = new int[INITIAL];
        } else if (size > 0) {
            Arrays.fill(places, 0);
        }
        size = 0;
    }

    /** Adds a number above 0; returns false if the set already has it. */
    boolean add(int number) {
        if (size * 2 >= places.length) {
            grow();
        }
        int at = place(number);
        while (places[at] != 0) {
            if (places[at] == number) {
                return false;
            }
            at = (at + 1) & (places.length - 1);
        }
        places[at] = number;
        size++;
        return true;
    }

    private int place(int number) {
        return (number * SCATTER) >>> Integer.numberOfLeadingZeros(places.length - 1);
    }

    private void grow() {
        int[] old = places;
        places = new int[old.length * 2];
        size = 0;
        for (int number : old) {
            if (number != 0) {
                add(number);
            }
        }
    }
}
