package io.granary.slots.command;

import io.granary.slots.keyspace.AccessClock;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.HitsClock;
import io.granary.slots.keyspace.SlotStore;
import java.util.random.RandomGenerator;

/**
 * Sets the access clocks of keys that a request uses without looking them up by name, such as the results of a query. The caller holds the
 * lock of the record.
 *
 * @param noTouch whether the client has sent {@code CLIENT NO-TOUCH ON}
 */
public record KeyTouch(CallSettings settings, RandomGenerator random, boolean noTouch) {

    /** Counts a read of a record. */
    public void read(SlotStore keys, long record, long nowMs) {
        if (!noTouch) {
            update(keys, record, false, settings, nowMs, random);
        }
    }

    static void update(SlotStore keys, long record, boolean written, CallSettings settings, long nowMs, RandomGenerator random) {
        int clock = keys.accessClock(record);
        EvictionPolicy policy = keys.policy(record, settings.policy());
        if (policy.countsFrequency()) {
            keys.accessClock(record, AccessClock.lfuAccessed(clock, nowMs, settings.lfuDecayMinutes(), settings.lfuLogFactor(), random));
        } else if (written || !policy.ignoresReads()) {
            int lruClock = AccessClock.lru(nowMs);
            int next = policy.countsUses() ? HitsClock.accessed(clock, lruClock) : lruClock;
            if (next != clock) {
                keys.accessClock(record, next);
            }
        }
    }
}
