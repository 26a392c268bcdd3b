package io.granary.gossip.members;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.VoterList;
import io.granary.gossip.state.Blacklist;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Node;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The members of the cluster and their addresses. This class adds, moves and removes nodes.
 *
 * <p>A node joins in one of two ways only. An operator adds it with CLUSTER MEET: the node is then in the handshake state under
 * a random ID, until its first answer contains its own ID. Or a node that is already a member tells of it. Other nodes get
 * an answer and are otherwise ignored, since addresses are reused and a stranger may belong to another cluster.
 *
 * <p>The two nodes of a CLUSTER MEET complete their handshakes one after the other. If the second one fails because a machine stalls,
 * only one node knows the other, and the cluster would ignore that node for ever. So a node repeats its MEET until the other node has
 * stored it, and answered it as a member. After that it never does so again: a node that was removed with CLUSTER FORGET stays away.
 *
 * <p>A cluster with {@code cluster-promise} admits no node of Redis or Valkey. Such a node would acknowledge writes without a
 * quorum as soon as it had slots. A cluster with named voters admits only nodes that count them.
 */
public final class Membership {

    /** The greatest number of nodes. A larger table can only come from a faulty peer that invents nodes. */
    private static final int NODES_LIMIT = 4096;

    private static final int HANDSHAKES_LIMIT = 1024;
    private static final long HANDSHAKE_LEAST_MS = 1000;

    private final ClusterState state;
    private final Links links;
    private final Blacklist blacklist;
    private final Pinging pinging;

    public Membership(ClusterState state, Links links, Blacklist blacklist, Pinging pinging) {
        this.state = state;
        this.links = links;
        this.blacklist = blacklist;
        this.pinging = pinging;
    }

    /** Begins to meet the node at an IP address, but no other than the expected one. Returns false if a port is out of range. */
    public boolean meet(String ip, long port, long busPort, @Nullable NodeId expected) {
        if (port <= 0 || port > 65535 || busPort <= 0 || busPort > 65535) {
            return false;
        }
        boolean tls = state.settings.tlsCluster();
        handshake(ip, tls ? 0 : (int) port, tls ? (int) port : 0, (int) busPort, expected == null, expected);
        return true;
    }

    /**
     * An unknown node has sent a MEET. This node begins a handshake with it, at the address that it announces, or else at the
     * one from which it has connected.
     */
    public void metBy(BusMessage.Heartbeat meet, Link link) {
        BusHeader header = meet.header();
        String ip = header.ip().isEmpty() ? link.peerIp : header.ip();
        if (!admits(meet)) {
            logRefusal(ip, meet);
            return;
        }
        handshake(ip, clientPort(header.port(), header.secondPort()), tlsPort(header.port(), header.secondPort()),
                header.busPort(), false, null);
    }

    /** Whether a stranger may become a member. A node that knows no owner of slots is the newcomer itself, and may join any cluster. */
    public boolean admits(BusMessage.Heartbeat stranger) {
        return refusal(stranger) == null;
    }

    private @Nullable String refusal(BusMessage.Heartbeat stranger) {
        if (state.voters.list().isNamed() && !stranger.header().has(BusHeader.COUNTS_NAMED_VOTERS)) {
            return "it cannot count the named voters of this cluster. Start it with Granary, or run 'granary voters --owners'";
        }
        if (hasOtherVoters(stranger.voters())) {
            return "it has the voters of another cluster. Send it CLUSTER RESET first";
        }
        // the flag came in the same release as the promise
        return !state.settings.promised() || state.ownerCount() == 0 || stranger.header().has(BusHeader.TELLS_ALL_OWNERS) ? null
                : "it cannot keep the promise of this cluster (cluster-promise). Start it with Granary, or run 'granary promise off'";
    }

    /** Whether the list of a stranger would replace that of this cluster, although no node here is known to have chosen it. */
    private boolean hasOtherVoters(VoterList told) {
        VoterList own = state.voters.list();
        return (own.isNamed() || (told.isNamed() && state.allOwned())) && told.version() >= own.version() && !told.equals(own)
                && state.nodes().stream().noneMatch(node -> told.names(node.id));
    }

    private void logRefusal(String ip, BusMessage.Heartbeat stranger) {
        state.warning("The node " + ip + ":" + stranger.header().port() + " cannot join, because " + refusal(stranger));
    }

    private void handshake(String ip, int port, int tlsPort, int busPort, boolean meet, @Nullable NodeId expected) {
        int handshakes = 0;
        for (Node node : state.nodes()) {
            if (node.is(NodeFlag.HANDSHAKE)) {
                handshakes++;
                if (node.ip.equals(ip) && node.busPort == busPort && node.port == port && node.tlsPort == tlsPort
                        && Objects.equals(node.expected, expected)) {
                    return;
                }
            }
        }
        if (handshakes >= HANDSHAKES_LIMIT || state.nodes().size() >= NODES_LIMIT) {
            return;
        }
        Node node = new Node(NodeId.random(state.random), NodeId.randomHex(state.random), state.nowMs);
        node.flags.add(NodeFlag.HANDSHAKE);
        node.meet = meet;
        node.expected = expected;
        node.ip = ip;
        node.port = port;
        node.tlsPort = tlsPort;
        node.busPort = busPort;
        state.add(node);
        state.changed();
        links.connect(node);
    }

    /** Gives up handshakes that got no answer, and repeats those of which only this node has seen the end. */
    public void tick() {
        long patienceMs = Math.max(state.settings.nodeTimeoutMs(), HANDSHAKE_LEAST_MS);
        for (Node node : state.nodesNow()) {
            if (node.is(NodeFlag.HANDSHAKE)) {
                if (state.nowMs - node.createdMs > patienceMs) {
                    remove(node);
                }
            } else if (node.meeting) {
                meetAgain(node, patienceMs);
            }
        }
    }

    private void meetAgain(Node node, long patienceMs) {
        Link link = node.openLink();
        if (node.newest == null && node.inbound != null && state.nowMs - node.inbound.createdMs > patienceMs) {
            // redis-server and Valkey connect to each node that they know, and give up a handshake sooner than this
            accepted(node);
        } else if (link != null && node.pongReceivedMs >= link.createdMs && state.nowMs - node.metMs > patienceMs) {
            // only on a link on which the node itself has answered: a node of another cluster may have its address now
            links.meet(node, link);
        }
    }

    /** A node has answered a ping. Granary names the ping only in answers to members. */
    public void answered(Node node, BusHeader pong) {
        if (node.meeting && pong.stamp() != null && pong.stamp().answered() != 0) {
            accepted(node);
        }
        if (node.joiningBoot != 0 && pong.stamp() != null) {
            watchJoining(node, pong.stamp());
        }
    }

    /** A new node may lose its power before it has stored this one. If the same process forgets this node, an operator wants that. */
    private void watchJoining(Node node, BusHeader.Stamp answer) {
        Link link = node.openLink();
        if (answer.answered() == 0 && answer.boot() != node.joiningBoot && link != null) {
            node.joiningBoot = 0;
            links.meet(node, link);
        } else if (answer.answered() != 0 || state.nowMs - node.metMs > state.settings.nodeTimeoutMs()) {
            node.joiningBoot = 0;
        }
    }

    private void accepted(Node node) {
        node.meeting = false;
        state.changedSoft();
    }

    /**
     * A node in the handshake state has answered with its own ID. Returns whether it joins the table under that ID, which is
     * false if the table already contains it, or if the node is not expected or not admitted.
     */
    public boolean shakeHands(Link link, BusMessage.Heartbeat answer) {
        BusHeader header = answer.header();
        Node node = link.peer();
        Node known = state.node(header.sender());
        if (known != null) {
            if (known != state.myself) {
                updateAddress(known, link, header);
            }
            remove(node);
            return false;
        }
        if (node.expected != null && !node.expected.equals(header.sender())) {
            remove(node);
            return false;
        }
        if (!admits(answer)) {
            logRefusal(node.ip, answer);
            remove(node);
            return false;
        }
        blacklist.met(header.sender());
        state.rename(node, header.sender());
        node.storedFrom = state.out.nextGeneration();
        node.flags.remove(NodeFlag.HANDSHAKE);
        node.flags.add(header.isPrimary() ? NodeFlag.PRIMARY : NodeFlag.REPLICA);
        state.learned(false);
        if (node.expected != null) {
            links.meet(node, link);
        } else if (!node.meeting && header.stamp() != null && header.isPrimary() && header.slots().isEmpty()) {
            node.joiningBoot = header.requireStamp().boot();
            node.metMs = state.nowMs;
        }
        pinging.announce();
        pinging.grown();
        return true;
    }

    /** Another node has answered on this node's link to a node. So the address of the expected node is no longer known. */
    public void loseAddress(Link link) {
        Node node = link.peer();
        node.flags.add(NodeFlag.NOADDR);
        node.ip = "";
        node.port = 0;
        node.tlsPort = 0;
        node.busPort = 0;
        links.close(link);
        state.changedSoft();
    }

    /**
     * A node has sent a message from an address other than the one in the table. Messages on this node's own link do not count.
     */
    public void updateAddress(Node node, Link link, BusHeader header) {
        String ip = header.ip().isEmpty() ? link.peerIp : header.ip();
        int port = clientPort(header.port(), header.secondPort());
        int tlsPort = tlsPort(header.port(), header.secondPort());
        if (link == node.link || ip.isEmpty()) {
            return;
        }
        if (move(node, ip, port, tlsPort, header.busPort())) {
            state.notice("Address updated for node " + node + ", now " + ip + ":" + port);
        }
    }

    private boolean move(Node node, String ip, int port, int tlsPort, int busPort) {
        if (node.ip.equals(ip) && node.port == port && node.tlsPort == tlsPort && node.busPort == busPort) {
            return false;
        }
        boolean elsewhere = !node.ip.equals(ip) || node.busPort != busPort;
        node.ip = ip;
        node.port = port;
        node.tlsPort = tlsPort;
        node.busPort = busPort;
        node.flags.remove(NodeFlag.NOADDR);
        if (elsewhere && node.link != null) {
            links.close(node.link);
        }
        links.signOfLife(node);
        links.connect(node);
        state.changedSoft();
        return true;
    }

    /**
     * Learns this node's own address from a peer that has connected to it. The address to which a MEET came always replaces the
     * known one, because the cluster uses it. Any other address counts only if none is known yet.
     */
    public void learnOwnAddress(Link link, boolean meet) {
        Node myself = state.myself;
        if (!state.settings.announceIp().isEmpty() || link.localIp.isEmpty() || link.localIp.equals(myself.ip)) {
            return;
        }
        if (meet || myself.ip.isEmpty()) {
            myself.ip = link.localIp;
            state.notice("IP address for this node updated to " + myself.ip);
            state.changedSoft();
        }
    }

    /** A member gossips about a node that is not in the table. */
    public void heardOf(GossipEntry entry) {
        if (entry.is(NodeFlag.NOADDR) || entry.is(NodeFlag.HANDSHAKE) || entry.ip().isEmpty()) {
            return;
        }
        if (blacklist.contains(entry.id()) || state.nodes().size() >= NODES_LIMIT) {
            return;
        }
        Node node = new Node(entry.id(), NodeId.randomHex(state.random), state.nowMs);
        Set<NodeFlag> told = NodeFlag.of(entry.flags());
        told.removeAll(Set.of(NodeFlag.PFAIL, NodeFlag.MYSELF));
        if (told.contains(NodeFlag.PRIMARY) && told.contains(NodeFlag.REPLICA)) {
            return;
        }
        node.flags.addAll(told);
        if (node.is(NodeFlag.FAIL)) {
            node.failedMs = state.nowMs;
        }
        node.ip = entry.ip();
        node.port = clientPort(entry.port(), entry.secondPort());
        node.tlsPort = tlsPort(entry.port(), entry.secondPort());
        node.busPort = entry.busPort();
        node.storedFrom = state.out.nextGeneration();
        state.add(node);
        state.learned(false);
        pinging.grown();
        links.connect(node);
    }

    /** The primary of this replica migrates a slot to a node. The open slot needs an entry at once, and gossip brings the address. */
    public void heardOfTarget(NodeId id) {
        if (state.node(id) == null && !blacklist.contains(id) && state.nodes().size() < NODES_LIMIT) {
            Node node = new Node(id, NodeId.randomHex(state.random), state.nowMs);
            node.flags.addAll(Set.of(NodeFlag.PRIMARY, NodeFlag.NOADDR));
            node.storedFrom = state.out.nextGeneration();
            state.add(node);
            state.learned(false);
        }
    }

    /** A member can reach a node that this node cannot reach, and gossips about another address of it. */
    public void heardOfMove(Node node, GossipEntry entry) {
        if (!entry.is(NodeFlag.NOADDR) && !entry.ip().isEmpty()) {
            move(node, entry.ip(), clientPort(entry.port(), entry.secondPort()),
                    tlsPort(entry.port(), entry.secondPort()), entry.busPort());
        }
    }

    public void remove(Node node) {
        links.closeAll(node);
        state.remove(node);
        if (!node.is(NodeFlag.HANDSHAKE)) {
            state.changedDurably();
        }
    }

    private int clientPort(int first, int second) {
        return state.settings.tlsCluster() ? second : first;
    }

    private int tlsPort(int first, int second) {
        return state.settings.tlsCluster() ? first : second;
    }
}
