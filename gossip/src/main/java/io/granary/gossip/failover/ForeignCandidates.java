package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.List;
import java.util.Objects;

/**
 * A voter's rule for the automatic election of a Redis or Valkey replica. Such a replica confirms no writes and runs no
 * {@link CompletenessCheck}, so it may lack acknowledged writes. Its vote is therefore deferred while a replica of the in-sync set can take
 * over, or has more data.
 *
 * <p>The vote is deferred and not refused, because Redis repeats an election only after four node timeouts. If the other replica has
 * crashed together with the primary, this voter may just not have noticed yet.
 */
final class ForeignCandidates {

    private final ClusterState state;
    private final Messages messages;

    ForeignCandidates(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Asks the replicas that may take precedence for their present state. */
    void onRequest(Node candidate, BusHeader request) {
        for (Node replica : inSyncSiblings(candidate, request)) {
            state.notice("Failover auth for " + candidate + " waits while " + replica + " is in sync and can take over");
            Link link = replica.openLink();
            if (link != null) {
                messages.probe(link);
            }
        }
    }

    /** Whether a request that has arrived at this time must wait for another replica. An earlier report of that replica may be stale. */
    boolean forbidsVote(Node candidate, BusHeader request, long receivedMs) {
        return inSyncSiblings(candidate, request).stream()
                .anyMatch(replica -> replica.answeredPingSentMs < receivedMs || canTakeOver(replica) || replica.offset > request.offset());
    }

    /** The running replicas of the in-sync set that may campaign; none for a Granary candidate, and in a manual failover. */
    private List<Node> inSyncSiblings(Node candidate, BusHeader request) {
        Node primary = candidate.primary;
        InSyncRecord record = primary == null ? null : state.records.of(primary.shard());
        if (record == null || request.stamp() != null || request.has(BusHeader.FORCE_ACK)) {
            return List.of();
        }
        return record.set().stream().sorted().map(state::node).filter(Objects::nonNull)
                .filter(node -> node.primary == primary && !node.isForeign() && !node.isFailing() && !node.is(NodeFlag.NOFAILOVER))
                .toList();
    }

    /** A replica leaves the role to a restarted primary with no less data, and that primary yields to a Redis replica with more. */
    private boolean canTakeOver(Node replica) {
        Node primary = Objects.requireNonNull(replica.primary);
        boolean isBack = primary == state.myself ? state.data.isBehind() : primary.behind;
        return replica.copy != null && replica.copy.intact() == Intact.YES && (!isBack || state.records.hasMore(replica, primary));
    }
}
