package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.config.SentinelNames;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The places of the standalone servers and of the other Sentinels. The bus does not carry these ports, so this node asks the other nodes
 * for them in turn, about one each second. A node that is new or has come back is asked at once. Until it has answered, it is assumed to
 * have the ports of this node. Only the thread of the Sentinel calls this class.
 */
final class Whereabouts {

    private static final List<String> PORTS = List.of("standalone-port", "standalone-tls-port", "sentinel-port", "sentinel-tls-port");

    private final NodeConnector nodes;
    private final Configuration configuration;
    private final Clock clock;
    private final NodeLog log;
    private final Map<NodeId, Peer> peers = new HashMap<>();

    /** What this node knows of another one. The thread that asks it writes the fields while {@link #asking} is set. */
    private static final class Peer {
        private volatile @Nullable Map<String, String> ports;
        private volatile boolean asking;
        private @Nullable Long dueNanos;
        private String refusal = "";
    }

    Whereabouts(NodeConnector nodes, Configuration configuration, Clock clock, NodeLog log) {
        this.nodes = nodes;
        this.configuration = configuration;
        this.clock = clock;
        this.log = log;
    }

    /**
     * The servers for which this node has a port, by their names. This node stands in for an owner without a port, because it passes its
     * clients on. A node that knows no owner, such as one that has left the cluster, leaves the server out: clients then ask another node.
     */
    Map<String, Place> servers(ClusterView view) {
        List<String> names = SentinelNames.of(configuration.text("sentinel-names").value());
        Map<String, Place> servers = new LinkedHashMap<>();
        for (int server = 0; server < names.size(); server++) {
            Place here = place(view.myself(), "standalone", server);
            NodeView owner = view.owner(StandaloneDatabases.slotOfServer(server));
            if (here.isOpen() && owner != null) {
                Place there = place(owner, "standalone", server);
                servers.put(names.get(server), there.isOpen() ? there : here);
            }
        }
        return servers;
    }

    /** The other nodes that have said that they answer as Sentinels. */
    List<Place> sentinels(ClusterView view) {
        return view.nodes().stream().filter(node -> portsOf(node) != null).map(node -> place(node, "sentinel", 0)).filter(Place::isOpen)
                .toList();
    }

    private Place place(NodeView node, String kind, int index) {
        return new Place(node, port(node, kind + "-port", index), port(node, kind + "-tls-port", index));
    }

    private int port(NodeView node, String directive, int index) {
        Map<String, String> ports = portsOf(node);
        String[] words = (ports == null ? String.valueOf(configuration.rawValue(directive)) : ports.getOrDefault(directive, "0")).split(" ");
        return index < words.length && words[index].matches("\\d{1,5}") ? Integer.parseInt(words[index]) : 0;
    }

    private @Nullable Map<String, String> portsOf(NodeView node) {
        Peer peer = peers.get(node.id());
        return peer == null ? null : peer.ports;
    }

    /** Starts to ask the nodes whose turn has come. */
    void refresh(ClusterView view) {
        peers.keySet().removeIf(id -> view.node(id) == null);
        for (NodeView node : view.nodes()) {
            if (!node.id().equals(view.myself().id())) {
                refresh(node, peers.computeIfAbsent(node.id(), _ -> new Peer()), view.nodes().size());
            }
        }
    }

    private void refresh(NodeView node, Peer peer, int seconds) {
        if (peer.asking) {
            return;
        }
        if (!node.linked()) {
            peer.dueNanos = null;
        } else if (peer.dueNanos == null || clock.nanos() - peer.dueNanos >= 0) {
            peer.asking = true;
            Thread.ofVirtual().name("sentinel-ports").start(() -> {
                peer.dueNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(ask(node, peer) ? seconds : 1);
                peer.asking = false;
            });
        }
    }

    /** Returns whether the node has answered. */
    private boolean ask(NodeView node, Peer peer) {
        List<String> request = new ArrayList<>(List.of("CONFIG", "GET"));
        request.addAll(PORTS);
        try (NodeConnection connection = nodes.open(node)) {
            Frame reply = connection.ask(RequestEncoder.encode(request.toArray(String[]::new)));
            if (reply instanceof Frame.Array(List<Frame> pairs)) {
                Map<String, String> ports = new HashMap<>();
                for (int i = 0; i + 1 < pairs.size(); i += 2) {
                    ports.put(pairs.get(i).text(), pairs.get(i + 1).text());
                }
                peer.ports = ports;
            } else {
                refused(node, peer, reply.text());
            }
        } catch (NodeConnection.Refusal refusal) {
            refused(node, peer, refusal.text());
        } catch (IOException failure) {
            log.verbose("Could not ask " + node.address() + " for its ports: " + failure.getMessage());
            return false;
        }
        return true;
    }

    private void refused(NodeView node, Peer peer, String reason) {
        if (!reason.equals(peer.refusal)) {
            peer.refusal = reason;
            log.warning("The Sentinel cannot learn the ports of " + node.address() + " with CONFIG GET: " + reason);
        }
    }
}
