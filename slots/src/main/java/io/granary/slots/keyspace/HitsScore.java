package io.granary.slots.keyspace;

/**
 * The score of the policies {@code allkeys-hits} and {@code volatile-hits}: an estimate of the memory and time that a key's next hit costs.
 * It is {@code bytes * idle time / (uses + 1)^1.5}. Only ratios matter, so the score has no constant that depends on how fast a cache
 * turns over. Only one thread may use an instance.
 *
 * <p>By this rule alone, a huge value among small ones would be evicted even if clients read it all the time. So a size counts only
 * up to about eight times the usual one. With all uses, each key may then be idle for as long as a usual key without any.
 */
final class HitsScore {

    /** About {@code 24 / (uses + 1)^1.5}. */
    private static final int[] WEIGHT_BY_USES = {24, 8, 5, 3};

    private static final int SIZE_RATIO_MAX = WEIGHT_BY_USES[0] / WEIGHT_BY_USES[HitsClock.USES_MAX];
    private static final double AVERAGED_KEYS = 256;
    private static final double LIMIT_TOLERANCE = 0.2;

    /** The moving average of the sampled sizes. Each is limited as above, so that a huge value does not raise its own limit. */
    private double usualBytes = 64;

    /** Follows the average in steps, because {@link Eviction} skips each candidate whose score has fallen since its sample. */
    private int bytesMax = (int) (SIZE_RATIO_MAX * usualBytes);

    /** Notes the size of a random key. */
    void sampled(int bytes) {
        usualBytes += (limited(bytes) - usualBytes) / AVERAGED_KEYS;
        double exact = SIZE_RATIO_MAX * usualBytes;
        if (Math.abs(exact - bytesMax) > LIMIT_TOLERANCE * bytesMax) {
            bytesMax = (int) exact;
        }
    }

    long of(int clock, int bytes, long nowMs) {
        int uses = HitsClock.uses(clock, nowMs);
        // half a second more, so that size and uses also order the keys of the current second
        long idleHalfSeconds = 2L * HitsClock.idleSeconds(clock, nowMs) + 1;
        return idleHalfSeconds * limited(bytes) * WEIGHT_BY_USES[uses];
    }

    private int limited(int bytes) {
        return Math.min(bytes, bytesMax);
    }
}
