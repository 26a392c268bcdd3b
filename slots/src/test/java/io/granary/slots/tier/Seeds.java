package io.granary.slots.tier;

import java.util.stream.LongStream;

/** The seeds of tests with the tag {@code seeded}. {@code -Dgranary.seed} sets the first one, and {@code -Dgranary.seeds} their number. */
public final class Seeds {

    private static final long FIRST = Long.getLong("granary.seed", 1);

    /** Soak plays so many times the seeds of a simulation. */
    private static final int SIMULATION_FACTOR = 30;

    static {
        System.out.println("granary.seed=" + FIRST);
    }

    private Seeds() {}

    public static long first() {
        return FIRST;
    }

    /** The seed for a row of a test's table. Row 1 gets the first seed. */
    public static long ofRow(long row) {
        return FIRST + row - 1;
    }

    /** Consecutive seeds from the first one on. The soak run has more of them, except with {@code -Dgranary.seeds=usual}. */
    public static long[] of(int usual, int inSoak) {
        int count = "usual".equals(System.getProperty("granary.seeds")) ? usual : Tier.size(usual, inSoak);
        return LongStream.range(FIRST, FIRST + Integer.getInteger("granary.seeds", count)).toArray();
    }

    /** The seeds of a simulation of the cluster protocol. The tier verify plays only one, so the test needs the tag {@code either}. */
    public static LongStream ofSimulation(int usual) {
        return ofSimulation(usual, SIMULATION_FACTOR * usual);
    }

    public static LongStream ofSimulation(int usual, int inSoak) {
        return LongStream.of(of(Tier.current() == Tier.VERIFY ? 1 : usual, inSoak));
    }
}
