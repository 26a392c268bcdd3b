package io.granary.node.cluster;

import io.granary.gossip.Backoff;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.acl.User;
import io.granary.node.acl.UserRules;
import io.granary.node.acl.Users;
import io.granary.node.config.Configuration;
import io.granary.node.fault.NodeThreads;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.replication.ReplicaMetrics;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationState;
import io.granary.node.tls.Certificates;
import io.granary.node.tls.NodeTls;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether other nodes would accept a new connection from this node. Open links hide a wrong password or certificate until the next
 * failover or restart. This node therefore logs in to the other nodes of its shard, and to the owners of its standalone servers or else to
 * one other primary. It does so soon after its own passwords or certificates have changed or a peer has returned, and then with exponential
 * backoff. If one of these peers refuses a connection of another component of this node, that counts at once.
 */
public final class PeerLogins implements ProblemSource {

    /** How often {@link #tick} has to run. */
    public static final long PERIOD_MS = 1000;

    private static final int PAUSE_S_AFTER_START = 4;
    private static final Backoff PAUSE_S = new Backoff(1, 60);
    /** An operator who has fixed another node wants to see the problem disappear quickly. */
    private static final int PAUSE_S_AFTER_REFUSAL = 2;

    /** The credentials that decide a login, as far as this node knows them. Most clusters have the same on each node. */
    private record Secrets(Login login, @Nullable UserRules rules, @Nullable Certificates certificates) {}

    /** @param needed whether clients suffer as soon as a connection to the node has to be opened */
    private record Peer(String address, boolean needed, Dial dial) {}

    private interface Dial {
        NodeConnection open() throws IOException;
    }

    private final Configuration configuration;
    private final NodeTls tls;
    private final NodeThreads threads;
    private final Users users;
    private final Cluster cluster;
    private final NodeConnector connector;
    private final Replication replication;
    private final IntSupplier standalonePorts;
    /** The addresses at which a login is being tried. Each has its own thread, because a paused peer answers late. */
    private final Set<String> running = new ConcurrentSkipListSet<>();
    /** Both by the address of the peer. */
    private final Map<String, Problem> refusals = new ConcurrentSkipListMap<>();
    private volatile Map<String, Peer> chosen = Map.of();
    /** After the start, only {@link #tick} uses this field and the next three. */
    private @Nullable Secrets tried;
    private int pauseS;
    private int waitedS;
    private final Set<String> due = new HashSet<>();

    /** @param standalonePorts the current number of standalone servers with a port here */
    public PeerLogins(
            Cluster cluster, Replication replication, NodeConnector connector, Users users, NodeTls tls, Configuration configuration,
            NodeThreads threads, IntSupplier standalonePorts) {
        this.cluster = cluster;
        this.replication = replication;
        this.connector = connector;
        this.users = users;
        this.tls = tls;
        this.configuration = configuration;
        this.threads = threads;
        this.standalonePorts = standalonePorts;
    }

    @Override
    public void report(ProblemReport report) {
        refusals.values().forEach(report::add);
    }

    /** Called when the node has loaded its users and certificates. */
    public void start() {
        tried = secrets();
        pauseS = isOpen(tried) ? (int) PAUSE_S.most() : PAUSE_S_AFTER_START;
        connector.onRefusal((node, refusal) -> {
            Peer peer = chosen.get(node.address());
            if (peer != null) {
                onRefusal(peer, refusal);
            }
        });
    }

    private boolean isOpen(Secrets secrets) {
        return secrets.login().isEmpty() && secrets.certificates() == null && users.openToAll();
    }

    private Secrets secrets() {
        Login login = Login.of(configuration);
        User user = users.find(login.name());
        return new Secrets(login, user == null ? null : user.rules(), tls.certificates());
    }

    public void tick() {
        Secrets now = secrets();
        Map<String, Peer> current = peers().stream()
                .collect(Collectors.toMap(Peer::address, peer -> peer, (first, _) -> first, LinkedHashMap::new));
        if (!now.equals(tried)) {
            pauseS = 1;
            waitedS = 0;
        } else if (!isOpen(now) && !chosen.keySet().containsAll(current.keySet())) {
            waitedS = pauseS;
        }
        tried = now;
        chosen = current;
        refusals.keySet().retainAll(current.keySet());
        if (++waitedS >= (refusals.isEmpty() && !isLinkRefused() ? pauseS : Math.min(pauseS, PAUSE_S_AFTER_REFUSAL))
                && !current.isEmpty()) {
            waitedS = 0;
            pauseS = (int) PAUSE_S.after(pauseS);
            due.addAll(current.keySet());
        }
        due.retainAll(current.keySet());
        for (Peer peer : current.values()) {
            if (due.contains(peer.address()) && running.add(peer.address())) {
                due.remove(peer.address());
                threads.startVirtual("peer-logins", () -> tryLogin(peer));
            }
        }
    }

    /** The link to the primary has its own handshake, which the connector does not see. */
    private boolean isLinkRefused() {
        ReplicaMetrics link = ReplicaMetrics.of(replication);
        return link != null && !link.linkUp() && link.refusal().concernsLogin();
    }

    private List<Peer> peers() {
        ClusterView view = cluster.viewIfPresent();
        if (view == null) {
            ReplicationState state = replication.state();
            return !state.connected() ? List.of() : List.of(new Peer(state.host() + ":" + state.port(), true,
                    () -> connector.open(new InetSocketAddress(state.host(), state.port()))));
        }
        NodeId shard = primaryOf(view.myself());
        List<NodeView> others = view.nodes().stream().filter(node -> node != view.myself() && node.linked()
                && !node.is(NodeFlag.HANDSHAKE) && !node.isUnreachable()).toList();
        Stream<NodeView> ofShard = others.stream().filter(node -> primaryOf(node).equals(shard));
        List<NodeView> primaries = others.stream().filter(node -> node.isPrimary() && !node.id().equals(shard)).toList();
        int servers = standalonePorts.getAsInt();
        List<NodeView> serving = primaries.stream().filter(node -> IntStream.range(0, servers)
                .anyMatch(server -> view.owner(StandaloneDatabases.slotOfServer(server)) == node)).toList();
        Stream<NodeView> further = serving.isEmpty() ? primaries.stream().limit(1) : serving.stream();
        return Stream.concat(ofShard.map(node -> new Peer(node.address(), true, () -> connector.open(node))),
                further.map(node -> new Peer(node.address(), servers > 0, () -> connector.open(node)))).toList();
    }

    private static NodeId primaryOf(NodeView node) {
        return Objects.requireNonNullElse(node.primary(), node.id());
    }

    private void tryLogin(Peer peer) {
        try (NodeConnection connection = peer.dial().open()) {
            // without arguments it changes nothing, and the replication user is permitted to run it
            connection.order("REPLCONF");
            if (standalonePorts.getAsInt() > 0 && !Login.of(configuration).name().equals(Users.DEFAULT)) {
                // The replication user may lack the permission to forward clients. This form only prepares the connection for one.
                connection.order("CLUSTER", "STANDALONE", "3", "0", "-", "-");
            }
            refusals.remove(peer.address());
        } catch (NodeConnection.Refusal refusal) {
            onRefusal(peer, refusal);
        } catch (IOException | RejectedExecutionException failure) {
            // Other failures prove nothing: the peer may be unreachable, and the reset of a refused handshake may overtake its reason.
            if (failure.getCause() instanceof SSLHandshakeException handshake) {
                refused(ProblemCode.CERTIFICATE_REFUSED, peer,
                        "cannot open an encrypted connection to " + peer.address() + " (" + handshake.getMessage() + ")");
            }
        } finally {
            running.remove(peer.address());
        }
    }

    private void onRefusal(Peer peer, NodeConnection.Refusal refusal) {
        if (refusal.kind().concernsLogin()) {
            refused(ProblemCode.NODE_LOGIN, peer, "cannot log in to " + peer.address() + " (" + refusal.text() + ")");
        } else {
            refusals.remove(peer.address());
        }
    }

    private void refused(ProblemCode code, Peer peer, String cause) {
        refusals.put(peer.address(), Problem.of(code, peer.needed() ? Effect.AT_RISK : Effect.NONE, cause).with(List.of(peer.address())));
    }
}
