package io.granary.slots.command;

/**
 * Which commands and value formats a node understands in the replication stream and in snapshots: those of a release of Granary. Each
 * level includes the earlier ones. A replica tells its primary its level when it connects. A primary uses a command or a format only
 * if all its replicas know it.
 *
 * <p>There are three levels, because only neighboring releases share a cluster: Redis, the previous release, and this one. A new command
 * that the replication log contains, and a new type or format of values, have the level of this version ({@link #LATEST}). Levels are
 * never stored. Never change the number of a released level, because replicas announce it.
 */
public enum FeatureLevel {
    /** Redis 7.4. Redis and Valkey announce no level. */
    REDIS(0),
    /** Version 0.7.0. */
    V0_7_0(22),
    /** Version 0.8.0. */
    V0_8_0(23);

    private static final FeatureLevel[] ALL = values();

    /** The level of this version. */
    public static final FeatureLevel LATEST = ALL[ALL.length - 1];

    private final int number;

    FeatureLevel(int number) {
        this.number = number;
    }

    /**
     * The level that a replica announces with this number. A newer version may announce a number that this version does not know.
     */
    public static FeatureLevel of(int number) {
        FeatureLevel known = REDIS;
        for (FeatureLevel level : ALL) {
            if (level.number <= number) {
                known = level;
            }
        }
        return known;
    }

    /** The number that replicas announce, and that messages show. */
    public int number() {
        return number;
    }

    /** Whether a node of this level knows what was added with another level. */
    public boolean includes(FeatureLevel other) {
        return compareTo(other) >= 0;
    }
}
