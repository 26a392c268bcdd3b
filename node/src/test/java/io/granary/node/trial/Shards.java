package io.granary.node.trial;

import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The shards of an embedded cluster at this moment. A shard is a list of ports, the primary first. It is empty if the primary is down. */
public record Shards(EmbeddedCluster cluster) {

    public List<Integer> ofSlot(int slot) {
        return viewsOfPrimaries().filter(view -> view.isMine(slot)).map(Shards::ports).findFirst().orElse(List.of());
    }

    public List<Integer> ofNode(int port) {
        return viewsOfPrimaries().map(Shards::ports).filter(shard -> shard.contains(port)).findFirst().orElse(List.of());
    }

    /** Null if the node is down, or no primary. */
    public ClusterView viewOfPrimary(int port) {
        return viewsOfPrimaries().filter(view -> view.myself().knownPort() == port).findFirst().orElse(null);
    }

    public EmbeddedNode owner(int slot) {
        return running().filter(node -> node.view().isMine(slot)).findFirst().orElseThrow();
    }

    /** The first running node that follows this one. */
    public EmbeddedNode replicaOf(EmbeddedNode primary) {
        return running().filter(node -> primary.id().equals(node.view().myself().primary())).findFirst().orElseThrow();
    }

    /** Kills the owner of a slot, and restarts it when a replica has taken over. */
    public void failOver(int slot) {
        EmbeddedNode owner = owner(slot);
        owner.stop();
        await().atMost(Duration.ofSeconds(90)).until(() -> running().anyMatch(node -> node.view().isMine(slot)));
        owner.start();
        cluster.awaitOk();
    }

    public Stream<EmbeddedNode> running() {
        return cluster.nodes().stream().filter(EmbeddedNode::isRunning);
    }

    private Stream<ClusterView> viewsOfPrimaries() {
        return running().map(EmbeddedNode::view).filter(view -> view.myself().isPrimary());
    }

    private static List<Integer> ports(ClusterView ofPrimary) {
        NodeView primary = ofPrimary.myself();
        return Stream.concat(Stream.of(primary), ofPrimary.replicasOf(primary.id()).stream()).map(NodeView::knownPort).toList();
    }
}
