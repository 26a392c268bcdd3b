package io.granary.gossip.voters;

import io.granary.gossip.Electorate;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Ballot;
import io.granary.gossip.VoterMessage.Kind;
import io.granary.gossip.VoterMessage.Proposal;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.GossipSection;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.List;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How the voters of one version choose the next list: one instance of Paxos (Lamport, "Paxos Made Simple").
 *
 * <p>THE DANGER. Two operators change the list at once. Each new list has a majority of its own, and each majority elects a primary.
 *
 * <p>THE RULE. A proposer takes a ballot above all that it has seen. The voters promise to accept no lower one, and tell what they have
 * accepted. The proposer then asks them to accept the list with the highest ballot among these, or else its own. A list that a majority
 * has accepted is chosen. Each message leaves only when the promise or the proposal is on disk.
 *
 * <p>Before that, the proposer checks that the members reach the new voters, because a node stops serving without them. A node that has
 * accepted a list and hears no result proposes it itself. Otherwise that list might surprise the next operator weeks later.
 *
 * <p>WHILE THE OWNERS VOTE, all members accept, but two groups of nodes may just be meeting. So a node accepts only when its handshakes are
 * over, names its members to the proposer, and completes no further handshake in this version. The nodes that choose a list then know no
 * other node that could choose a second one.
 */
final class VoterChoice {

    /** A node leaves the attempt of another one this time, and a random time of at most the same length. */
    private static final int YIELD_MS = 1000;

    /** A question of this node, which counts its own answer from the save {@code storedFrom} on. */
    private record Round(Kind kind, Proposal proposal, Answers answers, long storedFrom) {}

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;

    private Ballot promised;
    private @Nullable Proposal accepted;
    private @Nullable Round round;
    /** The proposal with the highest ballot that the promises of this round have told. */
    private @Nullable Proposal highest;
    private long notBeforeMs;

    VoterChoice(ClusterState state, Messages messages, Votes votes, StoredVoters stored) {
        this.state = state;
        this.messages = messages;
        this.votes = votes;
        promised = stored.promised();
        accepted = stored.accepted();
    }

    Ballot promised() {
        return promised;
    }

    @Nullable Proposal accepted() {
        return accepted;
    }

    boolean fixesMembers() {
        return accepted != null && !state.voters.list().isNamed();
    }

    void told(Link link, Node sender, VoterMessage message) {
        switch (message.kind()) {
            case CHECK -> check(link, message.proposal());
            case PREPARE, ACCEPT -> asked(link, message.ballot(), message.proposal());
            case CHECKED -> answered(sender, Kind.CHECK, message);
            case PROMISED -> answered(sender, Kind.PREPARE, message);
            case ACCEPTED -> answered(sender, Kind.ACCEPT, message);
            case OUTBID -> yieldTo(message.ballot());
            case LEARN, TAUGHT, READY, STRANGER -> {
                // no part of a choice
            }
        }
    }

    // -- as a voter

    private void check(Link link, @Nullable Proposal proposal) {
        if (proposal != null && canWorkWith(proposal.voters())) {
            messages.send(link, new VoterMessage(Kind.CHECKED, proposal.ballot(), proposal));
        }
    }

    private boolean canWorkWith(List<NodeId> voters) {
        Electorate<Node> next = Electorate.of(voters, state.owners(), state::node);
        return (next.seats() == 0 || next.isMajority(this::isConnected)) && (remembers() || !voters.contains(state.myself.id));
    }

    private boolean isConnected(@Nullable Node node) {
        return node != null && Answers.runs(state, node);
    }

    private boolean remembers() {
        return state.data.mayVote() && votes.canBeStored();
    }

    private boolean mayAccept() {
        return accepted != null || state.voters.list().isNamed() || state.nodes().stream().noneMatch(node -> node.is(NodeFlag.HANDSHAKE));
    }

    /** Answers PREPARE, which has no proposal, or ACCEPT. */
    private void asked(Link link, Ballot ballot, @Nullable Proposal proposal) {
        if (promised.isAbove(ballot)) {
            messages.send(link, new VoterMessage(Kind.OUTBID, promised, null));
        } else if (remembers() && (proposal == null || mayAccept())) {
            yieldTo(ballot);
            if (proposal != null && !proposal.equals(accepted)) {
                accepted = proposal;
                state.changedDurably();
            }
            if (fixesMembers()) {
                Answers.members(state).stream().filter(node -> node != state.myself)
                        .gather(Gatherers.windowFixed(GossipSection.ENTRIES_LIMIT)).forEach(some -> messages.report(link, some));
            }
            messages.send(link, new VoterMessage(proposal == null ? Kind.PROMISED : Kind.ACCEPTED, ballot, accepted));
        }
    }

    private void yieldTo(Ballot ballot) {
        if (ballot.isAbove(promised)) {
            promised = ballot;
            round = null;
            notBeforeMs = state.nowMs + YIELD_MS + state.random.nextInt(YIELD_MS);
            state.changedDurably();
        }
    }

    // -- as the proposer

    private void answered(Node node, Kind question, VoterMessage answer) {
        if (round == null || round.kind != question || !round.proposal.ballot().equals(answer.ballot())) {
            return;
        }
        Proposal told = answer.proposal();
        if (question == Kind.PREPARE && told != null && (highest == null || told.ballot().isAbove(highest.ballot()))) {
            highest = told;
        }
        if (question == Kind.PREPARE || round.proposal.equals(told)) {
            round.answers.add(node);
        }
    }

    /**
     * To be called after every input. Returns the chosen list, or null.
     *
     * @param wanted the list for which an operator waits at this node; null if there is none
     */
    @Nullable List<NodeId> step(@Nullable List<NodeId> wanted) {
        if (accepted == null && round != null && !round.proposal.voters().equals(wanted)) {
            round = null;
        }
        if (round == null && state.nowMs >= notBeforeMs && remembers()) {
            if (accepted != null) {
                prepare(accepted.voters());
            } else if (wanted != null) {
                begin(Kind.CHECK, new Proposal(Ballot.NONE, wanted));
            }
        }
        while (round != null && isAnswered(round)) {
            Proposal own = round.proposal;
            switch (round.kind) {
                case CHECK -> prepare(own.voters());
                case PREPARE -> propose(highest == null ? own : new Proposal(own.ballot(), highest.voters()));
                default -> {
                    // the new voters may have failed since the check, and the cluster would stop without them
                    return canWorkWith(own.voters()) ? own.voters() : null;
                }
            }
        }
        if (round != null && round.answers.takeTurn()) {
            state.keepTicking();
            messages.send(awaited(),
                    new VoterMessage(round.kind, round.proposal.ballot(), round.kind == Kind.PREPARE ? null : round.proposal));
        }
        return null;
    }

    /** Even a proposer that does not vote stores its ballot, so that it never uses one twice. */
    private void prepare(List<NodeId> voters) {
        promised = new Ballot(promised.counter() + 1, state.myself.id);
        highest = accepted;
        state.changedDurably();
        begin(Kind.PREPARE, new Proposal(promised, voters));
    }

    private void propose(Proposal proposal) {
        accepted = proposal;
        state.changedDurably();
        begin(Kind.ACCEPT, proposal);
    }

    private void begin(Kind kind, Proposal proposal) {
        round = new Round(kind, proposal, new Answers(state), state.out.saveAll());
    }

    private boolean isAnswered(Round open) {
        if (open.kind == Kind.CHECK ? canWorkWith(open.proposal.voters()) : state.out.isStored(open.storedFrom) && remembers()) {
            open.answers.add(state.myself);
        }
        return open.kind == Kind.CHECK ? awaited().isEmpty() : mayAccept() && open.answers.speakFor(state.voters.list().voters());
    }

    /** The nodes that have not answered, and the absent voters of an accepted list. */
    List<NodeId> missing() {
        Stream<NodeId> absent = accepted == null ? Stream.empty()
                : accepted.voters().stream().filter(id -> !isConnected(state.node(id)));
        return Stream.concat(awaited().stream().map(node -> node.id), absent).distinct().toList();
    }

    private List<Node> awaited() {
        if (round == null) {
            return List.of();
        }
        Set<Node> next = Set.copyOf(Answers.speakers(state, round.proposal.voters()));
        return round.answers.missingOf(round.kind == Kind.CHECK
                ? Answers.members(state).stream().filter(node -> isConnected(node) || next.contains(node)).toList()
                : Answers.speakers(state, state.voters.list().voters()));
    }
}
