package io.granary.gossip.members;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Duplicate;
import io.granary.gossip.NodeId;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a member that has moved from a second process with the same ID. Both connect from a new address, with a new boot ID.
 *
 * <p>This node then pings the old address, and closes the connections of the new process meanwhile. If the old address has no link or does
 * not reply, the member has moved. If another process replies, both have been running at the same time. This node keeps the process that it
 * knows, and ignores the duplicate until it exits, so a clone cannot take over while the original restarts.
 *
 * <p>The process that replies at the address in the node table is always the member, so CLUSTER MEET and gossip can correct a wrong
 * decision.
 */
public final class DuplicateDetector {

    /** After its own start, this node waits this long for a connection to the old address. All nodes may have moved. */
    private static final long CONNECT_MS = 1000;
    /** A duplicate reconnects when it gets no reply. It has exited if it has had no connection for this long. */
    private static final long EXIT_TIMEOUT_MS = 3000;
    private static final int SUSPECTS_MAX = 1024;

    private static final class Suspect {
        private final NodeId id;
        /** The sequence number of this node's last message before the suspect appeared. */
        private final long firstSequence;
        private boolean proven;
        /** Null until the process has connected after the proof. Earlier messages may be the last ones of a process that has exited. */
        private @Nullable Duplicate duplicate;
        private long link;
        private long connectedMs;

        Suspect(NodeId id, long firstSequence) {
            this.id = id;
            this.firstSequence = firstSequence;
        }
    }

    private final ClusterState state;
    private final Links links;
    private final Messages messages;
    /** By boot ID, oldest first. */
    private final SequencedMap<Long, Suspect> suspects = new LinkedHashMap<>();

    public DuplicateDetector(ClusterState state, Links links, Messages messages) {
        this.state = state;
        this.links = links;
        this.messages = messages;
    }

    /** Whether a message with the ID of a member is accepted as coming from that member. */
    public boolean admits(Link link, Node member, BusHeader header) {
        BusHeader.Stamp stamp = header.stamp();
        if (stamp == null || (link.inbound && link.node == member)) {
            return true;
        }
        if (!link.inbound) {
            if (link.node == member && !suspects.isEmpty()) {
                onPong(member, stamp);
            }
            return true;
        }
        Suspect suspect = suspects.get(stamp.boot());
        if (suspect != null && suspect.proven) {
            ignore(suspect, link, header);
            return false;
        }
        if ((member.lastStamp != null && member.lastStamp.boot() == stamp.boot()) || !hasOtherAddress(link, member, header)
                || !mayAnswer(member)) {
            suspects.remove(stamp.boot());
            return true;
        }
        suspects.putIfAbsent(stamp.boot(), new Suspect(member.id, messages.sequence()));
        if (suspects.size() > SUSPECTS_MAX) {
            suspects.pollFirstEntry();
        }
        Link own = member.openLink();
        if (own != null) {
            messages.probe(own, false);
        }
        links.close(link);
        return false;
    }

    private void onPong(Node member, BusHeader.Stamp reply) {
        suspects.remove(reply.boot());
        for (Suspect suspect : suspects.values()) {
            suspect.proven |= suspect.id.equals(member.id) && reply.replyTo() > suspect.firstSequence;
        }
    }

    /** The connection stays open, because the duplicate would otherwise reconnect with each tick. */
    private void ignore(Suspect suspect, Link link, BusHeader header) {
        suspect.link = link.number;
        suspect.connectedMs = state.nowMs;
        if (suspect.duplicate == null) {
            suspect.duplicate = new Duplicate(suspect.id, link.peerIp, header.port());
            state.warning("Ignoring the process at " + suspect.duplicate.address() + ": it has the ID " + suspect.id
                    + " of a node that still answers. Stop it, or start it with an empty directory");
        }
    }

    private static boolean hasOtherAddress(Link link, Node member, BusHeader header) {
        return !member.ip.equals(header.ip().isEmpty() ? link.peerIp : header.ip()) || member.busPort != header.busPort()
                || (member.inbound != null && !member.inbound.peerIp.equals(link.peerIp));
    }

    private boolean mayAnswer(Node member) {
        long silenceMs = member.pingSentMs == 0 ? 0 : state.nowMs - member.pingSentMs;
        return member.openLink() != null ? silenceMs <= state.settings.nodeTimeoutMs()
                : member.link != null && member.dataReceivedMs == 0 && !member.refuses && silenceMs <= CONNECT_MS;
    }

    public void tick() {
        for (Suspect suspect : suspects.values()) {
            if (suspect.duplicate != null && links.link(suspect.link) != null) {
                suspect.connectedMs = state.nowMs;
            }
        }
    }

    /** The duplicates that are connected to this node. */
    public List<Duplicate> connected() {
        if (suspects.isEmpty()) {
            return List.of();
        }
        return suspects.values().stream().<Duplicate>mapMulti((suspect, found) -> {
            if (suspect.duplicate != null && state.nowMs - suspect.connectedMs < EXIT_TIMEOUT_MS) {
                found.accept(suspect.duplicate);
            }
        }).toList();
    }
}
