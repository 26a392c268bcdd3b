package io.granary.gossip.simulation;

import io.granary.slots.tier.Tier;
import java.util.stream.LongStream;

/** The seeds of a simulation. {@code -Dgranary.seed} sets the first one, and {@code -Dgranary.seeds} their number. */
final class Seeds {

    /** {@code soak} plays this many times the seeds of a build. */
    private static final int SOAK_FACTOR = 30;

    private Seeds() {}

    /** Consecutive seeds: {@code count} in a build. */
    static LongStream first(int count) {
        long first = Long.getLong("granary.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("granary.seeds", Tier.current() == Tier.SOAK ? SOAK_FACTOR * count : count));
    }

    /** As {@link #first}. Unless a seed is chosen, the seeds that have found a bug before follow. */
    static LongStream firstAnd(int count, long... findings) {
        return LongStream.concat(first(count), Long.getLong("granary.seed") == null ? LongStream.of(findings) : LongStream.empty());
    }
}
