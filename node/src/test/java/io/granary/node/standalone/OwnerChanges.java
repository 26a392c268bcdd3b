package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeView;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.ShortNodeTimeout;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Gives the slot of the standalone server to other nodes of a cluster. Each method returns when all nodes know the new owner. */
public record OwnerChanges(EmbeddedCluster cluster) {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    public EmbeddedNode owner() {
        NodeView owner = cluster.nodes().stream().filter(EmbeddedNode::isRunning).findFirst().orElseThrow().view().owner(0);
        return find(node -> node.id().equals(owner.id()));
    }

    /** The number of clients that the owner serves. */
    int standaloneClients() {
        try (Connection operator = Connection.raw(owner().port())) {
            return Integer.parseInt(operator.request("INFO", "standalone").frame().text().lines()
                    .filter(line -> line.startsWith("standalone_clients:")).findFirst().orElseThrow().split(":")[1].strip());
        }
    }

    private EmbeddedNode find(Predicate<EmbeddedNode> wanted) {
        return cluster.nodes().stream().filter(EmbeddedNode::isRunning).filter(wanted).findFirst().orElseThrow();
    }

    /** Moves the slot to another primary. */
    void move() {
        EmbeddedNode from = owner();
        move(find(node -> node != from && node.view().myself().isPrimary()));
    }

    /** Moves the slot to this primary. */
    public void move(EmbeddedNode to) {
        try (Connection operator = Connection.raw(owner().port())) {
            assertThat(operator.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", to.id().hex())).isEqualTo("OK");
        }
        awaitOwner(to);
    }

    /** Lets a replica of the owner take over, as an operator orders it. */
    public void failOver() {
        EmbeddedNode to = syncedReplica();
        try (Connection operator = Connection.raw(to.port())) {
            assertThat(operator.cli("CLUSTER", "FAILOVER")).isEqualTo("OK");
        }
        awaitOwner(to);
    }

    /** Ends the owner without notice. Returns it. */
    public EmbeddedNode kill() {
        EmbeddedNode from = owner();
        EmbeddedNode to = syncedReplica();
        from.stop();
        awaitOwner(to);
        return from;
    }

    /**
     * Makes the owner silent until a replica has taken over.
     *
     * @param meanwhile gets the new owner while the old one is still silent
     */
    public void silence(Consumer<EmbeddedNode> meanwhile) {
        EmbeddedNode from = owner();
        EmbeddedNode to = syncedReplica();
        try (ShortNodeTimeout _ = new ShortNodeTimeout(cluster)) {
            from.pause();
            try {
                await().atMost(PATIENCE).until(() -> to.view().isMine(0));
                meanwhile.accept(to);
            } finally {
                from.resume();
            }
        }
        awaitOwner(to);
    }

    public EmbeddedNode syncedReplica() {
        EmbeddedNode from = owner();
        Predicate<EmbeddedNode> ready = node -> from.id().equals(node.view().myself().primary()) && node.isInSync();
        await().atMost(PATIENCE).until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning).anyMatch(ready));
        return find(ready);
    }

    public void awaitOwner(EmbeddedNode to) {
        await().atMost(PATIENCE).until(() -> cluster.nodes().stream().filter(EmbeddedNode::isRunning).allMatch(
                node -> node.view().owner(0) != null && node.view().owner(0).id().equals(to.id())));
    }
}
