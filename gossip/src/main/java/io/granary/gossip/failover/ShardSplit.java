package io.granary.gossip.failover;

import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * Splits a shard that has two primaries with slots. A replica may be elected for slots that the first successor of its primary did not know
 * of. Each winner then has the only current data of its slots, so neither can follow the other. The earlier winner stays contested and
 * acknowledges no writes. The later one therefore forms a new shard with its replicas, and the earlier one is re-elected.
 */
public final class ShardSplit {
    private final ClusterState state;
    private final Messages messages;

    /** The earlier primary of this shard at the last tick, or null. {@code sinceMs} is when this node first detected it. */
    private @Nullable Node earlier;

    private long sinceMs;

    public ShardSplit(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    public void tick() {
        Node found = hasConfirmedSlots() ? state.contested().stream().filter(this::isSecondPrimary).findFirst().orElse(null) : null;
        sinceMs = found == earlier ? sinceMs : state.nowMs;
        earlier = found;
        // a predecessor that only needs to learn of its successor, or of later owners, does so much sooner
        if (found != null && found.answeredPingSentMs - sinceMs > state.settings.electionMs()) {
            state.warning("Node " + found + " is a second master of my shard, with other slots. Moving to a new shard");
            state.myself.shard(NodeId.randomHex(state.random));
            state.dropKeys(messages.claimsOf(found));
            state.changedDurably();
            // the replication ID identifies the shard
            state.out.addLast(new Output.Reelected(state.myself.configEpoch()));
            messages.broadcastPong();
        }
    }

    private boolean hasConfirmedSlots() {
        Node me = state.myself;
        return me.ownsSlots() && state.downReason.isEmpty() && !UnresolvedElections.isContested(me, me.configEpoch())
                && !state.handOver.epochPinned && state.handOver.claimed.isEmpty();
    }

    private boolean isSecondPrimary(Node node) {
        return node.isPredecessorOf(state.myself) && node.shardEpoch == node.configEpoch() && node.lastStamp != null
                && !node.isFailing() && !node.behind && !messages.claimsOf(node).isEmpty();
    }
}
