package io.granary.node.network;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.client.ReplyFields;
import io.granary.node.config.Configuration;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The standalone, replica and Sentinel ports of the nodes of the cluster. The bus does not carry these ports, so this node polls the other
 * nodes in turn, about one each second. It asks a new or returning node at once. Until a node has answered, it is assumed to have the ports
 * of this node. A node polls only if it has a Sentinel port or a replica port. With {@code standalone-forwarding no}, the standalone port
 * of a node is its replica port, too. Any thread may call this class.
 */
public final class PeerPorts {

    /** How often {@link #tick} has to run. */
    public static final long PERIOD_MS = 200;

    private static final String ANNOUNCED = "replica-announced";
    private static final String LINK = "master-link-status";
    private static final List<String> DIRECTIVES = Stream.concat(
            Stream.of(Kind.values()).flatMap(kind -> Stream.of(kind.plain, kind.tls)), Stream.of(ANNOUNCED)).toList();

    /** Each replication user may send the first request. The second one is for other servers. */
    private static final List<List<String>> REQUESTS = List.of(
            List.of("REPLCONF", "get", "ports"),
            Stream.concat(Stream.of("CONFIG", "GET"), DIRECTIVES.stream()).toList());

    /** The purpose of a port, with its two directives. */
    public enum Kind {
        STANDALONE("standalone"), REPLICA("standalone-replica"), SENTINEL("sentinel");

        private final String plain;
        private final String tls;

        Kind(String prefix) {
            plain = prefix + "-port";
            tls = prefix + "-tls-port";
        }
    }

    /** What this node knows of another one. The thread that asks it writes the fields while {@link #asking} is set. */
    private static final class Peer {
        private volatile @Nullable Map<String, String> ports;
        private volatile boolean asking;
        private @Nullable Long askedNanos;
        private boolean answered;
        /** Not null while the node has only refused to report its ports. */
        private volatile @Nullable Problem problem;
    }

    private final Supplier<@Nullable ClusterView> view;
    private final NodeConnector nodes;
    private final Configuration configuration;
    private final Clock clock;
    private final NodeLog log;
    private final NodeThreads threads;
    /** The port at which this node serves reads while it is a replica. */
    private final Kind forReads;
    private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();
    private volatile boolean replicaPortHere;
    private volatile boolean replicaPortAtPeer;

    /** @param view null without cluster mode */
    public PeerPorts(
            Supplier<@Nullable ClusterView> view, NodeConnector nodes, Configuration configuration, Clock clock, NodeLog log,
            NodeThreads threads) {
        this.view = view;
        this.nodes = nodes;
        this.configuration = configuration;
        this.clock = clock;
        this.log = log;
        this.threads = threads;
        forReads = configuration.flag("standalone-forwarding").value() ? Kind.REPLICA : Kind.STANDALONE;
        configuration.text(forReads.plain).onChange(this::configure);
        configuration.text(forReads.tls).onChange(this::configure);
        configure();
    }

    private void configure() {
        replicaPortHere = hasReplicaPort(this::own);
    }

    private static boolean hasReplicaPort(UnaryOperator<String> values) {
        return (values.apply(Kind.REPLICA.plain) + values.apply(Kind.REPLICA.tls)).chars().anyMatch(digit -> digit >= '1' && digit <= '9');
    }

    /**
     * Answers the poll of another node, in the format of CONFIG GET.
     *
     * @param inSync whether this node is a replica that applies the log of its primary
     */
    public void tell(ReplyWriter reply, boolean inSync) {
        reply.map(DIRECTIVES.size() + 1);
        for (String name : DIRECTIVES) {
            ReplyFields.field(reply, name, own(name));
        }
        ReplyFields.field(reply, LINK, inSync ? "ok" : "err");
    }

    // ---- what the nodes have reported ----

    /** Whether clients may be connected to a replica of a standalone server. */
    public boolean replicasServeClients() {
        return replicaPortHere || replicaPortAtPeer;
    }

    /** Whether the ports of a node are known, and not only assumed. */
    public boolean areKnown(NodeView node) {
        return node.is(NodeFlag.MYSELF) || reportOf(node) != null;
    }

    /** Whether a node has rejected each poll so far. Such a node has no ports. */
    public boolean areRefused(NodeView node) {
        Peer peer = peers.get(node.id());
        return peer != null && peer.problem != null;
    }

    /** Whether a node has {@code replica-announced yes}. */
    public boolean isAnnounced(NodeView node) {
        return areKnown(node) && value(node, ANNOUNCED).equals("yes");
    }

    /** Whether another node did not apply the log of a primary at the last poll. */
    public boolean isOutOfSync(NodeView node) {
        Map<String, String> report = reportOf(node);
        return report != null && "err".equals(report.get(LINK));
    }

    /** The port of a node for a standalone server; 0 for none. */
    public int port(NodeView node, Kind kind, boolean tls, int server) {
        String[] words = value(node, tls ? kind.tls : kind.plain).split(" ");
        return server < words.length && words[server].matches("\\d{1,5}") ? Integer.parseInt(words[server]) : 0;
    }

    /** The port that INFO and ROLE of a standalone server show for its primary; 0 if it is unknown. */
    public int ofPrimary(int server) {
        ClusterView now = view.get();
        return shown(now == null ? null : now.myself().primary(), Kind.STANDALONE, server);
    }

    /** As {@link #ofPrimary}, for a replica. It is never the data port, where a client would read other keys. */
    public int ofReplica(@Nullable NodeId replica, int server) {
        return shown(replica, Kind.REPLICA, server);
    }

    /** As in Redis, {@code tls-replication} chooses between the two ports of a node. */
    private int shown(@Nullable NodeId id, Kind kind, int server) {
        ClusterView now = view.get();
        NodeView node = now == null || id == null ? null : now.node(id);
        if (node == null || !areKnown(node)) {
            return 0;
        }
        boolean tls = configuration.flag("tls-replication").value();
        int preferred = port(node, kind, tls, server);
        return preferred != 0 ? preferred : port(node, kind, !tls, server);
    }

    /** Empty if the node does not know the directive. */
    private String value(NodeView node, String directive) {
        Map<String, String> report = reportOf(node);
        return report == null ? own(directive) : report.getOrDefault(directive, "");
    }

    private String own(String directive) {
        String source = directive.equals(Kind.REPLICA.plain) ? forReads.plain
                : directive.equals(Kind.REPLICA.tls) ? forReads.tls : directive;
        return String.valueOf(configuration.rawValue(source));
    }

    private @Nullable Map<String, String> reportOf(NodeView node) {
        Peer peer = peers.get(node.id());
        return peer == null ? null : peer.ports;
    }

    /** Reports the nodes that {@link #areRefused refuse}. */
    public void report(ProblemReport report) {
        peers.values().stream().map(peer -> peer.problem).filter(Objects::nonNull).forEach(report::add);
    }

    // ---- polling ----

    /** Polls on behalf of INFO and ROLE. */
    public void tick() {
        ClusterView now = view.get();
        if (now != null && replicasServeClients()) {
            poll(now, Set.of());
        }
    }

    /**
     * Starts to ask the nodes that are due.
     *
     * @param watched the nodes that are due each second
     */
    public synchronized void poll(ClusterView now, Set<NodeId> watched) {
        peers.keySet().removeIf(id -> now.node(id) == null);
        for (NodeView node : now.nodes()) {
            if (!node.is(NodeFlag.MYSELF) && !node.is(NodeFlag.HANDSHAKE)) {
                poll(node, peers.computeIfAbsent(node.id(), _ -> new Peer()), watched.contains(node.id()) ? 1 : now.nodes().size());
            }
        }
    }

    private void poll(NodeView node, Peer peer, int seconds) {
        if (peer.asking) {
            return;
        }
        if (!node.linked()) {
            peer.askedNanos = null;
        } else if (peer.askedNanos == null || clock.nanos() - peer.askedNanos >= TimeUnit.SECONDS.toNanos(peer.answered ? seconds : 1)) {
            peer.asking = true;
            threads.startVirtual("peer-ports", () -> {
                peer.answered = ask(node, peer);
                peer.askedNanos = clock.nanos();
                peer.asking = false;
            });
        }
    }

    /** Returns whether the node has answered. */
    private boolean ask(NodeView node, Peer peer) {
        try (NodeConnection connection = nodes.open(node)) {
            Set<String> errors = new LinkedHashSet<>();
            for (List<String> request : REQUESTS) {
                Frame reply = connection.ask(RequestEncoder.encode(request.toArray(String[]::new)));
                if (reply instanceof Frame.Array(List<Frame> pairs)) {
                    reported(peer, pairs);
                    return true;
                }
                errors.add(reply.text());
            }
            refused(node, peer, String.join("; ", errors));
        } catch (NodeConnection.Refusal refusal) {
            refused(node, peer, refusal.text());
        } catch (IOException | RejectedExecutionException failure) {
            log.verbose("Could not ask " + node.address() + " for its ports: " + failure.getMessage());
            return false;
        }
        return true;
    }

    private synchronized void reported(Peer peer, List<Frame> pairs) {
        Map<String, String> ports = new HashMap<>();
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            ports.put(pairs.get(i).text(), pairs.get(i + 1).text());
        }
        peer.ports = ports;
        peer.problem = null;
        replicaPortAtPeer = peers.values().stream().map(each -> each.ports)
                .anyMatch(report -> report != null && hasReplicaPort(name -> report.getOrDefault(name, "")));
    }

    /** Ports that the node has reported before stay valid. */
    private void refused(NodeView node, Peer peer, String reason) {
        if (peer.ports == null) {
            log.warning("Cannot learn the ports of " + node.address() + ": " + reason);
            peer.problem = Problem.of(ProblemCode.SENTINEL_PORTS, Effect.AT_RISK,
                    "cannot send the clients of its Sentinel port to " + node.address() + ", which does not report its ports ("
                            + reason + ")")
                    .with(List.of(node.address()));
            peer.ports = Map.of();
        }
    }
}
