package io.granary.gossip;

import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Map;

/** Settings, parts of messages and nodes files in which each component that a test does not name has its default. */
public final class Fixtures {

    /** Redis's defaults. */
    public static final ReplicaSettings REPLICAS = replicas(10, false, 1, true, 10_000);

    private Fixtures() {}

    /** With the default priority. */
    public static ReplicaSettings replicas(
            long validityFactor, boolean noFailover, int migrationBarrier, boolean allowMigration, long pingPeriodMs,
            boolean writeQuorum, String preferredZone) {
        return new ReplicaSettings(validityFactor, noFailover, migrationBarrier, allowMigration, pingPeriodMs, writeQuorum, preferredZone,
                ReplicaPriority.DEFAULT, false, false);
    }

    /** Without a write quorum and a preferred zone. */
    public static ReplicaSettings replicas(
            long validityFactor, boolean noFailover, int migrationBarrier, boolean allowMigration, long pingPeriodMs) {
        return replicas(validityFactor, noFailover, migrationBarrier, allowMigration, pingPeriodMs, false, "");
    }

    /** The settings of a node whose clients use the same ports as other nodes, in a cluster without the promise. */
    public static GossipSettings settings(
            long nodeTimeoutMs, boolean requireFullCoverage, int port, int tlsPort, int busPort, boolean tlsCluster,
            boolean tlsReplication, String announceIp, String hostname, String humanName, String zone, ReplicaSettings replicas) {
        return new GossipSettings(nodeTimeoutMs, requireFullCoverage, port, tlsPort, busPort, tlsCluster, tlsReplication, announceIp,
                hostname, humanName, zone, "", replicas, ClientAddress.NONE, false, false);
    }

    public static GossipSettings onPort(int port, long nodeTimeoutMs, ReplicaSettings replicas) {
        return settings(nodeTimeoutMs, true, port, 0, port + 10000, false, false, "", "", "", "", replicas);
    }

    public static GossipSettings onPort(int port, long nodeTimeoutMs) {
        return onPort(port, nodeTimeoutMs, REPLICAS);
    }

    /** Redis's defaults for a node on a port. */
    public static GossipSettings onPort(int port) {
        return onPort(port, 15000);
    }

    public static GossipSettings withNodeTimeoutMs(GossipSettings old, long timeoutMs) {
        return changed(old, timeoutMs, old.zone(), old.replicas(), old.witness());
    }

    public static GossipSettings withZone(GossipSettings old, String zone) {
        return changed(old, old.nodeTimeoutMs(), zone, old.replicas(), old.witness());
    }

    public static GossipSettings withReplicas(GossipSettings old, ReplicaSettings replicas) {
        return changed(old, old.nodeTimeoutMs(), old.zone(), replicas, old.witness());
    }

    public static GossipSettings asWitness(GossipSettings old) {
        return changed(old, old.nodeTimeoutMs(), old.zone(), old.replicas(), true);
    }

    public static GossipSettings withPromise(GossipSettings old) {
        return new GossipSettings(old.nodeTimeoutMs(), old.requireFullCoverage(), old.port(), old.tlsPort(), old.busPort(),
                old.tlsCluster(), old.tlsReplication(), old.announceIp(), old.hostname(), old.humanName(), old.zone(), old.machine(),
                old.replicas(), old.clientAddress(), true, old.witness());
    }

    private static GossipSettings changed(GossipSettings old, long timeoutMs, String zone, ReplicaSettings replicas, boolean witness) {
        return new GossipSettings(timeoutMs, old.requireFullCoverage(), old.port(), old.tlsPort(), old.busPort(), old.tlsCluster(),
                old.tlsReplication(), old.announceIp(), old.hostname(), old.humanName(), zone, old.machine(), replicas,
                old.clientAddress(), old.promised(), witness);
    }

    /** The stamp of a message that is no reply. */
    public static BusHeader.Stamp stamp(long boot, long sequence) {
        return stamp(boot, sequence, 0, 0, false, false, false);
    }

    /** The stamp of a node that does not know the epoch of its history. */
    public static BusHeader.Stamp stamp(
            long boot, long sequence, long replyTo, int pledgeMs, boolean campaigning, boolean behind, boolean confirmation) {
        return new BusHeader.Stamp(boot, sequence, replyTo, pledgeMs, campaigning, behind, confirmation, ReplicationStatus.NO_EPOCH);
    }

    /** An entry that tells of no election. */
    public static GossipEntry entry(
            NodeId id, long pingSentS, long pongReceivedS, String ip, int port, int secondPort, int busPort, int flags) {
        return new GossipEntry(id, pingSentS, pongReceivedS, ip, port, secondPort, busPort, flags, 0);
    }

    /** A file without Granary's own fields, as redis-server writes it. */
    public static NodesFile nodesFile(
            List<NodesFile.Entry> nodes, Map<Integer, NodeId> migrating, Map<Integer, NodeId> importing, long currentEpoch,
            long lastVoteEpoch) {
        return new NodesFile(nodes, migrating, importing, currentEpoch, lastVoteEpoch, Map.of(), List.of(), SlotSet.EMPTY, List.of(),
                Map.of(), false, StoredVoters.NONE, null);
    }
}
