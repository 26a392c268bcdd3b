package io.granary.slots.command;

import io.granary.slots.keyspace.EvictionPolicy;

/**
 * The directives that data commands depend on. The values are consistent: when a directive changes, a new record replaces this
 * one.
 *
 * @param policy {@code maxmemory-policy}
 * @param memoryBytesMax {@code maxmemory}; 0 for no limit
 * @param lfuDecayMinutes {@code lfu-decay-time}
 * @param lfuLogFactor {@code lfu-log-factor}
 * @param stringBytesMax {@code proto-max-bulk-len}: the longest string that a command may make
 * @param expiredKeys what a call does with expired keys
 * @param lazyExpire {@code lazyfree-lazy-expire}: whether an expired key is replicated as UNLINK instead of DEL
 * @param lazyServerDelete {@code lazyfree-lazy-server-del}: the same for a key that a command removes as a side effect
 * @param limits the largest sizes of collections with Redis's packed encodings
 * @param compressesBitmaps {@code bitmap-default-roaring}: whether commands that write bits create compressed bitmaps
 * @param search the directives that begin with {@code search-}
 * @param timeSeries the directives that begin with {@code ts-}
 * @param filters the directives that begin with {@code bf-} and {@code cf-}
 */
public record CallSettings(
        EvictionPolicy policy,
        long memoryBytesMax,
        int lfuDecayMinutes,
        int lfuLogFactor,
        long stringBytesMax,
        ExpiredKeys expiredKeys,
        boolean lazyExpire,
        boolean lazyServerDelete,
        CollectionLimits limits,
        boolean compressesBitmaps,
        SearchSettings search,
        TimeSeriesSettings timeSeries,
        FilterSettings filters) {

    /** The default values of redis.conf. */
    public static final CallSettings DEFAULT = new CallSettings(
            EvictionPolicy.NOEVICTION, 0, 1, 10, 512L * 1024 * 1024, ExpiredKeys.REMOVED, false, false,
            CollectionLimits.DEFAULT, false,
            SearchSettings.DEFAULT, TimeSeriesSettings.DEFAULT, FilterSettings.DEFAULT);

    /** Whether {@code maxmemory} is set. */
    public boolean memoryLimited() {
        return memoryBytesMax > 0;
    }

    /** Whether expired keys are not removed. */
    public boolean keepExpired() {
        return expiredKeys != ExpiredKeys.REMOVED;
    }

    /**
     * Whether the call comes from the replication stream of the primary. The primary has already made the change, so no condition
     * may refuse it.
     */
    public boolean streamed() {
        return expiredKeys == ExpiredKeys.SEEN;
    }

    /** Whether expired keys exist for the call like any other key. */
    public boolean seesExpired() {
        return expiredKeys == ExpiredKeys.SEEN || expiredKeys == ExpiredKeys.KEPT;
    }

    /** The same settings with another rule for expired keys. */
    public CallSettings with(ExpiredKeys rule) {
        return new CallSettings(
                policy, memoryBytesMax, lfuDecayMinutes, lfuLogFactor, stringBytesMax, rule, lazyExpire, lazyServerDelete,
                limits,
                compressesBitmaps, search, timeSeries, filters);
    }

    /** The same settings with other ones for searches. */
    public CallSettings with(SearchSettings other) {
        return new CallSettings(
                policy, memoryBytesMax, lfuDecayMinutes, lfuLogFactor, stringBytesMax, expiredKeys, lazyExpire, lazyServerDelete, limits,
                compressesBitmaps, other, timeSeries, filters);
    }

    /** The same settings with other ones for filters. */
    public CallSettings with(FilterSettings other) {
        return new CallSettings(
                policy, memoryBytesMax, lfuDecayMinutes, lfuLogFactor, stringBytesMax, expiredKeys, lazyExpire, lazyServerDelete, limits,
                compressesBitmaps, search, timeSeries, other);
    }

    /** Whether Redis would share its objects for small integers. It does not if each key needs its own access clock. */
    public boolean sharesIntegers() {
        boolean needsClocks = policy.countsFrequency() || policy.countsRecency();
        return !(memoryLimited() && needsClocks);
    }
}
