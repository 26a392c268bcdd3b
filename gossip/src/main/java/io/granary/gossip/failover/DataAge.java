package io.granary.gossip.failover;

import io.granary.gossip.ReplicaSettings;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;

/**
 * Decides whether the data of this replica is recent enough for an election ({@code cluster-replica-validity-factor}).
 *
 * <p>Redis uses the time since the last contact with the primary, which is infinite after a restart. That time also grows while no node can
 * write, so a shard that misses its election never gets another one. A factor that the operator has set keeps this meaning. The default has
 * two exceptions:
 * <ul>
 * <li>With a write quorum, the age is irrelevant, because {@link CompletenessCheck} proves that no acknowledged write is missing.
 * <li>With named voters, a failed primary has {@link #RETURN_TIMEOUT_MS} to come back. After that, the age includes only the time during
 *     which this replica saw the primary serve without it.
 * </ul>
 */
final class DataAge {
    /** With the default node timeout, a shard then serves within a minute after a power cut. */
    private static final long RETURN_TIMEOUT_MS = 30_000;
    /** The offset of a node whose files are obsolete. */
    private static final long OBSOLETE_OFFSET = 1;

    private DataAge() {}

    static boolean permitsElection(ClusterState state, Node primary) {
        ReplicaSettings settings = state.settings.replicas();
        ReplicationStatus own = state.data.replication();
        if (settings.validityFactor() == 0) {
            return own.synced() || !settings.noFailoverIfEmpty();
        }
        if (!own.synced()) {
            return false;
        }
        // the node timeout that failure detection takes is not part of the age
        long limitMs = settings.pingPeriodMs() + (state.settings.nodeTimeoutMs() * (settings.validityFactor() + 1));
        if (primary.behind || own.silenceMs() <= limitMs) {
            return true;
        }
        if (settings.validityChosen()) {
            return false;
        }
        if (settings.writeQuorum()) {
            return state.records.own() != null;
        }
        long unlinkedSinceMs = Math.max(state.startedMs, state.nowMs - own.silenceMs());
        return state.voters.list().isNamed() && own.offset() > OBSOLETE_OFFSET
                && state.nowMs - primary.failedMs >= RETURN_TIMEOUT_MS && primary.servedMs - unlinkedSinceMs <= limitMs;
    }
}
