package io.granary.gossip.voters;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Kind;
import io.granary.gossip.failover.Pledges;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.GossipSection;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The joint configuration between two voter lists, as in Raft: each decision needs a majority of both, while the new voters catch up with
 * the decisions of the old ones.
 *
 * <p>PROBLEM. A majority of the new list may not intersect any majority of the old list. It could elect an excluded replica, or replace a
 * primary whose lease is still valid.
 *
 * <p>RULE. Each new voter fetches the claims, contested nodes, grants and current epoch from a majority of the old list. The old voters
 * store the joint version before they reply, so they contribute to no decision of the old version afterwards. The new voter stores this
 * state, waits for their pledges to expire, and reports that it is ready. The change is complete when a majority of the new voters is
 * ready, because every new majority then includes one of them. An extended pledge delays only the votes against its holder.
 *
 * <p>After a forced change, a new voter fetches the state from all running members. Decisions that only the lost nodes knew are lost.
 */
final class JointConsensus {

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;
    private final RemoteGrants grants;
    private final VoterList list;
    private final Acks stateReceived;
    private final Acks ready;

    /** When the pledges of the old voters expire; -1 until this node has fetched their state. */
    private long readyMs = -1;
    private long storedFrom;

    JointConsensus(ClusterState state, Messages messages, Votes votes, RemoteGrants grants) {
        this.state = state;
        this.messages = messages;
        this.votes = votes;
        this.grants = grants;
        list = state.voters.list();
        stateReceived = new Acks(state);
        ready = new Acks(state);
    }

    void sendState(Link link, PingExtension.KnownClaims known) {
        if (!maySendState()) {
            return;
        }
        List<List<SlotGrant>> open = grants.inBatches();
        // the new voter ignores information about a node that it does not know
        Set<String> shards = state.contested().stream().map(Node::shard).collect(Collectors.toSet());
        Set<NodeId> parties = open.stream().flatMap(List::stream).flatMap(grant -> Stream.of(grant.holder(), grant.target()))
                .collect(Collectors.toSet());
        state.nodes().stream().filter(node -> node != state.myself && (shards.contains(node.shard()) || parties.contains(node.id)))
                .gather(Gatherers.windowFixed(GossipSection.MAX_ENTRIES)).forEach(some -> messages.report(link, some));
        link.resetSentClaims();
        messages.sendOwners(link, known);
        open.forEach(some -> messages.sendGrants(link, some));
        messages.send(link, new VoterMessage(Kind.TAUGHT));
    }

    /** Whether this node has a record of all its decisions, and may send all of them. */
    private boolean maySendState() {
        Node me = state.myself;
        boolean ownClaimIsPublic = me.primary == null ? me.configEpoch() == state.storedConfigEpoch : !me.primary.claimOnlyAnnounced;
        return list.forced()
                || (state.data.mayVote() && votes.canPersist() && ownClaimIsPublic
                        && state.contested().size() <= GossipSection.MAX_ENTRIES);
    }

    void onStateReceived(Node node) {
        stateReceived.add(node);
    }

    void onReady(Node node) {
        ready.add(node);
    }

    /** Called after every input. Returns whether the change is complete. */
    boolean step() {
        state.keepTicking();
        if (isCatchingUp()) {
            fetchState();
        } else if (readyMs >= 0 && state.nowMs > readyMs && state.out.isStored(storedFrom) && ready.pollRetry()) {
            ready.add(state.myself);
            messages.send(state.nodes().stream().filter(state.voters::names).toList(), new VoterMessage(Kind.READY));
        }
        return ready.isQuorumOf(list.target());
    }

    private boolean isCatchingUp() {
        return readyMs < 0 && (list.target().isEmpty() || list.target().contains(state.myself.id));
    }

    private void fetchState() {
        if (maySendState()) {
            stateReceived.add(state.myself);
        }
        if (list.forced() ? awaited().isEmpty() : stateReceived.isQuorumOf(list.voters())) {
            // the old voters may have elected a node in the current epoch
            state.beginNextEpoch();
            storedFrom = state.out.saveAll();
            readyMs = state.nowMs + 2 * Pledges.durationMs(state);
            votes.inheritPledges();
        } else if (stateReceived.pollRetry()) {
            messages.send(awaited(), new VoterMessage(Kind.LEARN));
        }
    }

    /** The nodes that have not sent their state yet or, after that, the nodes that are not known to be ready. */
    List<Node> awaited() {
        if (!isCatchingUp()) {
            return ready.missingOf(Acks.participants(state, list.target()));
        }
        return stateReceived.missingOf(
                list.forced() ? Acks.members(state).stream().filter(this::mayRun).toList() : Acks.participants(state, list.voters()));
    }

    private boolean mayRun(Node node) {
        return Acks.isResponsive(state, node) || (!node.isFailing() && !node.is(NodeFlag.NOADDR));
    }
}
