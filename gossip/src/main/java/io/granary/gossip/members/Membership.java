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
 * <p>A node joins in one of two ways. Either an operator adds it with CLUSTER MEET, and it stays in the handshake state under a random ID
 * until its first reply contains its own ID. Or a member gossips about it. Other nodes get a reply and are otherwise ignored, because
 * addresses are reused and an unknown node may belong to another cluster.
 *
 * <p>The two nodes of a CLUSTER MEET complete their handshakes one after the other. If the second handshake fails because a machine stalls,
 * only one node knows the other, and the cluster would ignore that node forever. A node therefore repeats its MEET until the other node has
 * stored it, and has replied to it as to a member. It never repeats the MEET after that, so a node that was removed with CLUSTER FORGET
 * does not rejoin.
 *
 * <p>A cluster with {@code cluster-promise} admits no Redis or Valkey node, which would acknowledge writes without a quorum as soon as it
 * had slots. A cluster with named voters admits only nodes that support them.
 */
public final class Membership {

    /** The maximum number of nodes. A larger table can only come from a faulty peer that invents nodes. */
    private static final int MAX_NODES = 4096;

    private static final int MAX_HANDSHAKES = 1024;
    private static final long MIN_HANDSHAKE_TIMEOUT_MS = 1000;

    private final ClusterState state;
    private final Links links;
    private final Blacklist blacklist;
    private final PingScheduler pings;

    /** This node's own address in its nodes file, until a connection shows whether it is still valid; otherwise empty. */
    private String unconfirmedIp = "";

    public Membership(ClusterState state, Links links, Blacklist blacklist, PingScheduler pings) {
        this.state = state;
        this.links = links;
        this.blacklist = blacklist;
        this.pings = pings;
    }

    /**
     * Starts a handshake with the node at an address, which must have the expected ID if one is given. Returns false if a port is out of
     * range.
     */
    public boolean meet(String ip, long port, long busPort, @Nullable NodeId expected) {
        if (port <= 0 || port > 65535 || busPort <= 0 || busPort > 65535) {
            return false;
        }
        boolean tls = state.settings.tlsCluster();
        handshake(ip, tls ? 0 : (int) port, tls ? (int) port : 0, (int) busPort, expected == null, expected);
        return true;
    }

    /** Handles a MEET from an unknown node: starts a handshake with its announced address, or else with its source address. */
    public void onMeet(BusMessage.Heartbeat meet, Link link) {
        BusHeader header = meet.header();
        String ip = header.ip().isEmpty() ? link.peerIp : header.ip();
        if (!admits(meet)) {
            logRefusal(ip, meet);
            return;
        }
        handshake(ip, clientPort(header.port(), header.secondPort()), tlsPort(header.port(), header.secondPort()),
                header.busPort(), false, null);
    }

    /** Whether an unknown node may become a member. */
    public boolean admits(BusMessage.Heartbeat unknown) {
        return refusal(unknown) == null;
    }

    private @Nullable String refusal(BusMessage.Heartbeat unknown) {
        if (state.voters.list().isNamed() && !unknown.header().has(BusHeader.COUNTS_NAMED_VOTERS)) {
            return "it cannot count the named voters of this cluster. Start it with Granary, or run 'granary voters --owners'";
        }
        return hasOtherVoters(unknown.voters()) ? "it has the voters of another cluster. Send it CLUSTER RESET first" : null;
    }

    /** Whether the voter list of an unknown node would replace this cluster's, although no member is known to have chosen it. */
    private boolean hasOtherVoters(VoterList advertised) {
        VoterList own = state.voters.list();
        return (own.isNamed() || (advertised.isNamed() && state.allOwned())) && advertised.version() >= own.version()
                && !advertised.equals(own)
                && state.nodes().stream().noneMatch(node -> advertised.names(node.id));
    }

    private void logRefusal(String ip, BusMessage.Heartbeat unknown) {
        state.warning("The node " + ip + ":" + unknown.header().port() + " cannot join, because " + refusal(unknown));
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
        if (handshakes >= MAX_HANDSHAKES || state.nodes().size() >= MAX_NODES) {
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

    /** Aborts handshakes that have timed out, and repeats those that only this node has completed. */
    public void tick() {
        long timeoutMs = handshakeTimeoutMs();
        for (Node node : state.copyOfNodes()) {
            if (node.is(NodeFlag.HANDSHAKE)) {
                if (state.nowMs - node.createdMs > timeoutMs) {
                    remove(node);
                }
            } else if (node.meeting) {
                meetAgain(node, timeoutMs);
            }
        }
    }

    long handshakeTimeoutMs() {
        return Math.max(state.settings.nodeTimeoutMs(), MIN_HANDSHAKE_TIMEOUT_MS);
    }

    private void meetAgain(Node node, long timeoutMs) {
        Link link = node.openLink();
        if (node.lastStamp == null && node.inbound != null && state.nowMs - node.inbound.createdMs > timeoutMs) {
            // Redis and Valkey connect to each node that they know, and abort a handshake sooner than this
            accepted(node);
        } else if (link != null && node.pongReceivedMs >= link.createdMs && state.nowMs - node.metMs > timeoutMs) {
            // only on a link on which the node itself has replied: a node of another cluster may have its address now
            links.meet(node, link);
        }
    }

    /** Handles a pong. Granary identifies the ping in its reply only if the ping came from a member. */
    public void onPong(Node node, BusHeader pong) {
        if (node.meeting && pong.stamp() != null && pong.stamp().replyTo() != 0) {
            accepted(node);
        }
        if (node.joiningBoot != 0 && pong.stamp() != null) {
            watchJoining(node, pong.stamp());
        }
    }

    /** A new node may lose power before it has stored this one. If the same process forgets this node, an operator has requested that. */
    private void watchJoining(Node node, BusHeader.Stamp reply) {
        Link link = node.openLink();
        if (reply.replyTo() == 0 && reply.boot() != node.joiningBoot && link != null) {
            node.joiningBoot = 0;
            links.meet(node, link);
        } else if (reply.replyTo() != 0 || state.nowMs - node.metMs > state.settings.nodeTimeoutMs()) {
            node.joiningBoot = 0;
        }
    }

    private void accepted(Node node) {
        node.meeting = false;
        state.changedLazySave();
    }

    /**
     * Handles the reply of a node in the handshake state, which contains its ID. Returns whether it joins the table under that ID. It does
     * not if the table already contains it, or if it is not the expected node or not admitted.
     */
    public boolean completeHandshake(Link link, BusMessage.Heartbeat reply) {
        BusHeader header = reply.header();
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
        if (!admits(reply)) {
            logRefusal(node.ip, reply);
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
        pings.announce();
        pings.onNodeAdded();
        return true;
    }

    /** Clears the address of a node, because a different node has replied on the outbound link to it. */
    public void clearAddress(Link link) {
        Node node = link.peer();
        node.flags.add(NodeFlag.NOADDR);
        node.ip = "";
        node.port = 0;
        node.tlsPort = 0;
        node.busPort = 0;
        links.close(link);
        state.changedLazySave();
    }

    /** Adopts the address of a message if it differs from the one in the table. Messages on the outbound link do not count. */
    public void updateAddress(Node node, Link link, BusHeader header) {
        String ip = header.ip().isEmpty() ? link.peerIp : header.ip();
        int port = clientPort(header.port(), header.secondPort());
        int tlsPort = tlsPort(header.port(), header.secondPort());
        if (link == node.link || ip.isEmpty()) {
            return;
        }
        if (!node.ip.equals(ip) || node.port != port || node.tlsPort != tlsPort || node.busPort != header.busPort()) {
            move(node, ip, port, tlsPort, header.busPort());
        }
    }

    /** Takes the address of a node from gossip, without verifying it. */
    void adoptAddress(Node node, GossipEntry entry) {
        move(node, entry.ip(), clientPort(entry.port(), entry.secondPort()), tlsPort(entry.port(), entry.secondPort()), entry.busPort());
    }

    private void move(Node node, String ip, int port, int tlsPort, int busPort) {
        boolean moved = !node.ip.equals(ip) || node.busPort != busPort;
        node.ip = ip;
        node.port = port;
        node.tlsPort = tlsPort;
        node.busPort = busPort;
        node.flags.remove(NodeFlag.NOADDR);
        if (moved && node.link != null) {
            links.close(node.link);
        }
        links.resetBackoff(node);
        links.connect(node);
        pings.announce();
        state.changedLazySave();
        state.notice("Address updated for node " + node + ", now " + ip + ":" + port);
    }

    /** Called when this node starts. It may have another address than its previous process. */
    public void started() {
        unconfirmedIp = state.myself.ip;
    }

    /**
     * Learns this node's own address from an inbound connection. The address at which a MEET arrived always replaces the known one, because
     * the cluster uses it. Any other address counts only if none is known yet, or if the node may have moved: the first member to connect
     * then replaces the stored address. A host may have several addresses, so the stored one returns if a connection arrives at it.
     */
    public void learnOwnAddress(Link link, boolean meet) {
        Node myself = state.myself;
        if (!state.settings.announceIp().isEmpty() || link.localIp.isEmpty()) {
            return;
        }
        boolean certain = meet || myself.ip.isEmpty() || link.localIp.equals(unconfirmedIp);
        boolean mayHaveMoved = link.node != null && myself.ip.equals(unconfirmedIp);
        unconfirmedIp = certain ? "" : unconfirmedIp;
        if ((certain || mayHaveMoved) && !link.localIp.equals(myself.ip)) {
            myself.ip = link.localIp;
            state.notice("IP address for this node updated to " + myself.ip);
            state.changedLazySave();
        }
    }

    /** Handles gossip about a node that is not in the table. */
    public void onGossip(GossipEntry entry) {
        if (entry.is(NodeFlag.NOADDR) || entry.is(NodeFlag.HANDSHAKE) || entry.ip().isEmpty()) {
            return;
        }
        if (blacklist.contains(entry.id()) || state.nodes().size() >= MAX_NODES) {
            return;
        }
        Node node = new Node(entry.id(), NodeId.randomHex(state.random), state.nowMs);
        Set<NodeFlag> advertised = NodeFlag.of(entry.flags());
        advertised.removeAll(Set.of(NodeFlag.PFAIL, NodeFlag.MYSELF));
        if (advertised.contains(NodeFlag.PRIMARY) && advertised.contains(NodeFlag.REPLICA)) {
            return;
        }
        node.flags.addAll(advertised);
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
        pings.onNodeAdded();
        links.connect(node);
    }

    /**
     * Adds the node to which this replica's primary migrates a slot. The open slot needs an entry at once, and gossip supplies the address
     * later.
     */
    public void addMigrationTarget(NodeId id) {
        if (state.node(id) == null && !blacklist.contains(id) && state.nodes().size() < MAX_NODES) {
            Node node = new Node(id, NodeId.randomHex(state.random), state.nowMs);
            node.flags.addAll(Set.of(NodeFlag.PRIMARY, NodeFlag.NOADDR));
            node.storedFrom = state.out.nextGeneration();
            state.add(node);
            state.learned(false);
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
