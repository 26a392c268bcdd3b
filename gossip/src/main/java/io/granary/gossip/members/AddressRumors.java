package io.granary.gossip.members;

import io.granary.gossip.BusHeader;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Node;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Verifies the addresses that gossip reports for members that this node cannot reach.
 *
 * <p>A gossip entry does not show whether its address is newer than the known one. Its flags do not either: after a restart of all nodes,
 * the primaries count as failing until they have found each other. This node therefore pings each rumored address on a separate link, and
 * adopts it only if the member itself replies there. A stale rumor costs a connection attempt, and changes nothing.
 */
public final class AddressRumors {

    /** An address is tried at most once in this time. */
    private static final long RETRY_INTERVAL_MS = 1000;
    private static final int MAX_RUMORS = 1024;

    private record Rumor(NodeId id, String ip, int busPort) {}

    private final ClusterState state;
    private final Links links;
    private final Membership membership;

    /** The peer of the link to each rumored address. It is in the handshake state, but not in the node table. */
    private final Map<Rumor, Node> peers = new LinkedHashMap<>();

    public AddressRumors(ClusterState state, Links links, Membership membership) {
        this.state = state;
        this.links = links;
        this.membership = membership;
    }

    /** Handles gossip about a member. */
    public void onGossip(Node member, GossipEntry entry) {
        boolean differs = !entry.ip().equals(member.ip) || entry.busPort() != member.busPort;
        if (!differs || !isMissing(member) || entry.is(NodeFlag.NOADDR) || entry.ip().isEmpty() || peers.size() >= MAX_RUMORS) {
            return;
        }
        if (member.is(NodeFlag.NOADDR) && member.dataReceivedMs == 0 && state.open.migrating.containsValue(member)) {
            // there is no address to lose, and clients need one for their redirections
            membership.adoptAddress(member, entry);
            return;
        }
        Node peer = new Node(member.id, member.shard(), state.nowMs);
        peer.flags.add(NodeFlag.HANDSHAKE);
        peer.ip = entry.ip();
        peer.busPort = entry.busPort();
        if (peers.putIfAbsent(rumorOf(peer), peer) == null) {
            links.connect(peer);
        }
    }

    /** A member that is connected to this node reports its own address. */
    private static boolean isMissing(Node member) {
        return member.inbound == null && (member.isFailing() || member.is(NodeFlag.NOADDR) || member.dataReceivedMs == 0);
    }

    private static Rumor rumorOf(Node peer) {
        return new Rumor(peer.id, peer.ip, peer.busPort);
    }

    /** Handles a reply on an outbound link. Returns false if the link does not lead to a rumored address. */
    public boolean onReply(Link link, BusHeader reply) {
        Node peer = link.peer();
        if (peers.get(rumorOf(peer)) != peer) {
            return false;
        }
        links.close(link);
        Node member = state.node(peer.id);
        if (member != null && member.id.equals(reply.sender()) && isMissing(member)) {
            membership.updateAddress(member, link, reply);
        }
        return true;
    }

    /** Ends the attempts that have failed or timed out, so that new gossip repeats them. */
    public void tick() {
        for (Iterator<Node> each = peers.values().iterator(); each.hasNext(); ) {
            Node peer = each.next();
            if (state.nowMs - peer.createdMs > (peer.link == null ? RETRY_INTERVAL_MS : membership.handshakeTimeoutMs())) {
                links.closeAll(peer);
                each.remove();
            }
        }
    }
}
