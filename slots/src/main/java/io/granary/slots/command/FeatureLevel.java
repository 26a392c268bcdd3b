package io.granary.slots.command;

/**
 * Which commands and value formats a node understands in the replication stream and in snapshots: those of a release of Granary. Each
 * level includes the earlier ones. A replica tells its primary its level when it connects. A primary uses a command or a format only
 * if all its replicas know it.
 *
 * <p>Each release has one level. A new command that the replication log contains, and a new type or format of values, have the
 * level of the next release ({@link #LATEST}). After a release, add a level at the end, and raise the version in the poms. Never change
 * the number of a released level, because replicas announce it.
 */
public enum FeatureLevel {
    /** Redis 7.4. The first two releases announce no level, and so do redis-server and Valkey. */
    BASE(0),
    /** The third release: the newer types, the databases of standalone servers, and limits and expiries of members. */
    RELEASE_3(15),
    /** The fourth release, the last one with the version 0.1.0. */
    RELEASE_4(16),
    /** Version 0.2.0. */
    RELEASE_5(17),
    /** Version 0.3.0. */
    RELEASE_6(18),
    /** Version 0.4.0. */
    RELEASE_7(19),
    /** Version 0.5.0. */
    RELEASE_8(20),
    /** Version 0.6.0. */
    RELEASE_9(21),
    /** Version 0.7.0. */
    V0_7_0(22);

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
        FeatureLevel known = BASE;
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
