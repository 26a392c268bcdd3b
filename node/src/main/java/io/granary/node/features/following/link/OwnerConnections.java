package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The open connections of a link to owners of slots. The link waits for an owner without a timeout, because an owner may wait for its
 * replicas or its disk. Instead, the cluster decides when an owner has failed.
 */
final class OwnerConnections {

    private final LinkServices services;
    private final Map<ByteConnection, NodeId> open = new ConcurrentHashMap<>();

    OwnerConnections(LinkServices services) {
        this.services = services;
    }

    /** Opens a connection that is ready for the steps of a copy. */
    ByteConnection dial(NodeView owner, String link, long copyNumber) throws IOException {
        ByteConnection connection = services.nodes().openBytes(owner);
        open.put(connection, owner.id());
        try {
            new Greeting(Login.of(services.configuration()), link, copyNumber).exchange(connection);
        } catch (IOException refused) {
            connection.close();
            throw refused;
        }
        return connection;
    }

    /** Ends the waits for owners that have failed or lost their slots. From any thread. */
    void closeAbandoned() {
        ClusterView view = services.view().get();
        open.forEach((connection, id) -> {
            NodeView owner = view.node(id);
            if (!connection.isOpen() || owner == null || owner.is(NodeFlag.FAIL) || view.ownedBy(owner).isEmpty()) {
                open.remove(connection);
                connection.close();
            }
        });
    }
}
