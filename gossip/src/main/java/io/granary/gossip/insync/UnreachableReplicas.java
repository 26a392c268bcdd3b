package io.granary.gossip.insync;

import io.granary.gossip.NodeId;
import io.granary.gossip.Unreachable;
import io.granary.gossip.failover.Pledges;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The failure detector with which a primary with a write quorum watches the nodes of its shard. It is much faster than the node timeout,
 * because writes wait for these nodes. It uses the bus, whose thread no command or disk can delay, so a slow replica is never unreachable.
 *
 * <p>A primary must not blame a replica for its own isolation. The detector's clock is therefore the <em>contact time</em>: the latest time
 * since which a majority of the voters has replied to a ping. A gap in the contact does not count as silence. It even extends the timeout
 * by its length, because TCP's retransmission backoff can delay a connection for as long as the outage has lasted.
 */
final class UnreachableReplicas {

    private static final long SILENCE_TIMEOUT_MS = 1000;
    private static final long PING_INTERVAL_MS = 150;

    private static final class Peer {
        private long receivedMs;
        /** Negative after a gap in the contact. */
        private long silenceMs;
        private long refusedMs = Long.MAX_VALUE;
    }

    private final ClusterState state;
    private final Messages messages;
    private final Map<Node, Peer> peers = new LinkedHashMap<>();
    private long contactMs;

    /** When this primary last had no reason to ping the voters. */
    private long idleMs;

    UnreachableReplicas(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** @param renewsLease whether this primary pings the voters regularly. If not, no client waits for a replica */
    void tick(boolean renewsLease) {
        peers.keySet().removeIf(node -> !isWatched(node));
        state.nodes().stream().filter(this::isWatched).forEach(node -> peers.computeIfAbsent(node, _ -> new Peer()));
        idleMs = renewsLease && !peers.isEmpty() ? idleMs : state.nowMs;
        if (peers.isEmpty()) {
            return;
        }
        long elapsedMs = advanceContact();
        peers.forEach((node, peer) -> {
            if (node.dataReceivedMs != peer.receivedMs) {
                peer.receivedMs = node.dataReceivedMs;
                peer.silenceMs = 0;
            } else if (!isSilent(node, peer)) {
                peer.silenceMs = Math.max(peer.silenceMs + elapsedMs, -state.settings.nodeTimeoutMs());
            }
        });
        if (renewsLease) {
            peers.keySet().stream().filter(node -> state.nowMs - node.dataReceivedMs >= PING_INTERVAL_MS).forEach(this::ping);
            // the lease pings Redis and Valkey voters only three times per node timeout
            state.voters.all().stream().filter(Node::isForeign).forEach(this::ping);
        }
    }

    private static boolean isSilent(Node node, Peer peer) {
        return peer.silenceMs >= SILENCE_TIMEOUT_MS + node.roundTrip.ms();
    }

    private void ping(Node node) {
        Link link = node.openLink();
        if (link != null && node.pingSentMs == 0) {
            messages.probe(link, false);
        }
    }

    private boolean isWatched(Node node) {
        Node me = state.myself;
        return state.settings.replicas().writeQuorum() && me.isPrimary() && node != me && node.shard().equals(me.shard())
                && !node.isForeign() && state.node(node.id) == node;
    }

    /** Returns the time that counts as silence since the last tick. It is negative after a gap. */
    private long advanceContact() {
        long beforeMs = contactMs;
        contactMs = Math.max(contactMs, contactMs());
        long elapsedMs = contactMs - beforeMs;
        long gapMs = 2 * (Pledges.durationMs(state) + state.voters.roundTripMs());
        return beforeMs <= idleMs ? 0 : elapsedMs > gapMs ? -elapsedMs : elapsedMs;
    }

    /** A primary without slots needs no lease, and pings no voter. */
    private long contactMs() {
        return !state.myself.ownsSlots() ? state.nowMs
                : state.voters.majorityUntilMs(voter -> voter == state.myself ? state.nowMs : voter.answeredPingSentMs, _ -> true);
    }

    /** Called after every input. */
    Map<NodeId, Unreachable> all() {
        if (peers.isEmpty()) {
            return Map.of();
        }
        Map<NodeId, Unreachable> all = new HashMap<>();
        peers.forEach((node, peer) -> {
            peer.refusedMs = node.refuses ? Math.min(peer.refusedMs, state.nowMs) : Long.MAX_VALUE;
            if (node.refuses && contactMs() >= peer.refusedMs) {
                all.put(node.id, Unreachable.REFUSES);
            } else if (isSilent(node, peer)) {
                all.put(node.id, Unreachable.SILENT);
            }
        });
        return Collections.unmodifiableMap(all);
    }
}
