/**
 * Decides which node is the primary of a shard: epochs, votes, elections, leases and manual failovers. It never changes the owner of a
 * slot, except that a new primary claims the slots of the one that it replaces.
 *
 * <p>When a primary has failed, its replicas compare their offsets in one round trip, and the replica with the most data requests votes at
 * once ({@code Election}). The winner announces its new role only when the role is on disk. Voters remember their last candidate for a
 * while, so a replica with less data cannot replace a winner that does not yet know that it has won.
 *
 * <p>{@code ManualFailover} implements CLUSTER FAILOVER. {@code ReplicaMigration} moves a spare replica to a primary that has none. The
 * node's own role changes only in {@code OwnRole}, which checks after each input whether replication must follow another primary. If so, it
 * outputs {@code Promote} before the new view of the cluster, or {@code Follow} after it.
 *
 * <p>Two terms go beyond Redis Cluster. A <em>pledge</em> is a voter's promise not to vote against a primary for some time, and the pledges
 * of a majority form the primary's {@code Lease}. A node is <em>contested</em> while an election that may have replaced it has no known
 * result ({@code UnresolvedElections}).
 */
package io.granary.gossip.failover;
