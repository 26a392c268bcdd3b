package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The votes that this node gives to replicas that want to replace their failed primary. It gives at most one vote per epoch,
 * even if it crashes in between. Otherwise two nodes could win the same election. So a vote is on disk before it is sent. If a
 * pledge to the primary forbids a vote, the vote waits until the pledge is over ({@link Pledges}).
 *
 * <p>A node that was restored from the previous generation of its nodes file may have forgotten a vote. It votes again only
 * when every election with that vote is over. So it waits as long as an election can last, and until it has heard from a
 * majority of the primaries. If an election was won with the forgotten vote, at least one of these primaries knows its epoch.
 * This node then treats the greatest epoch that it has heard of as one in which it has voted.
 *
 * <p>A candidate that is a named voter gets its own vote by the same rules, and asks the others only then. So it keeps its pledges, and its
 * disk knows of each election that it may have won.
 */
public final class Votes {

    private static final long RIVAL_PAUSE_MS = 500;

    /**
     * A request for the vote of this node.
     *
     * @param open whether the candidate may still count the vote
     * @param vote gives the vote to the candidate
     */
    private record Request(Node candidate, BusHeader header, BooleanSupplier open, Runnable vote) {}

    /**
     * The last vote of this process for a replica of some primary.
     *
     * @param atMs when this node gave the vote; {@code sinceMs} when the replica got the first of its votes in a row
     */
    private record LastVote(NodeId candidate, long atMs, long sinceMs) {}

    private final ClusterState state;
    private final Messages messages;
    private final Pledges pledges;
    private final UnresolvedElections unresolved;
    private final Lease lease;
    private final RemoteGrants grants;

    /** The waiting request for each primary that is to be replaced. */
    private final Map<Node, Request> waiting = new LinkedHashMap<>();

    private final Map<Node, LastVote> lastVotes = new WeakHashMap<>();

    /** Since when this node may have forgotten a vote; -1 if it remembers all of its votes. */
    private long forgetfulSinceMs = -1;

    /** The candidate that got the last vote; null if this process has not voted yet. */
    private @Nullable Node votedFor;

    /** The epoch of that vote. The stored epoch of the last vote is greater if this node has asked for votes itself since. */
    private long votedInEpoch;

    private final Set<NodeId> heard = new HashSet<>();

    Votes(
            ClusterState state,
            Messages messages,
            Pledges pledges,
            UnresolvedElections unresolved,
            Lease lease,
            RemoteGrants grants) {
        this.state = state;
        this.messages = messages;
        this.pledges = pledges;
        this.unresolved = unresolved;
        this.lease = lease;
        this.grants = grants;
    }

    public void mayHaveForgotten() {
        forgetfulSinceMs = state.nowMs;
    }

    /** A node has answered and told its epoch. */
    public void heardFrom(Node node) {
        if (forgetfulSinceMs >= 0 && state.voters.includes(node)) {
            heard.add(node.id);
        }
    }

    void tick() {
        if (forgetfulSinceMs >= 0 && state.nowMs - forgetfulSinceMs > 2 * state.settings.electionMs() && hasHeardEnough()) {
            forgetfulSinceMs = -1;
            heard.clear();
            state.votedIn(state.currentEpoch());
        }
    }

    /** One or two named voters have no majority without this node. */
    private boolean hasHeardEnough() {
        return state.voters.isMajority(node -> heard.contains(node.id)) || (state.voters.list().isNamed()
                && state.voters.all().stream().allMatch(node -> node == state.myself || heard.contains(node.id)));
    }

    /** Whether this node remembers all of its votes and can store a new one. */
    public boolean canBeStored() {
        return forgetfulSinceMs < 0 && state.out.failure() == null;
    }

    /**
     * This node asks others for their votes.
     *
     * @param standing whether this election still runs
     * @param ownVote called if this node has voted for itself
     */
    void request(Collection<Node> nodes, BusHeader request, BooleanSupplier standing, Runnable ownVote) {
        if (state.voters.names(state.myself)) {
            decide(new Request(state.myself, request, standing, () -> {
                ownVote.run();
                messages.requestVotes(nodes, request, standing);
            }));
        } else {
            messages.requestVotes(nodes, request, standing);
        }
    }

    /** Another node asks for a vote. */
    public void requested(Node candidate, BusHeader request, Link link) {
        if (!state.voters.includes(state.myself)) {
            lease.agreeTo(candidate, request);
        } else if (knowsTheVoters(candidate, link)) {
            decide(new Request(candidate, request, () -> knowsTheVoters(candidate, link), () -> vote(candidate, request, link)));
        } else {
            messages.pong(link);
        }
    }

    /** A vote has no room for the version of the list. So a candidate gets none that it would count in an earlier version. */
    private boolean knowsTheVoters(Node candidate, Link link) {
        return link.votersVersion >= state.voters.list().version() || !candidate.countsNamedVoters;
    }

    /** Grants the vote at once, or later if a pledge forbids it now. If this node refuses the vote, it logs the reason. */
    private void decide(Request request) {
        String refusal = refusal(request.candidate, request.header);
        if (refusal != null && hasVote(request.candidate, request.header)) {
            request.vote.run();
        } else if (refusal != null) {
            state.warning("Failover auth denied to " + request.candidate + ": " + refusal);
        } else if (pledges.forbid(request.candidate, request.header)) {
            await(request);
        } else {
            grant(request);
        }
    }

    private void grant(Request request) {
        Node candidate = request.candidate;
        state.votedIn(state.currentEpoch());
        votedFor = candidate;
        votedInEpoch = state.currentEpoch();
        if (candidate.primary != null) {
            noteVote(candidate.primary, candidate);
        }
        lease.agreeTo(candidate, request.header);
        unresolved.decided(candidate, state.currentEpoch());
        request.vote.run();
        state.notice("Failover auth granted to " + candidate + " for epoch " + state.currentEpoch());
    }

    /**
     * Before a vote, on the same connection, the voter tells what it knows of the owners of slots. So a candidate that
     * wins with a majority knows all that the majority knew. It leaves behind no slot that its primary was sure of, and
     * none that the primary was about to give away or to get. As a voter, it defends the claims that its primary has confirmed.
     */
    private void vote(Node candidate, BusHeader request, Link link) {
        Link to = linkTo(candidate, link);
        Node primary = candidate.primary;
        if (request.stamp() == null) {
            messages.vote(to, List.of());
            return;
        }
        List<SlotGrant> told = grants.toldTo(candidate);
        messages.tellOwners(to, Objects.requireNonNullElse(link.claimsOfCandidate, PingExtension.KnownClaims.NONE));
        if (primary != null && !request.slots().containsAll(messages.claimsOf(primary))) {
            messages.updateAfterSave(to, primary);
        }
        messages.vote(to, told);
    }

    /**
     * Whether the candidate asks again for a vote that it already has: the vote was lost, or has not arrived yet. A Redis
     * replica would count a repeated vote twice, but it asks only once.
     */
    private boolean hasVote(Node candidate, BusHeader request) {
        return candidate == votedFor
                && request.stamp() != null
                && request.currentEpoch() == votedInEpoch
                && state.currentEpoch() == votedInEpoch
                && canBeStored();
    }

    private static Link linkTo(Node candidate, Link link) {
        Link own = candidate.openLink();
        return own != null ? own : link;
    }

    private void await(Request request) {
        Node replaced = request.candidate.primary == null ? request.candidate : request.candidate.primary;
        Request earlier = waiting.get(replaced);
        if (earlier == null || earlier.header.currentEpoch() < request.header.currentEpoch()) {
            waiting.put(replaced, request);
            markWaiting();
        }
    }

    /**
     * Marks the nodes against which a vote is waiting. They get no more pledges, as the vote would otherwise wait for ever.
     * Besides the primary, such a node may be one that has since got one of the slots.
     */
    private void markWaiting() {
        Set<Node> marked = new HashSet<>();
        for (Request each : waiting.values()) {
            for (Node node : state.nodes()) {
                boolean replaced = node == each.candidate.primary || node.slots().intersects(each.header.slots());
                if (replaced && node != each.candidate) {
                    marked.add(node);
                }
            }
        }
        pledges.giveNoMoreTo(marked);
    }

    /**
     * To be called after every input. Gives the waiting votes that no pledge forbids any more, and drops the requests that
     * would be refused now.
     */
    void step() {
        if (waiting.isEmpty()) {
            return;
        }
        List<Request> due = new ArrayList<>();
        for (Request each : waiting.values()) {
            if (!isOpen(each) || refusal(each.candidate, each.header) != null || !pledges.forbid(each.candidate, each.header)) {
                due.add(each);
            }
        }
        waiting.values().removeAll(due);
        markWaiting();
        due.sort(Comparator.comparingLong(each -> each.header.currentEpoch()));
        for (Request each : due) {
            if (isOpen(each)) {
                decide(each);
            }
        }
    }

    private boolean isOpen(Request request) {
        return state.voters.includes(state.myself) && state.node(request.candidate.id) == request.candidate && request.open.getAsBoolean();
    }

    /** Why the candidate does not get the vote, null when it does. */
    private @Nullable String refusal(Node candidate, BusHeader request) {
        if (forgetfulSinceMs >= 0) {
            return "I may have voted before my nodes file was damaged";
        }
        if (state.out.failure() != null) {
            return "a vote could not be stored: " + state.out.failure();
        }
        if (request.currentEpoch() < state.currentEpoch()) {
            return "reqEpoch (" + request.currentEpoch() + ") < curEpoch(" + state.currentEpoch() + ")";
        }
        if (state.lastVoteEpoch() == state.currentEpoch()) {
            return "already voted for epoch " + state.currentEpoch();
        }
        boolean handsOver = request.has(BusHeader.FORCE_ACK) || (state.data.isBehind() && candidate.primary == state.myself);
        long handedOverIn = handsOver ? request.currentEpoch() : 0;
        if (!unresolved.mayVoteFor(candidate, handedOverIn)) {
            return "my own place is contested";
        }
        SlotSet reserved = grants.reservedAgainst(candidate).and(request.slots());
        if (!reserved.isEmpty()) {
            return "slot " + reserved.next(0) + " is being handed over between other shards";
        }
        if (candidate.isPrimary()) {
            // A successor need not own a slot that the candidate claims: it may have given away all that it has inherited.
            if (state.successorOf(candidate, candidate.configEpoch() + 1) != null) {
                return "it has a successor";
            }
            boolean asksAnew = request.stamp() != null && request.isPrimary() && candidate.ownsSlots();
            return asksAnew && pledges.ownsWhatItClaims(candidate, request) ? null : "it is a master node";
        }
        return candidate.primary == null
                ? "I don't know its master"
                : refusalToReplace(candidate.primary, candidate, request);
    }

    private @Nullable String refusalToReplace(Node primary, Node candidate, BusHeader request) {
        boolean ordered = request.has(BusHeader.FORCE_ACK);
        boolean failed = primary.is(NodeFlag.FAIL) || (primary == state.myself && state.data.isBehind());
        if (!failed && !ordered) {
            return "its master is up";
        }
        boolean keepsItsPlace = state.records.ranks(candidate, primary) ? primary.behind && !state.records.hasMore(candidate, primary)
                : primary.isBackWithNoLessThan(request.offset());
        if (keepsItsPlace && !ordered) {
            return "its master is back, and has no less data";
        }
        // The winner would keep the successor contested for ever. The candidate does not follow the successor by itself if it runs
        // Redis or Valkey, if it has not heard the successor, or if its primary got the remaining slots without a hand-over.
        if (!primary.ownsSlots() && !ordered && state.successorOf(primary, primary.configEpoch() + 1) != null) {
            return "its master has a successor";
        }
        LastVote last = lastVotes.get(primary);
        if (last != null) {
            long leftMs = pauseMs(last, candidate, request) - (state.nowMs - last.atMs);
            if (leftMs > 0) {
                return "can't vote about this master before " + leftMs + " milliseconds";
            }
            Node voted = state.node(last.candidate);
            if (!ordered && voted != null && voted != candidate && !state.records.ranks(voted, candidate)
                    && mayHaveWonWithMore(voted, last, request)) {
                return "I have voted for " + voted + " lately, which has more data";
            }
        }
        if (request.offset() == 0 && !ordered) {
            for (Node sibling : state.nodes()) {
                if (hasMore(sibling, candidate)) {
                    return "it has no data, and " + sibling + " has";
                }
            }
        }
        return staleClaim(request);
    }

    private void noteVote(Node primary, Node candidate) {
        long nowMs = state.nowMs;
        LastVote last = lastVotes.get(primary);
        if (last == null || !last.candidate.equals(candidate.id)) {
            lastVotes.put(primary, new LastVote(candidate.id, nowMs, nowMs));
            return;
        }
        long atMs = nowMs - last.atMs > RIVAL_PAUSE_MS ? nowMs : last.atMs;
        long sinceMs = nowMs - last.sinceMs > 2 * state.settings.nodeTimeoutMs() ? nowMs : last.sinceMs;
        lastVotes.put(primary, new LastVote(candidate.id, atMs, sinceMs));
    }

    /**
     * How long this node refuses other candidates after it has voted about a primary. The pause gives the first candidate time
     * to win. Without it, replicas could take each other's votes for ever. Redis waits for two node timeouts, and a Redis
     * candidate has to wait that long here, too. A Granary candidate knows within a moment whether it has won, so its rivals
     * wait only for {@link #RIVAL_PAUSE_MS}. The candidate that got the last vote may get the next one at once, but this does
     * not prolong the wait of the others. A vote for this node itself causes no pause: two named voters would refuse each other in turn.
     */
    private long pauseMs(LastVote last, Node candidate, BusHeader request) {
        long longestMs = 2 * state.settings.nodeTimeoutMs();
        if (request.stamp() == null) {
            return longestMs;
        }
        return last.candidate.equals(candidate.id) || last.candidate.equals(state.myself.id) ? 0 : Math.min(longestMs, RIVAL_PAUSE_MS);
    }

    /**
     * Whether the other candidate got votes lately, has more data, and may have won without knowing it yet. If that candidate
     * stalls for a moment, the data that only it has must not be lost. Repeated votes for it do not keep other candidates away
     * for longer, as it may never hear of them.
     */
    private boolean mayHaveWonWithMore(Node voted, LastVote vote, BusHeader request) {
        return voted.offset > request.offset()
                && !voted.isFailing()
                && state.nowMs - vote.sinceMs < 2 * state.settings.nodeTimeoutMs();
    }

    /** Whether another replica of the same primary could stand and has data: an empty one must not win by being faster. */
    private static boolean hasMore(Node sibling, Node candidate) {
        return sibling != candidate
                && sibling.primary == candidate.primary
                && sibling.offset > 0
                && !sibling.isFailing()
                && !sibling.is(NodeFlag.NOFAILOVER);
    }

    private @Nullable String staleClaim(BusHeader request) {
        SlotSet claimed = request.slots().minus(state.abandoned());
        for (Node owner : state.ownersOf(claimed)) {
            if (owner.configEpoch() > request.configEpoch()) {
                return "slot " + owner.slots().and(claimed).next(0) + " epoch (" + owner.configEpoch() + ") > reqEpoch ("
                        + request.configEpoch() + ")";
            }
        }
        return null;
    }
}
