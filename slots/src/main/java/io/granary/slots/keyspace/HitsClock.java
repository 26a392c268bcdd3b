package io.granary.slots.keyspace;

/**
 * The {@link AccessClock} under the policies {@code allkeys-hits} and {@code volatile-hits}: the second of the last access, and the uses.
 * A <i>use</i> is an access in a later second than the previous one. So a burst of commands counts once, and a key's record changes at
 * most once a second, as under LRU.
 *
 * <p>The clock is that of LRU, and each use sets it ahead by a period of 2^21 seconds (24 days). So a new key needs no special clock, and
 * the idle times stay valid when the policy replaces LRU. A key that is idle for a whole period loses a use, and its idle time begins
 * again. The idle time of a key without uses wraps around after five periods.
 *
 * <pre>
 *        3 bits            21 bits
 * +----------------+--------------------------+
 * | period + uses  | second within the period |
 * +----------------+--------------------------+
 * </pre>
 */
public final class HitsClock {

    /** Counting further gains about 1 % on recorded traces, and keeps keys for longer that are no longer popular. */
    public static final int USES_MAX = 3;

    private static final int MASK = 0xFFFFFF;
    private static final int PERIOD_BITS = 21;
    private static final int PERIOD = 1 << PERIOD_BITS;
    private static final int RESTORED_IDLE_SECONDS_MAX = 4 * PERIOD;

    /** An access may seem to be so far in the future: another thread has read the time later, or the time was set back. */
    private static final int LEAD_SECONDS = 3600;

    private HitsClock() {}

    /** The clock of a key that comes from a file or another node. Negative numbers count as 0. */
    public static int of(long nowMs, long idleSeconds, int uses) {
        int idle = Math.clamp(idleSeconds, 0, RESTORED_IDLE_SECONDS_MAX);
        return withUses(AccessClock.lru(nowMs) - idle, idle < PERIOD - LEAD_SECONDS ? Math.max(0, uses) : 0);
    }

    /** The uses as an LFU counter. RDB files and RESTORE have this form, so other servers and policies understand it. */
    public static int frequency(int clock, long nowMs) {
        return AccessClock.LFU_INITIAL + uses(clock, nowMs);
    }

    /** The clock after an access in the second of an LRU clock. */
    public static int accessed(int clock, int lruClock) {
        boolean sameSecond = ((clock - lruClock) & (PERIOD - 1)) == 0;
        return sameSecond ? clock : withUses(lruClock, usesAtAge(age(clock, lruClock)) + 1);
    }

    public static int uses(int clock, long nowMs) {
        return usesAtAge(age(clock, AccessClock.lru(nowMs)));
    }

    public static int idleSeconds(int clock, long nowMs) {
        int age = age(clock, AccessClock.lru(nowMs));
        return Math.max(0, age + usesAtAge(age) * PERIOD - LEAD_SECONDS);
    }

    private static int withUses(int lruClock, int uses) {
        return (lruClock + Math.min(uses, USES_MAX) * PERIOD) & MASK;
    }

    /** The seconds from a clock to the latest possible access. They are negative if the key has uses. */
    private static int age(int clock, int lruClock) {
        return ((lruClock + LEAD_SECONDS - clock + USES_MAX * PERIOD) & MASK) - USES_MAX * PERIOD;
    }

    private static int usesAtAge(int age) {
        return Math.max(0, -(age >> PERIOD_BITS));
    }
}
