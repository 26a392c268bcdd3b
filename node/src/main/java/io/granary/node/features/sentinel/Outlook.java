package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What this node knows as a Sentinel at one moment.
 *
 * @param unconfirmed whether this node may have been replaced while it was away
 * @param servers by their names; empty if this node knows no owner
 * @param owners of the same servers; the place of a server may be another node
 * @param replicas of the same servers, if they serve reads
 * @param unsynced the replicas of the owners that did not apply the log of their primary when they were last asked
 * @param sentinels the other nodes that answer as Sentinels
 */
record Outlook(
        ClusterView view, boolean unconfirmed, Map<String, Place> servers, Map<String, NodeView> owners, Map<String, List<Place>> replicas,
        Set<NodeId> unsynced, List<Place> sentinels) {

    List<Place> replicasOf(String server) {
        return replicas.getOrDefault(server, List.of());
    }

    /** How many voters have to agree to a failover. */
    int quorum() {
        return view.voters().quorum();
    }

    /** Whether this node reaches so many voters. */
    boolean hasQuorum() {
        return view.ok() || view.voters().isMajority(view::reaches);
    }

    /**
     * Whether clients may believe this node. Without a quorum, it serves no server itself, and would not learn of a failover. It then
     * answers only for owners that the other voters cannot replace, so that clients still find their replicas.
     */
    boolean isReliable() {
        if (namesMyself()) {
            return hasQuorum() && !unconfirmed;
        }
        return hasQuorum() || owners.values().stream().noneMatch(owner -> view.voters().isMajority(voter -> !voter.equals(owner.id())));
    }

    private boolean namesMyself() {
        return owners.values().stream().anyMatch(owner -> owner.is(NodeFlag.MYSELF));
    }

    /** Whether this node would still have a quorum after the failure of an owner, which takes its own vote with it. */
    boolean hasQuorumWithout(NodeView owner) {
        return view.voters().isMajority(voter -> !voter.equals(owner.id()) && view.reaches(voter));
    }

    /** Whether a replica of an owner answers, and would ask for votes. No replica is in sync with an owner that has just failed. */
    boolean hasCandidate(NodeView owner) {
        return view.replicasOf(owner.id()).stream().anyMatch(replica -> !replica.isUnreachable() && !replica.is(NodeFlag.NOFAILOVER)
                && (owner.isUnreachable() || !unsynced.contains(replica.id())));
    }

    /** Sentinel's {@code s_down}. No owner serves without a quorum. */
    boolean isDown(Place server) {
        return server.node().isUnreachable() || !hasQuorum();
    }

    /** Sentinel's {@code o_down}. */
    static boolean hasFailed(Place server) {
        return server.node().is(NodeFlag.FAIL);
    }
}
