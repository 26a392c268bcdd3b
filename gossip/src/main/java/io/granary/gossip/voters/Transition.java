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
 * The version between two lists, in which the new voters learn what the old ones have decided.
 *
 * <p>THE DANGER. A majority of the new list may have no member in common with one of the old list. It would elect an excluded replica, or
 * replace a primary whose lease still runs.
 *
 * <p>THE RULE. Each new voter asks a majority of the old list for claims, contested nodes, grants and the current epoch. These voters store
 * this version first, so they add nothing to a decision of the old one afterwards. The learner stores it all, waits until their pledges are
 * over, and says that it is ready. The change is complete when most new voters are ready, because each new majority has one of them.
 *
 * <p>After a forced change, the learner asks all members that run. What only the lost nodes knew is given up.
 */
final class Transition {

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;
    private final RemoteGrants grants;
    private final VoterList list;
    private final Answers taught;
    private final Answers ready;

    /** When the pledges of the old voters are over; -1 until this node has learned. */
    private long readyMs = -1;
    private long storedFrom;

    Transition(ClusterState state, Messages messages, Votes votes, RemoteGrants grants) {
        this.state = state;
        this.messages = messages;
        this.votes = votes;
        this.grants = grants;
        list = state.voters.list();
        taught = new Answers(state);
        ready = new Answers(state);
    }

    void teach(Link link, PingExtension.KnownClaims known) {
        if (!mayTeach()) {
            return;
        }
        List<List<SlotGrant>> open = grants.inParts();
        // the learner ignores news about a node that it does not know
        Set<String> shards = state.contested().stream().map(Node::shard).collect(Collectors.toSet());
        Set<NodeId> sides = open.stream().flatMap(List::stream).flatMap(grant -> Stream.of(grant.holder(), grant.target()))
                .collect(Collectors.toSet());
        state.nodes().stream().filter(node -> node != state.myself && (shards.contains(node.shard()) || sides.contains(node.id)))
                .gather(Gatherers.windowFixed(GossipSection.ENTRIES_LIMIT)).forEach(some -> messages.report(link, some));
        link.forgetToldClaims();
        messages.tellOwners(link, known);
        open.forEach(some -> messages.tellGrants(link, some));
        messages.send(link, new VoterMessage(Kind.TAUGHT));
    }

    /** Whether this node remembers its decisions, and may tell all of them. */
    private boolean mayTeach() {
        Node me = state.myself;
        boolean tellsOwnShard = me.primary == null ? me.configEpoch() == state.storedConfigEpoch : !me.primary.claimOnlyAnnounced;
        return list.forced()
                || (state.data.mayVote() && votes.canBeStored() && tellsOwnShard
                        && state.contested().size() <= GossipSection.ENTRIES_LIMIT);
    }

    void taughtBy(Node node) {
        taught.add(node);
    }

    void ready(Node node) {
        ready.add(node);
    }

    /** To be called after every input. Returns whether the change is complete. */
    boolean step() {
        state.keepTicking();
        if (isLearning()) {
            learn();
        } else if (readyMs >= 0 && state.nowMs > readyMs && state.out.isStored(storedFrom) && ready.takeTurn()) {
            ready.add(state.myself);
            messages.send(state.nodes().stream().filter(state.voters::names).toList(), new VoterMessage(Kind.READY));
        }
        return ready.speakFor(list.target());
    }

    private boolean isLearning() {
        return readyMs < 0 && (list.target().isEmpty() || list.target().contains(state.myself.id));
    }

    private void learn() {
        if (mayTeach()) {
            taught.add(state.myself);
        }
        if (list.forced() ? awaited().isEmpty() : taught.speakFor(list.voters())) {
            // the old voters may have elected a node in the current epoch
            state.beginNextEpoch();
            storedFrom = state.out.saveAll();
            readyMs = state.nowMs + 2 * Pledges.lengthMs(state);
        } else if (taught.takeTurn()) {
            messages.send(awaited(), new VoterMessage(Kind.LEARN));
        }
    }

    /** The nodes that have not taught this one yet, or else those that are not known to be ready. */
    List<Node> awaited() {
        if (!isLearning()) {
            return ready.missingOf(Answers.speakers(state, list.target()));
        }
        return taught.missingOf(
                list.forced() ? Answers.members(state).stream().filter(this::mayRun).toList() : Answers.speakers(state, list.voters()));
    }

    private boolean mayRun(Node node) {
        return Answers.runs(state, node) || (!node.isFailing() && !node.is(NodeFlag.NOADDR));
    }
}
