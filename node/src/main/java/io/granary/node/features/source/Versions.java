package io.granary.node.features.source;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Numbers for changes that grow with each change of a key, also when another node has become its primary.
 *
 * <p>The upper bits are the config epoch of the node. A node that takes over a slot always has a higher one than the earlier owner, so
 * the clocks of the nodes do not matter. The lower bits are the time in units of 16 microseconds, and at least one more than in the
 * change before. A site of a pair adds a number to its config epochs, so that they are above those of the site that was active before.
 *
 * <p>After a restart, the clock may show a time before the earlier changes. So snapshots contain the latest number, and the log
 * contains the numbers of the changes since then. A node that loads or repeats them goes on from the highest one.
 */
final class Versions {

    private static final int TIME_BITS = 47;
    private static final long EPOCH_MAX = (1L << (Long.SIZE - 1 - TIME_BITS)) - 1;
    private static final int MICROS_PER_UNIT = 16;
    /** The beginning of the year 2020, in microseconds. With it the time fits until the year 2091. */
    private static final long BEGIN_MICROS = 1_577_836_800_000_000L;

    private final AtomicLong latest;
    private final LongSupplier epoch;
    private final LongSupplier unixMicros;

    /** @param latest the highest number so far */
    Versions(AtomicLong latest, LongSupplier epoch, LongSupplier unixMicros) {
        this.latest = latest;
        this.epoch = epoch;
        this.unixMicros = unixMicros;
    }

    long next() {
        long time = ((unixMicros.getAsLong() - BEGIN_MICROS) / MICROS_PER_UNIT) & ((1L << TIME_BITS) - 1);
        long now = Math.min(epoch.getAsLong(), EPOCH_MAX) << TIME_BITS | time;
        return latest.updateAndGet(before -> Math.max(before + 1, now));
    }
}
