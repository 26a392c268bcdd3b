package io.granary.node.slotmigration;

import io.granary.slots.keyspace.AccessClock;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.HitsClock;
import io.granary.slots.keyspace.MemoryGroups;
import java.lang.foreign.MemorySegment;

/**
 * The idle time or the access frequency of a key. The source of a slot migration sends it with the key ({@link PackedRecords}). As
 * in an RDB, the source sends only the figure that its eviction policy uses, and only if a new key would have another value. A
 * target with another kind of policy ignores it.
 *
 * <p>The unit follows {@code maxmemory-policy}. If the memory group of a key counts something else, the key begins as a new one.
 */
record LastUse(EvictionPolicy policy, MemoryGroups groups, int decayMinutes, long nowMs) {

    /** The uses of a {@link HitsClock} are above these bits of an idle time. */
    private static final int IDLE_BITS = 24;

    /** The option of RESTORE that has the unit of {@link #number}. */
    String unit() {
        return policy.countsFrequency() ? "FREQ" : "IDLETIME";
    }

    /** The seconds since the last use, or the counter of uses; -1 if there is nothing to send. */
    int number(int accessClock, int database, MemorySegment memory, long key, int keyLength) {
        EvictionPolicy ofKey = groups.policy(database, memory, key, keyLength, policy);
        if (ofKey.countsFrequency() != policy.countsFrequency()) {
            return -1;
        }
        if (ofKey.countsFrequency()) {
            int counter = AccessClock.lfuCounter(accessClock, nowMs, decayMinutes);
            return counter == AccessClock.LFU_INITIAL ? -1 : counter;
        }
        int seconds = ofKey.countsRecency() ? ofKey.idleSeconds(accessClock, nowMs) : 0;
        int number = ofKey.countsUses() ? HitsClock.uses(accessClock, nowMs) << IDLE_BITS | seconds : seconds;
        return number == 0 ? -1 : number;
    }

    /** The access clock of an imported key, computed from such a number. */
    int clock(EvictionPolicy ofKey, int sent) {
        int number = ofKey.countsFrequency() == policy.countsFrequency() ? sent : -1;
        if (ofKey.countsFrequency()) {
            return AccessClock.lfu(nowMs, number < 0 ? AccessClock.LFU_INITIAL : Math.min(255, number));
        }
        int seconds = Math.max(0, number) & ((1 << IDLE_BITS) - 1);
        return ofKey.countsUses() ? HitsClock.of(nowMs, seconds, number >> IDLE_BITS) : AccessClock.lru(nowMs - seconds * 1000L);
    }
}
