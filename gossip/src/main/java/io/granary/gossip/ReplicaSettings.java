package io.granary.gossip;

/**
 * The settings about replicas.
 *
 * @param validityFactor cluster-replica-validity-factor: how many node timeouts old the data of a replica may be that
 *     stands for election, 0 for any age
 * @param noFailover cluster-replica-no-failover
 * @param migrationBarrier cluster-migration-barrier: how many replicas a primary keeps when one of them leaves for a
 *     primary that has none
 * @param allowMigration cluster-allow-replica-migration
 * @param pingPeriodMs repl-ping-replica-period in milliseconds: a healthy primary may be silent to its replica for this time
 * @param writeQuorum cluster-promise: whether a replica may lead only if it has all acknowledged writes
 * @param preferredZone cluster-preferred-zone: where primaries should run; empty for no preference
 * @param priority replica-priority: see {@link ReplicaPriority}
 * @param validityChosen whether the operator has set {@code validityFactor}
 * @param noFailoverIfEmpty cluster-replica-no-failover if-empty
 */
public record ReplicaSettings(
        long validityFactor, boolean noFailover, int migrationBarrier, boolean allowMigration, long pingPeriodMs,
        boolean writeQuorum, String preferredZone, int priority, boolean validityChosen, boolean noFailoverIfEmpty) {

    private static final long DEFAULT_VALIDITY_FACTOR = 10;

    public ReplicaSettings {
        validityChosen |= validityFactor != DEFAULT_VALIDITY_FACTOR;
    }
}
