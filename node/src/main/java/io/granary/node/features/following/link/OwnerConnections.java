package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.NodeConnection;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The open connections of a link to slot owners. The link has no timeout for an owner, because an owner may wait for its replicas or its
 * disk. Instead, the cluster decides when an owner has failed. But the cluster does not detect a dead connection between two live nodes, so
 * the link also reconnects if all owners are silent, with exponential backoff.
 */
final class OwnerConnections {

    private static final int SILENT_SECONDS = 10;
    private static final String SILENCE = "the owners of the slots confirm no changes. One of them may wait for its replicas, its disk or "
            + "a majority of the primaries";

    private final LinkServices services;
    private final Map<ByteConnection, NodeId> open = new ConcurrentHashMap<>();
    @GuardedBy("this")
    private int silentSeconds;
    @GuardedBy("this")
    private int silentSecondsMax = SILENT_SECONDS;

    OwnerConnections(LinkServices services) {
        this.services = services;
    }

    /** Opens a connection that is ready for the steps of a copy. */
    ByteConnection dial(NodeView owner, String link, long copyNumber) throws IOException {
        ByteConnection connection;
        try {
            connection = services.nodes().openBytes(owner);
        } catch (NodeConnection.Refusal refusal) {
            throw new StepException(new StepRefusal.Retryable(refusal.text()));
        } catch (IOException failure) {
            throw new IOException("node " + owner.address() + " of this cluster: " + failure.getMessage(), failure);
        }
        open.put(connection, owner.id());
        try {
            connection.sendEncoded(RequestEncoder.encode("CLUSTER", "FOLLOWED", "BEGIN", link, Long.toString(copyNumber)));
            String answer = connection.line();
            if (!answer.startsWith("+")) {
                throw new StepException(StepRefusal.of(answer.substring(1)));
            }
        } catch (IOException refused) {
            connection.close();
            throw refused;
        }
        return connection;
    }

    /** Closes the connections to owners that have failed or lost their slots. Thread-safe. */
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

    /**
     * Closes all connections if no owner has replied for a long time. Called once per second.
     *
     * @param awaited whether the owners have changes to confirm
     */
    synchronized void closeIfSilent(boolean awaited) {
        boolean silent = awaited && !open.isEmpty() && open.keySet().stream().allMatch(connection -> connection.silentMs() > 1000);
        silentSeconds = silent ? silentSeconds + 1 : 0;
        if (silentSeconds >= silentSecondsMax) {
            services.log().warning("The link to the followed server connects again to " + open.keySet() + ", because " + SILENCE);
            silentSeconds = 0;
            silentSecondsMax *= 2;
            open.keySet().forEach(ByteConnection::close);
        }
    }

    /** Called when the owners have confirmed more changes. */
    synchronized void confirmed() {
        silentSeconds = 0;
        silentSecondsMax = SILENT_SECONDS;
    }

    /** Not null from a long silence until the next confirmation. */
    synchronized @Nullable String problem() {
        return silentSecondsMax > SILENT_SECONDS ? SILENCE : null;
    }
}
