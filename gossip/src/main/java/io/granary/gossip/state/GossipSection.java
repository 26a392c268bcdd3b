package io.granary.gossip.state;

import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a heartbeat tells about other nodes than its sender.
 *
 * <p>It gossips about a tenth of the nodes, at least three, chosen at random. It also contains all nodes that this one
 * suspects, since a suspicion must reach a majority within two node timeouts to become a FAIL. If half of a thousand
 * nodes are gone, Redis sends five hundred entries in every frame, just when all nodes are busy. So a frame holds at most
 * {@link #ENTRIES_LIMIT} entries here, and the suspects in it are chosen at random.
 */
public final class GossipSection {

    public static final int ENTRIES_LIMIT = 256;
    private static final int ENTRIES_LEAST = 3;

    private final ClusterState state;

    GossipSection(ClusterState state) {
        this.state = state;
    }

    GossipEntry entry(Node node) {
        return entry(node, node.contestedEpoch);
    }

    private GossipEntry entry(Node node, long contestedEpoch) {
        boolean tls = state.settings.tlsCluster();
        return new GossipEntry(
                node.id,
                node.pingSentMs / 1000,
                node.pongReceivedMs / 1000,
                node.ip,
                tls ? node.tlsPort : node.port,
                tls ? node.port : node.tlsPort,
                node.busPort,
                NodeFlag.bits(node.flags),
                contestedEpoch);
    }

    /** The contested nodes. A Granary node must know them whenever it receives a vote or a pledge of this node. */
    List<GossipEntry> contested(@Nullable Node receiver) {
        List<GossipEntry> entries = new ArrayList<>();
        if (receiver != null && receiver.newest != null) {
            state.contested().stream().limit(ENTRIES_LIMIT).forEach(node -> entries.add(entry(node)));
        }
        return entries;
    }

    /** As {@link #contested}. A repeated vote names the candidate's whole shard again, although some contests may be settled by then. */
    List<GossipEntry> beforeVote(@Nullable Node candidate) {
        List<GossipEntry> entries = contested(candidate);
        if (candidate != null && candidate.newest != null) {
            for (Node node : state.nodes()) {
                if (node != candidate && node.contestedEpoch == 0 && !node.ownsSlots() && node.shard().equals(candidate.shard())) {
                    entries.add(entry(node, state.currentEpoch()));
                }
            }
        }
        return entries;
    }

    /** As {@link #contested}, and gossip. */
    List<GossipEntry> full(@Nullable Node receiver) {
        List<GossipEntry> entries = contested(receiver);
        addByLot(receiver, entries);
        addSuspects(receiver, entries);
        return entries;
    }

    private void addByLot(@Nullable Node receiver, List<GossipEntry> entries) {
        int known = state.nodes().size();
        int wanted = Math.min(Math.max(known / 10, ENTRIES_LEAST), Math.min(known - 2, ENTRIES_LIMIT));
        // Dead members may stay contested for good, and must leave room for news of the others.
        int most = Math.max(wanted, Math.min(entries.size() + 1, ENTRIES_LIMIT));
        Set<Node> drawn = new HashSet<>();
        for (int tries = wanted * 3; tries > 0 && entries.size() < most; tries--) {
            Node node = state.randomNode();
            if (worthTelling(node, receiver) && !node.is(NodeFlag.PFAIL) && drawn.add(node)) {
                entries.add(entry(node));
            }
        }
    }

    private void addSuspects(@Nullable Node receiver, List<GossipEntry> entries) {
        int known = state.nodes().size();
        int first = state.random.nextInt(known);
        for (int i = 0; i < known && entries.size() < ENTRIES_LIMIT; i++) {
            Node node = state.nodes().get((first + i) % known);
            if (node.is(NodeFlag.PFAIL) && node != receiver && !node.is(NodeFlag.HANDSHAKE)) {
                entries.add(entry(node));
            }
        }
    }

    private boolean worthTelling(Node node, @Nullable Node receiver) {
        return node != state.myself
                && node != receiver
                && !node.is(NodeFlag.HANDSHAKE)
                && !node.is(NodeFlag.NOADDR)
                && (node.link != null || node.slotCount() > 0);
    }
}
