package io.granary.slots.command;

import java.util.Arrays;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * Chooses random elements for SPOP, SRANDMEMBER, HRANDFIELD and ZRANDMEMBER with a count. All elements have the same probability.
 * The chosen ranks are numbers on the Java heap, so a command chooses at most {@link #DRAWN_MAX} at once.
 */
public final class RandomRanks {

    /** The most ranks that a command chooses at once; they take 4 MB. */
    public static final int DRAWN_MAX = 1 << 19;

    /** To find an element of a tree by its rank costs about as much as so many steps from one element to the next. */
    private static final int STEPS_OF_A_SEARCH = 16;

    private RandomRanks() {}

    /** Whether a search for each chosen rank costs less than one walk over a large collection. */
    public static boolean areFew(long size, long count) {
        return count < size / STEPS_OF_A_SEARCH;
    }

    /**
     * Passes different ranks to a receiver, in ascending order. Above {@link #DRAWN_MAX}, each rank is decided on when it is its turn, so
     * that none has to be kept.
     *
     * @param count at most {@code size}
     */
    public static void forEach(RandomGenerator random, long size, long count, LongConsumer receiver) {
        if (count <= DRAWN_MAX) {
            for (long rank : distinct(random, size, (int) count)) {
                receiver.accept(rank);
            }
            return;
        }
        long missing = count;
        for (long rank = 0; missing > 0; rank++) {
            if (random.nextLong(size - rank) < missing) {
                receiver.accept(rank);
                missing--;
            }
        }
    }

    /**
     * Chooses different ranks and returns them in ascending order. If {@code count} is a large part of {@code size}, one pass
     * over all ranks chooses them. Otherwise duplicates are replaced by new random ranks.
     *
     * @param count at most {@code size}
     */
    public static long[] distinct(RandomGenerator random, long size, int count) {
        long[] drawn = new long[count];
        long left = size;
        int missing = count;
        if (count > size / 8) {
            for (long rank = 0; missing > 0; rank++, left--) {
                if (random.nextLong(left) < missing) {
                    drawn[count - missing] = rank;
                    missing--;
                }
            }
            return drawn;
        }
        int found = 0;
        while (found < count) {
            while (found < count) {
                drawn[found++] = random.nextLong(size);
            }
            Arrays.sort(drawn);
            found = withoutDuplicates(drawn);
        }
        return drawn;
    }

    /** Removes duplicates: moves the different ranks to the front and returns their number. */
    private static int withoutDuplicates(long[] sorted) {
        int kept = 1;
        for (int i = 1; i < sorted.length; i++) {
            if (sorted[i] != sorted[kept - 1]) {
                sorted[kept++] = sorted[i];
            }
        }
        return kept;
    }
}
