package io.granary.node.endurance;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import java.util.List;
import java.util.stream.Stream;

/** The shards of a simulated cluster at this moment. A shard is a list of ports, the primary first. It is empty if the primary is down. */
record Shards(EmbeddedCluster cluster) {

    List<Integer> ofSlot(int slot) {
        return viewsOfPrimaries().filter(view -> view.isMine(slot)).map(Shards::ports).findFirst().orElse(List.of());
    }

    List<Integer> ofNode(int port) {
        return viewsOfPrimaries().map(Shards::ports).filter(shard -> shard.contains(port)).findFirst().orElse(List.of());
    }

    /** Null if the node is down, or no primary. */
    ClusterView viewOfPrimary(int port) {
        return viewsOfPrimaries().filter(view -> view.myself().knownPort() == port).findFirst().orElse(null);
    }

    private Stream<ClusterView> viewsOfPrimaries() {
        return cluster.nodes().stream().filter(EmbeddedNode::isRunning).map(EmbeddedNode::view).filter(view -> view.myself().isPrimary());
    }

    private static List<Integer> ports(ClusterView ofPrimary) {
        NodeView primary = ofPrimary.myself();
        return Stream.concat(Stream.of(primary), ofPrimary.replicasOf(primary.id()).stream()).map(NodeView::knownPort).toList();
    }
}
