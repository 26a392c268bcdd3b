package io.granary.gossip.state;

import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The gossip section of a heartbeat, which describes nodes other than its sender.
 *
 * <p>It covers a random tenth of the nodes, and at least three. It also contains all nodes that this one suspects, because a PFAIL must
 * reach a majority within two node timeouts to become a FAIL. If half of a thousand nodes are down, Redis sends five hundred entries in
 * every frame, just when all nodes are busy. Here, a frame has at most {@link #MAX_ENTRIES} entries, and the suspects in it are chosen at
 * random.
 */
public final class GossipSection {

    public static final int MAX_ENTRIES = 256;
    private static final int MIN_ENTRIES = 3;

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
        if (receiver != null && receiver.lastStamp != null) {
            state.contested().stream().limit(MAX_ENTRIES).forEach(node -> entries.add(entry(node)));
        }
        return entries;
    }

    /** Like {@link #contested}. A repeated vote lists the candidate's whole shard again, although some contests may be resolved by then. */
    List<GossipEntry> beforeVote(@Nullable Node candidate) {
        List<GossipEntry> entries = contested(candidate);
        if (candidate != null && candidate.lastStamp != null) {
            for (Node node : state.nodes()) {
                if (node != candidate && node.contestedEpoch == 0 && !node.ownsSlots() && node.shard().equals(candidate.shard())) {
                    entries.add(entry(node, state.currentEpoch()));
                }
            }
        }
        return entries;
    }

    /** The {@link #contested} nodes, plus normal gossip. */
    List<GossipEntry> full(@Nullable Node receiver) {
        List<GossipEntry> entries = contested(receiver);
        addRandom(receiver, entries);
        addSuspects(receiver, entries);
        return entries;
    }

    private void addRandom(@Nullable Node receiver, List<GossipEntry> entries) {
        int known = state.nodes().size();
        int wanted = Math.min(Math.max(known / 10, MIN_ENTRIES), Math.min(known - 2, MAX_ENTRIES));
        // Dead members may stay contested forever, so the contested nodes do not count toward the random ones.
        int max = Math.min(entries.size() + wanted, MAX_ENTRIES);
        Set<NodeId> drawn = new HashSet<>();
        entries.forEach(entry -> drawn.add(entry.id()));
        for (int tries = wanted * 3; tries > 0 && entries.size() < max; tries--) {
            Node node = state.randomNode();
            if (isGossipCandidate(node, receiver) && !node.is(NodeFlag.PFAIL) && drawn.add(node.id)) {
                entries.add(entry(node));
            }
        }
    }

    private void addSuspects(@Nullable Node receiver, List<GossipEntry> entries) {
        int known = state.nodes().size();
        int first = state.random.nextInt(known);
        for (int i = 0; i < known && entries.size() < MAX_ENTRIES; i++) {
            Node node = state.nodes().get((first + i) % known);
            if (node.is(NodeFlag.PFAIL) && node != receiver && !node.is(NodeFlag.HANDSHAKE)) {
                entries.add(entry(node));
            }
        }
    }

    private boolean isGossipCandidate(Node node, @Nullable Node receiver) {
        return node != state.myself
                && node != receiver
                && !node.is(NodeFlag.HANDSHAKE)
                && !node.is(NodeFlag.NOADDR)
                && (node.link != null || node.slotCount() > 0);
    }
}
