package io.granary.gossip.failover;

import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.ExtendedPledges;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds out when the {@link ExtendedPledges} expire that other voters gave before some moment, for example before this node replaced one.
 *
 * <p>Such a pledge may last for a node timeout, and always waiting that long would slow down a local cluster, which has none. But only its
 * holder can use a pledge, and the holder knows what it has requested. This node therefore pings the primary, whose reply says how long
 * to wait. Only a primary that has not replied since that moment gets the full node timeout.
 */
final class EarlierPledges {

    private static final long RETRY_INTERVAL_MS = 1000;

    private final ClusterState state;
    private final Messages messages;

    /** When the pledges to each node that has replied expire. */
    private final Map<Node, Long> expiryMs = new HashMap<>();

    private long sinceMs;

    /** When the longest possible pledge expires. */
    private long latestExpiryMs;

    EarlierPledges(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Begins to wait for all pledges that were given until now. */
    void begin() {
        sinceMs = state.nowMs;
        latestExpiryMs = Math.max(latestExpiryMs, sinceMs + state.extendedPledges.maxDurationMs());
        expiryMs.clear();
    }

    /** Handles the reply to a ping. Only the first one counts, because later ones also cover later pledges. */
    void onPong(Node node, long pingSentMs, long remainingMs) {
        if (isWaiting() && pingSentMs > sinceMs) {
            expiryMs.putIfAbsent(node, state.nowMs + remainingMs);
        }
    }

    /** Whether one of these pledges may still back the lease of a primary. */
    boolean mayBack(Node primary) {
        return isWaiting() && primary != state.myself && !primary.isForeign()
                && state.nowMs < expiryMs.getOrDefault(primary, Long.MAX_VALUE);
    }

    private boolean isWaiting() {
        return state.nowMs < latestExpiryMs;
    }

    /** Pings a primary whose reply is missing. */
    void ask(Node primary) {
        Link link = primary.openLink();
        if (link != null && mayBack(primary) && !expiryMs.containsKey(primary)
                && (primary.lastPingMs <= sinceMs || state.nowMs - primary.lastPingMs > RETRY_INTERVAL_MS)) {
            messages.probe(link, false);
        }
    }
}
