package io.granary.gossip.failover;

import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import org.jspecify.annotations.Nullable;

/**
 * Ends the state in which a shard has two primaries with slots. A replica may be elected for slots that the first successor of its primary
 * has not known of. Each winner then has the only current data of its slots, so neither can follow the other. The earlier one stays
 * contested, and acknowledges no write. So the later one begins a shard of its own, with its replicas, and the earlier one is elected anew.
 */
public final class ShardSplit {
    private final ClusterState state;
    private final Messages messages;

    /** The earlier primary of this shard at the last tick; null if there was none. {@code sinceMs}: when this node first saw it so. */
    private @Nullable Node earlier;

    private long sinceMs;

    public ShardSplit(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    public void tick() {
        Node found = isSureOfItsSlots() ? state.contested().stream().filter(this::leadsBeside).findFirst().orElse(null) : null;
        sinceMs = found == earlier ? sinceMs : state.nowMs;
        earlier = found;
        // a predecessor that only has to learn of its successor, or of later owners, does so much sooner
        if (found != null && found.answeredPingSentMs - sinceMs > state.settings.electionMs()) {
            state.warning("Node " + found + " is a master of my shard, too, with other slots. I begin a shard of my own");
            state.myself.shard(NodeId.randomHex(state.random));
            state.dropKeys(messages.claimsOf(found));
            state.changedDurably();
            // the ID of a history names its shard
            state.out.addLast(new Output.Reelected(state.myself.configEpoch()));
            messages.broadcastPong();
        }
    }

    private boolean isSureOfItsSlots() {
        Node me = state.myself;
        return me.ownsSlots() && state.downReason.isEmpty() && !UnresolvedElections.bars(me, me.configEpoch())
                && !state.handOver.epochBound && state.handOver.claimed.isEmpty();
    }

    private boolean leadsBeside(Node node) {
        return node.isPredecessorOf(state.myself) && node.shardEpoch == node.configEpoch() && node.newest != null
                && !node.isFailing() && !node.behind && !messages.claimsOf(node).isEmpty();
    }
}
