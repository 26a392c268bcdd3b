package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.config.SentinelNames;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The places of the standalone servers, of their replicas and of the other Sentinels. The bus does not carry these ports, so this node asks
 * the other nodes for them in turn, about one each second. A node that is new or has come back is asked at once, and a replica that serves
 * reads or is not in sync each second. Until an owner has answered, it is assumed to have the ports of this node. Only the thread of the
 * Sentinel calls this class, unless a method says otherwise.
 */
final class PortDirectory {

    private static final List<String> PORTS = List.of("standalone-port", "standalone-tls-port", "sentinel-port", "sentinel-tls-port");
    private static final List<String> OF_REPLICAS = List.of("standalone-replica-port", "standalone-replica-tls-port", "replica-announced");
    private static final String LINK = "master-link-status";

    private final NodeConnector nodes;
    private final BooleanSupplier inSync;
    private final Configuration configuration;
    private final Clock clock;
    private final NodeLog log;
    private final NodeThreads threads;
    private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();

    /** What this node knows of another one. The thread that asks it writes the fields while {@link #asking} is set. */
    private static final class Peer {
        private volatile @Nullable Map<String, String> ports;
        private volatile boolean asking;
        private @Nullable Long askedNanos;
        private boolean answered;
        /** Not null while the node has only refused to tell its ports. */
        private volatile @Nullable Problem problem;
    }

    PortDirectory(NodeConnector nodes, BooleanSupplier inSync, Configuration configuration, Clock clock, NodeLog log, NodeThreads threads) {
        this.nodes = nodes;
        this.inSync = inSync;
        this.configuration = configuration;
        this.clock = clock;
        this.log = log;
        this.threads = threads;
    }

    /** Answers CLUSTER PORTS of another node, in the format of CONFIG GET. From any thread. */
    void tell(ReplyWriter reply) {
        List<String> names = Stream.of(PORTS, OF_REPLICAS, List.of(LINK)).flatMap(List::stream).toList();
        reply.map(names.size());
        for (String name : names) {
            reply.bulk(name);
            reply.bulk(own(name));
        }
    }

    private String own(String name) {
        if (name.equals(LINK)) {
            return inSync.getAsBoolean() ? "ok" : "err";
        }
        return String.valueOf(configuration.rawValue(name));
    }

    private boolean hasTold(NodeView node) {
        return node.is(NodeFlag.MYSELF) || portsOf(node) != null;
    }

    /** What a node has told; empty if it does not know the name. */
    private String told(NodeView node, String name) {
        Map<String, String> ports = portsOf(node);
        return ports == null ? own(name) : ports.getOrDefault(name, "");
    }

    /**
     * Has the servers for which this node has a port and knows an owner. This node stands in for an owner whose port or address is unknown,
     * because it passes its clients on.
     */
    Outlook outlook(ClusterView view) {
        List<String> names = SentinelNames.of(configuration.text("sentinel-names").value());
        Map<String, Place> servers = new LinkedHashMap<>();
        Map<String, NodeView> owners = new HashMap<>();
        Map<String, List<Place>> replicas = new HashMap<>();
        for (int server = 0; server < names.size(); server++) {
            Place here = place(view.myself(), "standalone", server);
            NodeView owner = view.owner(StandaloneDatabases.slotOfServer(server));
            if (here.isOpen() && owner != null) {
                Place there = place(owner, "standalone", server);
                servers.put(names.get(server), isUsable(there) ? there : here);
                owners.put(names.get(server), owner);
                replicas.put(names.get(server), replicas(view, owner, server));
            }
        }
        Set<NodeId> unsynced = owners.values().stream().flatMap(owner -> view.replicasOf(owner.id()).stream())
                .filter(node -> hasTold(node) && told(node, LINK).equals("err")).map(NodeView::id).collect(Collectors.toSet());
        return new Outlook(view, servers, owners, replicas, unsynced, sentinels(view));
    }

    private List<Place> replicas(ClusterView view, NodeView owner, int server) {
        return view.replicasOf(owner.id()).stream()
                .filter(node -> hasTold(node) && told(node, "replica-announced").equals("yes"))
                .map(node -> place(node, "standalone-replica", server)).filter(this::isUsable).toList();
    }

    /** The other nodes that have said that they answer as Sentinels. */
    private List<Place> sentinels(ClusterView view) {
        return view.nodes().stream().filter(node -> portsOf(node) != null).map(node -> place(node, "sentinel", 0)).filter(this::isUsable)
                .toList();
    }

    /** A client cannot check the ID of a node. So it must not be sent to an address that another node has taken. */
    private boolean isUsable(Place place) {
        return place.isOpen() && !place.node().is(NodeFlag.NOADDR) && !nodes.takenAddresses().includes(place.node());
    }

    private Place place(NodeView node, String kind, int index) {
        return new Place(node, port(node, kind + "-port", index), port(node, kind + "-tls-port", index));
    }

    private int port(NodeView node, String directive, int index) {
        String[] words = told(node, directive).split(" ");
        return index < words.length && words[index].matches("\\d{1,5}") ? Integer.parseInt(words[index]) : 0;
    }

    private @Nullable Map<String, String> portsOf(NodeView node) {
        Peer peer = peers.get(node.id());
        return peer == null ? null : peer.ports;
    }

    /** Starts to ask the nodes whose turn has come. */
    void refresh(Outlook now) {
        ClusterView view = now.view();
        Set<NodeId> watched = new HashSet<>(now.unsynced());
        now.replicas().values().forEach(places -> places.forEach(replica -> watched.add(replica.node().id())));
        peers.keySet().removeIf(id -> view.node(id) == null);
        for (NodeView node : view.nodes()) {
            if (!node.id().equals(view.myself().id()) && !node.is(NodeFlag.HANDSHAKE)) {
                refresh(node, peers.computeIfAbsent(node.id(), _ -> new Peer()), watched.contains(node.id()) ? 1 : view.nodes().size());
            }
        }
    }

    private void refresh(NodeView node, Peer peer, int seconds) {
        if (peer.asking) {
            return;
        }
        if (!node.linked()) {
            peer.askedNanos = null;
        } else if (peer.askedNanos == null || clock.nanos() - peer.askedNanos >= TimeUnit.SECONDS.toNanos(peer.answered ? seconds : 1)) {
            peer.asking = true;
            threads.startVirtual("sentinel-ports", () -> {
                peer.answered = ask(node, peer);
                peer.askedNanos = clock.nanos();
                peer.asking = false;
            });
        }
    }

    /** Returns whether the node has answered. */
    private boolean ask(NodeView node, Peer peer) {
        try (NodeConnection connection = nodes.open(node)) {
            Frame reply = connection.ask(RequestEncoder.encode("CLUSTER", "PORTS"));
            Frame told = reply.isError() ? askOlderServer(connection) : reply;
            if (told instanceof Frame.Array(List<Frame> pairs)) {
                Map<String, String> ports = new HashMap<>();
                for (int i = 0; i + 1 < pairs.size(); i += 2) {
                    ports.put(pairs.get(i).text(), pairs.get(i + 1).text());
                }
                peer.ports = ports;
                peer.problem = null;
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

    /** Granary 0.2.0, Redis and Valkey do not have CLUSTER PORTS. */
    private static Frame askOlderServer(NodeConnection connection) throws IOException {
        List<String> request = new ArrayList<>(List.of("CONFIG", "GET"));
        request.addAll(PORTS);
        return connection.ask(RequestEncoder.encode(request.toArray(String[]::new)));
    }

    /** Ports that the node has told before stay valid. */
    private void refused(NodeView node, Peer peer, String reason) {
        if (peer.ports == null) {
            log.warning("The Sentinel cannot learn the ports of " + node.address() + ": " + reason);
            peer.problem = Problem.of(ProblemCode.SENTINEL_PORTS, Effect.AT_RISK,
                    "cannot send the clients of its Sentinel port to " + node.address() + ", which does not tell its ports ("
                            + reason + ")")
                    .with(List.of(node.address()));
            peer.ports = Map.of();
        }
    }

    /** From any thread. */
    void report(ProblemReport report) {
        for (Peer peer : peers.values()) {
            Problem problem = peer.problem;
            if (problem != null) {
                report.add(problem);
            }
        }
    }
}
