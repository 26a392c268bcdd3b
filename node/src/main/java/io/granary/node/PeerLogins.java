package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.acl.User;
import io.granary.node.acl.UserRules;
import io.granary.node.acl.Users;
import io.granary.node.features.NodeFeature;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationState;
import io.granary.node.tls.Certificates;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether other nodes would accept a new connection of this node. Open links hide a wrong password or certificate until the
 * next failover or restart. So this node logs in to the other nodes of its shard, and to one other primary. It does so soon after its own
 * passwords or certificates have changed, and then less and less often.
 */
final class PeerLogins implements ProblemSource {

    private static final long PERIOD_MS = 1000;
    private static final int PAUSE_S_AFTER_START = 4;
    private static final int PAUSE_S_MAX = 60;
    /** An operator who has corrected another node wants to see the problem end. */
    private static final int PAUSE_S_AFTER_REFUSAL = 2;
    private static final List<String> REFUSALS = List.of("WRONGPASS", "NOAUTH", "NOPERM", "DENIED");

    /** What decides on a login, as far as this node knows it. Most clusters have the same on each node. */
    private record Secrets(Login login, @Nullable UserRules rules, @Nullable Certificates certificates) {}

    /** @param needed whether clients suffer as soon as a connection to the node has to be opened */
    private record Peer(String address, boolean needed, Dial dial) {}

    private interface Dial {
        NodeConnection open() throws IOException;
    }

    private final Foundation base;
    private final Users users;
    private final Peers peers;
    private final Replication replication;
    private final boolean passesClientsOn;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile List<Problem> refusals = List.of();
    /** After the start, only {@link #tick} uses this field and the next two. */
    private @Nullable Secrets tried;
    private int pauseS;
    private int waitedS;

    /** @param passesClientsOn whether this node has a standalone port */
    PeerLogins(Parts node, boolean passesClientsOn) {
        base = node.base();
        users = node.clients().access().users();
        peers = node.peers();
        replication = node.copies().replication();
        this.passesClientsOn = passesClientsOn;
    }

    @Override
    public void report(ProblemReport report) {
        refusals.forEach(report::add);
    }

    /** The node has its users and certificates. */
    void start(NodeFeature.Tasks tasks) {
        tried = secrets();
        boolean open = tried.login().isEmpty() && tried.certificates() == null && users.openToAll();
        pauseS = open ? PAUSE_S_MAX : PAUSE_S_AFTER_START;
        tasks.every(PERIOD_MS, "the logins to other nodes", this::tick);
    }

    private Secrets secrets() {
        Login login = Login.of(base.configuration());
        User user = users.find(login.name());
        return new Secrets(login, user == null ? null : user.rules(), base.tls().certificates());
    }

    private void tick() {
        Secrets now = secrets();
        if (!now.equals(tried)) {
            pauseS = 1;
            waitedS = 0;
        }
        tried = now;
        if (++waitedS >= (refusals.isEmpty() ? pauseS : Math.min(pauseS, PAUSE_S_AFTER_REFUSAL)) && running.compareAndSet(false, true)) {
            waitedS = 0;
            pauseS = Math.min(2 * pauseS, PAUSE_S_MAX);
            tryAll(peers());
        }
    }

    private void tryAll(List<Peer> chosen) {
        Runnable round = () -> {
            try {
                refusals = chosen.stream().map(this::refusal).filter(Objects::nonNull).toList();
            } finally {
                running.set(false);
            }
        };
        if (chosen.isEmpty()) {
            round.run();
        } else {
            Thread.ofVirtual().name("peer-logins").start(round);
        }
    }

    private List<Peer> peers() {
        NodeConnector connector = peers.nodes();
        ClusterView view = peers.view();
        if (view == null) {
            ReplicationState state = replication.state();
            return !state.connected() ? List.of() : List.of(new Peer(state.host() + ":" + state.port(), true,
                    () -> connector.open(new InetSocketAddress(state.host(), state.port()))));
        }
        NodeId shard = primaryOf(view.myself());
        List<NodeView> others = view.nodes().stream().filter(node -> node != view.myself() && node.linked()
                && !node.is(NodeFlag.HANDSHAKE) && !node.is(NodeFlag.PFAIL) && !node.is(NodeFlag.FAIL)).toList();
        Stream<NodeView> ofShard = others.stream().filter(node -> primaryOf(node).equals(shard));
        Stream<NodeView> further = others.stream().filter(node -> node.isPrimary() && !node.id().equals(shard)).limit(1);
        return Stream.concat(ofShard.map(node -> new Peer(node.address(), true, () -> connector.open(node))),
                further.map(node -> new Peer(node.address(), passesClientsOn, () -> connector.open(node)))).toList();
    }

    private static NodeId primaryOf(NodeView node) {
        return Objects.requireNonNullElse(node.primary(), node.id());
    }

    /** Null if the peer has not refused this node. A peer that cannot be reached is another problem. */
    private @Nullable Problem refusal(Peer peer) {
        try (NodeConnection connection = peer.dial().open()) {
            // without arguments it changes nothing, and the user of a replica has the right to it
            connection.order("REPLCONF");
            return null;
        } catch (NodeConnection.Refusal refusal) {
            return REFUSALS.stream().noneMatch(refusal.text()::startsWith) ? null
                    : refused(ProblemCode.NODE_LOGIN, peer, "cannot log in to " + peer.address() + " (" + refusal.text() + ")");
        } catch (IOException | RejectedExecutionException failure) {
            if (failure.getCause() instanceof SSLHandshakeException handshake) {
                return refused(ProblemCode.CERTIFICATE_REFUSED, peer,
                        "cannot open an encrypted connection to " + peer.address() + " (" + handshake.getMessage() + ")");
            }
            // this proves nothing: the reset of a refused handshake may overtake its reason
            return refusals.stream()
                    .filter(before -> before.code() == ProblemCode.CERTIFICATE_REFUSED && before.nodes().contains(peer.address())).findFirst().orElse(null);
        }
    }

    private static Problem refused(ProblemCode code, Peer peer, String cause) {
        return Problem.of(code, peer.needed() ? Effect.AT_RISK : Effect.NONE, cause).with(List.of(peer.address()));
    }
}
