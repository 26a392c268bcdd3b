package io.granary.gossip.simulation;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import java.util.HashMap;
import java.util.Map;

/**
 * A node's current epoch and its own config epoch never decrease. This also holds after a crash for every epoch that the node has sent
 * to others. A replica announces the config epoch of its primary, and other nodes store that as the replica's. So a replica that becomes
 * a primary must have reached that epoch, too.
 */
final class EpochsNeverFallBack implements Invariant {

    private final Map<NodeId, Long> told = new HashMap<>();
    private final Map<NodeId, Long> toldAsReplica = new HashMap<>();

    @Override
    public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
        if (before != null && before.myself().id().equals(view.myself().id())) {
            if (view.currentEpoch() < before.currentEpoch()) {
                Invariant.violated("%s: current epoch %d after %d", node, view.currentEpoch(), before.currentEpoch());
            }
            if (view.myself().isPrimary() && before.myself().isPrimary()
                    && view.myself().configEpoch() < before.myself().configEpoch()) {
                Invariant.violated("%s: config epoch %d after %d",
                        node, view.myself().configEpoch(), before.myself().configEpoch());
            }
            long announced = toldAsReplica.getOrDefault(view.myself().id(), 0L);
            if (view.myself().isPrimary() && !before.myself().isPrimary() && view.myself().configEpoch() < announced
                    && !node.disk().wasReplaced()) {
                Invariant.violated("%s is a primary in config epoch %d, and has announced %d as a replica",
                        node, view.myself().configEpoch(), announced);
            }
        }
    }

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (output instanceof Output.Send(long _, var message) && message.header().is(NodeFlag.REPLICA)) {
            toldAsReplica.merge(message.header().sender(), message.header().configEpoch(), Math::max);
        }
        // a candidate's request contains the epoch of the claims that it wants to replace
        if (output instanceof Output.Send(long _, var message) && message.header().is(NodeFlag.PRIMARY)
                && !(message instanceof BusMessage.FailoverAuthRequest)) {
            BusHeader header = message.header();
            long earlier = told.merge(header.sender(), header.configEpoch(), Math::max);
            if (header.configEpoch() < earlier && !(header.has(BusHeader.RECOVERING) && node.disk().wasReplaced())) {
                Invariant.violated("%s says config epoch %d and has said %d", node, header.configEpoch(), earlier);
            }
        }
    }
}
