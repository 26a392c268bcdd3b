package io.granary.node.features.following;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** The history of a server in a test: each slot has the same endless row of units, which each runner can compute again. */
record TestSource(long seed) {

    /** The place of a unit in the history. */
    static long position(long unit) {
        return unit * 3 + 1;
    }

    /** The unit behind a position; 0 behind the beginning. */
    static long unitAfter(long position) {
        return position == 0 ? 0 : (position - 1) / 3 + 1;
    }

    private boolean isTransaction(int slot, long unit) {
        return new SplittableRandom(seed ^ (slot * 1_000_003L) ^ unit).nextInt(3) == 0;
    }

    /** The requests of a unit: it appends its number to a list, and a third of them also adds it to a counter. */
    String unit(int slot, String tag, long unit) {
        String push = "RPUSH {" + tag + "}list " + unit + "\r\n";
        return isTransaction(slot, unit) ? "MULTI\r\n" + push + "INCRBY {" + tag + "}sum " + unit + "\r\nEXEC\r\n" : push;
    }

    /** What the list of a slot contains after so many units. */
    static List<String> list(long units) {
        List<String> numbers = new ArrayList<>();
        for (long unit = 0; unit < units; unit++) {
            numbers.add(Long.toString(unit));
        }
        return numbers;
    }

    /** The counter of a slot after so many units. */
    long sum(int slot, long units) {
        long sum = 0;
        for (long unit = 0; unit < units; unit++) {
            sum += isTransaction(slot, unit) ? unit : 0;
        }
        return sum;
    }
}
