package io.granary.node.features.following.pair;

import io.granary.node.features.following.Pair;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Connections to the nodes of the other site. They stay open, because a new one with TLS and a login takes four round trips. */
final class OtherSite implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 3000;

    private final Dialer dialer;
    private final Map<Server, NodeConnection> idle = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** Connects to a node, and logs in. */
    interface Dialer {
        NodeConnection open(Server server) throws IOException;
    }

    OtherSite(Dialer dialer) {
        this.dialer = dialer;
    }

    OtherSite(Pair pair, LinkServices services) {
        this(server -> SiteReport.open(server, pair, services));
    }

    /** Sends a request to a node, and returns the text of its reply. For any thread that may block. */
    String order(Server server, String... words) throws IOException {
        return order(server, () -> words);
    }

    /** The same with a request that is built when the connection is open, so that it reaches no process that has started later. */
    String order(Server server, Supplier<String[]> request) throws IOException {
        NodeConnection kept = idle.remove(server);
        NodeConnection connection = kept != null && kept.isOpen() ? kept : dialer.open(server);
        try {
            String answer = connection.order(REPLY_TIMEOUT_MS, request.get());
            if (idle.putIfAbsent(server, connection) != null || closed) {
                connection.close();
            }
            return answer;
        } catch (IOException failure) {
            connection.close();
            throw failure;
        }
    }

    /** Closes the connections to other nodes than these. */
    void keepOnly(Collection<Server> servers) {
        idle.forEach((server, connection) -> {
            if (!servers.contains(server) && idle.remove(server, connection)) {
                connection.close();
            }
        });
    }

    @Override
    public void close() {
        closed = true;
        idle.values().forEach(NodeConnection::close);
    }
}
