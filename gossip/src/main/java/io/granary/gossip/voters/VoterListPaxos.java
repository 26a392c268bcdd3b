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
 * One instance of single-decree Paxos (Lamport, "Paxos Made Simple"), in which the voters of one version choose the next voter list.
 *
 * <p>PROBLEM. If two operators change the list at once, each new list has its own majority, and each majority can elect a primary.
 *
 * <p>RULE. A proposer takes a ballot above all that it has seen. The voters promise to accept no lower ballot, and return the proposal that
 * they have accepted. The proposer then asks them to accept the returned list with the highest ballot, or else its own. A list is chosen
 * when a majority has accepted it. Each message is sent only when the promise or proposal is on disk.
 *
 * <p>Before that, the proposer checks that the members can reach the new voters, because a node stops serving without them. A node that has
 * accepted a list and learns no result proposes the list itself. Otherwise that list might be chosen unexpectedly during another change,
 * weeks later.
 *
 * <p>WHILE THE SLOT OWNERS VOTE, all members must accept, but two groups of nodes may be merging at that moment. A node therefore accepts
 * only when it has no pending handshake, sends its members to the proposer, and completes no further handshake in this version. The nodes
 * that choose a list then know no other node that could choose a second one.
 */
final class VoterListPaxos {

    /** A node that sees a higher ballot backs off for this time and two round trips, plus a random jitter of at most the same length. */
    private static final int BACKOFF_MS = 1000;

    /** One phase of this node's proposal. Its own acknowledgement counts once the save {@code storedFrom} is on disk. */
    private record Round(Kind kind, Proposal proposal, Acks acks, long storedFrom) {}

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;

    private Ballot promised;
    private @Nullable Proposal accepted;
    private @Nullable Round round;
    /** The proposal with the highest ballot among the promises of this round. */
    private @Nullable Proposal highest;
    private long notBeforeMs;

    VoterListPaxos(ClusterState state, Messages messages, Votes votes, StoredVoters stored) {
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

    boolean isMembershipFrozen() {
        return accepted != null && !state.voters.list().isNamed();
    }

    void onMessage(Link link, Node sender, VoterMessage message) {
        switch (message.kind()) {
            case CHECK -> onCheck(link, message.proposal());
            case PREPARE, ACCEPT -> onPrepareOrAccept(link, message.ballot(), message.proposal());
            case CHECKED -> onReply(sender, Kind.CHECK, message);
            case PROMISED -> onReply(sender, Kind.PREPARE, message);
            case ACCEPTED -> onReply(sender, Kind.ACCEPT, message);
            case OUTBID -> yieldTo(message.ballot());
            case LEARN, TAUGHT, READY, STRANGER -> {
                // not a Paxos message
            }
        }
    }

    // -- as an acceptor

    private void onCheck(Link link, @Nullable Proposal proposal) {
        if (proposal != null && canReachQuorumOf(proposal.voters())) {
            messages.send(link, new VoterMessage(Kind.CHECKED, proposal.ballot(), proposal));
        }
    }

    private boolean canReachQuorumOf(List<NodeId> voters) {
        Electorate<Node> next = Electorate.of(voters, state.owners(), state::node);
        return (next.seats() == 0 || next.isMajority(this::isConnected)) && (hasDurableState() || !voters.contains(state.myself.id));
    }

    private boolean isConnected(@Nullable Node node) {
        return node != null && Acks.isResponsive(state, node);
    }

    private boolean hasDurableState() {
        return state.data.mayVote() && votes.canPersist();
    }

    private boolean mayAccept() {
        return accepted != null || state.voters.list().isNamed() || state.nodes().stream().noneMatch(node -> node.is(NodeFlag.HANDSHAKE));
    }

    /** Handles PREPARE, which has no proposal, or ACCEPT. */
    private void onPrepareOrAccept(Link link, Ballot ballot, @Nullable Proposal proposal) {
        if (promised.isAbove(ballot)) {
            messages.send(link, new VoterMessage(Kind.OUTBID, promised, null));
        } else if (hasDurableState() && (proposal == null || mayAccept())) {
            yieldTo(ballot);
            if (proposal != null && !proposal.equals(accepted)) {
                accepted = proposal;
                state.changedDurably();
            }
            if (isMembershipFrozen()) {
                Acks.members(state).stream().filter(node -> node != state.myself)
                        .gather(Gatherers.windowFixed(GossipSection.MAX_ENTRIES)).forEach(some -> messages.report(link, some));
            }
            messages.send(link, new VoterMessage(proposal == null ? Kind.PROMISED : Kind.ACCEPTED, ballot, accepted));
        }
    }

    private void yieldTo(Ballot ballot) {
        if (ballot.isAbove(promised)) {
            promised = ballot;
            round = null;
            int backoffMs = BACKOFF_MS + 2 * (int) state.voters.roundTripMs();
            notBeforeMs = state.nowMs + backoffMs + state.random.nextInt(backoffMs);
            state.changedDurably();
        }
    }

    // -- as the proposer

    private void onReply(Node node, Kind phase, VoterMessage reply) {
        if (round == null || round.kind != phase || !round.proposal.ballot().equals(reply.ballot())) {
            return;
        }
        Proposal returned = reply.proposal();
        if (phase == Kind.PREPARE && returned != null && (highest == null || returned.ballot().isAbove(highest.ballot()))) {
            highest = returned;
        }
        if (phase == Kind.PREPARE || round.proposal.equals(returned)) {
            round.acks.add(node);
        }
    }

    /**
     * Called after every input. Returns the chosen list, or null.
     *
     * @param requested the list that an operator has requested at this node; null if there is none
     */
    @Nullable List<NodeId> step(@Nullable List<NodeId> requested) {
        if (accepted == null && round != null && !round.proposal.voters().equals(requested)) {
            round = null;
        }
        if (round == null && state.nowMs >= notBeforeMs && hasDurableState()) {
            if (accepted != null) {
                prepare(accepted.voters());
            } else if (requested != null) {
                begin(Kind.CHECK, new Proposal(Ballot.NONE, requested));
            }
        }
        while (round != null && hasQuorum(round)) {
            Proposal own = round.proposal;
            switch (round.kind) {
                case CHECK -> prepare(own.voters());
                case PREPARE -> propose(highest == null ? own : new Proposal(own.ballot(), highest.voters()));
                default -> {
                    // the new voters may have failed since the check, and the cluster would stop without them
                    return canReachQuorumOf(own.voters()) ? own.voters() : null;
                }
            }
        }
        if (round != null && round.acks.pollRetry()) {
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
        round = new Round(kind, proposal, new Acks(state), state.out.saveAll());
    }

    private boolean hasQuorum(Round open) {
        if (open.kind == Kind.CHECK ? canReachQuorumOf(open.proposal.voters()) : state.out.isStored(open.storedFrom) && hasDurableState()) {
            open.acks.add(state.myself);
        }
        return open.kind == Kind.CHECK ? awaited().isEmpty() : mayAccept() && open.acks.isQuorumOf(state.voters.list().voters());
    }

    /** The nodes that have not replied, and the unreachable voters of an accepted list. */
    List<NodeId> missing() {
        Stream<NodeId> absent = accepted == null ? Stream.empty()
                : accepted.voters().stream().filter(id -> !isConnected(state.node(id)));
        return Stream.concat(awaited().stream().map(node -> node.id), absent).distinct().toList();
    }

    private List<Node> awaited() {
        if (round == null) {
            return List.of();
        }
        Set<Node> next = Set.copyOf(Acks.participants(state, round.proposal.voters()));
        return round.acks.missingOf(round.kind == Kind.CHECK
                ? Acks.members(state).stream().filter(node -> isConnected(node) || next.contains(node)).toList()
                : Acks.participants(state, state.voters.list().voters()));
    }
}
