package io.granary.slots.keyspace;

/** The policy that decides which keys are evicted first when the memory limit is reached: {@code maxmemory-policy}. */
public enum EvictionPolicy {
    NOEVICTION("noeviction", false),
    ALLKEYS_LRU("allkeys-lru", false),
    ALLKEYS_LFU("allkeys-lfu", false),
    ALLKEYS_RANDOM("allkeys-random", false),
    ALLKEYS_LRM("allkeys-lrm", false),
    VOLATILE_LRU("volatile-lru", true),
    VOLATILE_LFU("volatile-lfu", true),
    VOLATILE_RANDOM("volatile-random", true),
    VOLATILE_LRM("volatile-lrm", true),
    VOLATILE_TTL("volatile-ttl", true),
    ALLKEYS_HITS("allkeys-hits", false),
    VOLATILE_HITS("volatile-hits", true);

    private final String text;
    private final boolean onlyVolatile;

    EvictionPolicy(String text, boolean onlyVolatile) {
        this.text = text;
        this.onlyVolatile = onlyVolatile;
    }

    /** The name in redis.conf. */
    public String text() {
        return text;
    }

    /** Whether only keys with an expiry may be evicted. */
    public boolean onlyVolatile() {
        return onlyVolatile;
    }

    /** Whether the policy depends on the time of the last access (LRU) or of the last write (LRM). */
    public boolean countsRecency() {
        return this == ALLKEYS_LRU || this == VOLATILE_LRU || ignoresReads() || countsUses();
    }

    /** Whether only writes set the access clock (LRM). */
    public boolean ignoresReads() {
        return this == ALLKEYS_LRM || this == VOLATILE_LRM;
    }

    /** Whether the access clock stores the frequency of accesses (LFU) instead of only the time. */
    public boolean countsFrequency() {
        return this == ALLKEYS_LFU || this == VOLATILE_LFU;
    }

    /** Whether the access clock stores the uses beside the time ({@link HitsClock}). */
    public boolean countsUses() {
        return this == ALLKEYS_HITS || this == VOLATILE_HITS;
    }

    /** The time since an access clock was set. It has no meaning under LFU. */
    public int idleSeconds(int clock, long nowMs) {
        return countsUses() ? HitsClock.idleSeconds(clock, nowMs) : (int) (AccessClock.idleMs(clock, nowMs) / 1000);
    }

    /** The access clock of a key from an RDB or from RESTORE. A figure is ignored if it is negative or does not fit this policy. */
    public int restoredClock(long nowMs, long idleSeconds, int frequency) {
        if (countsFrequency()) {
            return frequency < 0 ? AccessClock.lfu(nowMs) : AccessClock.lfu(nowMs, frequency);
        }
        return countsUses() ? HitsClock.of(nowMs, idleSeconds, frequency - AccessClock.LFU_INITIAL)
                : AccessClock.lru(nowMs - Math.max(0, idleSeconds) * 1000);
    }
}
