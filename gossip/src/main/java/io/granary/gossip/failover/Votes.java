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
 * The voter's side of an election. This node grants at most one vote per epoch, even across a crash, because two nodes could otherwise win
 * the same election. A vote is therefore on disk before it is sent. If a pledge to the primary forbids a vote, the vote is deferred until
 * the pledge has expired ({@link Pledges}). A vote for a Redis or Valkey replica may also wait ({@link ForeignCandidates}).
 *
 * <p>A node that was restored from the previous generation of its nodes file may have lost a vote. It votes again only when every election
 * with that vote is over: it waits for the election timeout, and for replies from a majority of the voters. If the lost vote helped to win
 * an election, at least one of these voters knows its epoch. This node then treats the greatest epoch that it has seen as one in which it
 * has voted.
 *
 * <p>A candidate that is a named voter obtains its own vote by the same rules before it requests the others. It thus honors its pledges,
 * and has each election that it may have won on its disk.
 */
public final class Votes {

    private static final long COMPETITOR_COOLDOWN_MS = 500;

    /**
     * A request for the vote of this node.
     *
     * @param receivedMs when the request has arrived
     * @param open whether the candidate may still count the vote
     * @param vote delivers the vote to the candidate
     */
    private record Request(Node candidate, BusHeader header, long receivedMs, BooleanSupplier open, Runnable vote) {}

    /**
     * The last vote of this process for a replica of some primary.
     *
     * @param atMs when this node granted the vote
     * @param sinceMs when the replica got the first of its consecutive votes
     */
    private record LastVote(NodeId candidate, long atMs, long sinceMs) {}

    private final ClusterState state;
    private final Messages messages;
    private final Pledges pledges;
    private final UnresolvedElections unresolved;
    private final Lease lease;
    private final RemoteGrants grants;
    private final ForeignCandidates foreign;

    /** The deferred request for each primary that is to be replaced. */
    private final Map<Node, Request> deferred = new LinkedHashMap<>();

    private final Map<Node, LastVote> lastVotes = new WeakHashMap<>();

    /** Since when this node may have lost a vote; -1 if it has a record of all its votes. */
    private long voteLostSinceMs = -1;

    /** The candidate that got the last vote; null if this process has not voted yet. */
    private @Nullable Node votedFor;

    /** The epoch of that vote. The stored epoch of the last vote is greater if this node has started an election itself since. */
    private long votedInEpoch;

    private final Set<NodeId> replied = new HashSet<>();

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
        this.foreign = new ForeignCandidates(state, messages);
    }

    /** Called when this node has taken over from the voters of an earlier list, whose pledges it must honor. */
    public void inheritPledges() {
        pledges.inherit();
    }

    public void markVoteLost() {
        voteLostSinceMs = state.nowMs;
    }

    /** Records that a node has replied, and so reported its epoch. */
    public void onReply(Node node) {
        if (voteLostSinceMs >= 0 && state.voters.includes(node)) {
            replied.add(node.id);
        }
    }

    void tick() {
        if (voteLostSinceMs >= 0 && state.nowMs - voteLostSinceMs > 2 * state.settings.electionMs() && hasEnoughReplies()) {
            voteLostSinceMs = -1;
            replied.clear();
            state.votedIn(state.currentEpoch());
        }
    }

    /** With one or two named voters, there is no majority without this node. */
    private boolean hasEnoughReplies() {
        return state.voters.isMajority(node -> replied.contains(node.id)) || (state.voters.list().isNamed()
                && state.voters.all().stream().allMatch(node -> node == state.myself || replied.contains(node.id)));
    }

    /** Whether this node has a record of all its votes, and can store a new one. */
    public boolean canPersist() {
        return voteLostSinceMs < 0 && state.out.failure() == null;
    }

    /**
     * Requests the votes of other nodes.
     *
     * @param campaigning whether this election is still running
     * @param ownVote called if this node has voted for itself
     */
    void request(Collection<Node> nodes, BusHeader request, BooleanSupplier campaigning, Runnable ownVote) {
        if (state.voters.names(state.myself)) {
            decide(new Request(state.myself, request, state.nowMs, campaigning, () -> {
                ownVote.run();
                messages.requestVotes(nodes, request, campaigning);
            }));
        } else {
            messages.requestVotes(nodes, request, campaigning);
        }
    }

    /** Handles the vote request of another node. */
    public void onRequest(Node candidate, BusHeader request, Link link) {
        if (!state.voters.includes(state.myself)) {
            lease.consentTo(candidate, request);
        } else if (hasCurrentVoterList(candidate, link)) {
            foreign.onRequest(candidate, request);
            decide(new Request(candidate, request, state.nowMs, () -> hasCurrentVoterList(candidate, link),
                    () -> vote(candidate, request, link)));
        } else {
            messages.pong(link);
        }
    }

    /** A vote has no field for the version of the voter list, so a candidate that would count it in an earlier version gets none. */
    private boolean hasCurrentVoterList(Node candidate, Link link) {
        return link.votersVersion >= state.voters.list().version() || !candidate.countsNamedVoters;
    }

    /** Grants the vote at once, or later if it must wait. Logs the reason for a refusal. */
    private void decide(Request request) {
        String refusal = refusal(request.candidate, request.header);
        if (refusal != null && isAlreadyGranted(request.candidate, request.header)) {
            request.vote.run();
        } else if (refusal != null) {
            state.warning("Failover auth denied to " + request.candidate + ": " + refusal);
        } else if (mustWait(request)) {
            defer(request);
        } else {
            grant(request);
        }
    }

    private boolean mustWait(Request request) {
        return pledges.forbidsVote(request.candidate, request.header)
                || foreign.forbidsVote(request.candidate, request.header, request.receivedMs);
    }

    private void grant(Request request) {
        Node candidate = request.candidate;
        state.votedIn(state.currentEpoch());
        votedFor = candidate;
        votedInEpoch = state.currentEpoch();
        if (candidate.primary != null) {
            recordVote(candidate.primary, candidate);
        }
        lease.consentTo(candidate, request.header);
        unresolved.contestShardOf(candidate, state.currentEpoch());
        request.vote.run();
        state.notice("Failover auth granted to " + candidate + " for epoch " + state.currentEpoch());
    }

    /**
     * Sends the vote, preceded on the same connection by what this voter knows about the slot owners. The winner of an election thus knows
     * all that its majority knew. It omits no confirmed slot of its primary, and none that the primary was about to give away or to
     * receive. As a voter, it upholds the claims that its primary has confirmed.
     */
    private void vote(Node candidate, BusHeader request, Link link) {
        Link to = linkTo(candidate, link);
        Node primary = candidate.primary;
        if (request.stamp() == null) {
            messages.vote(to, List.of());
            return;
        }
        List<SlotGrant> knownGrants = grants.forCandidate(candidate);
        messages.sendOwners(to, Objects.requireNonNullElse(link.claimsOfCandidate, PingExtension.KnownClaims.NONE));
        if (primary != null && !request.slots().containsAll(messages.claimsOf(primary))) {
            messages.updateAfterSave(to, primary);
        }
        messages.vote(to, knownGrants);
    }

    /**
     * Whether the candidate repeats its request for a vote that was already granted, but was lost or has not arrived yet. A Redis replica
     * would count a repeated vote twice, but it sends its request only once.
     */
    private boolean isAlreadyGranted(Node candidate, BusHeader request) {
        return candidate == votedFor
                && request.stamp() != null
                && request.currentEpoch() == votedInEpoch
                && state.currentEpoch() == votedInEpoch
                && canPersist();
    }

    private static Link linkTo(Node candidate, Link link) {
        Link own = candidate.openLink();
        return own != null ? own : link;
    }

    private void defer(Request request) {
        Node replaced = request.candidate.primary == null ? request.candidate : request.candidate.primary;
        Request earlier = deferred.get(replaced);
        if (earlier == null || earlier.header.currentEpoch() < request.header.currentEpoch()) {
            deferred.put(replaced, request);
            stopPledgesForDeferred();
        }
    }

    /**
     * Stops pledging to the nodes against which a vote is deferred, because the vote would otherwise wait forever. Besides the primary,
     * this includes any node that has since acquired one of the slots.
     */
    private void stopPledgesForDeferred() {
        Set<Node> marked = new HashSet<>();
        for (Request each : deferred.values()) {
            for (Node node : state.nodes()) {
                boolean replaced = node == each.candidate.primary || node.slots().intersects(each.header.slots());
                if (replaced && node != each.candidate) {
                    marked.add(node);
                }
            }
        }
        pledges.refuseTo(marked);
    }

    /**
     * Grants the deferred votes that need not wait any more, and drops the requests that would now be refused. Called after every
     * input.
     */
    void step() {
        if (deferred.isEmpty()) {
            return;
        }
        List<Request> due = new ArrayList<>();
        for (Request each : deferred.values()) {
            if (!isOpen(each) || refusal(each.candidate, each.header) != null || !mustWait(each)) {
                due.add(each);
            }
        }
        deferred.values().removeAll(due);
        stopPledgesForDeferred();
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

    /** Why the candidate does not get the vote; null if it does. */
    private @Nullable String refusal(Node candidate, BusHeader request) {
        if (voteLostSinceMs >= 0) {
            return "I may have voted before my nodes file was corrupted";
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
        boolean resigns = request.has(BusHeader.FORCE_ACK) || (state.data.isBehind() && candidate.primary == state.myself);
        long resignEpoch = resigns ? request.currentEpoch() : 0;
        if (!unresolved.mayVoteFor(candidate, resignEpoch)) {
            return "I may have been replaced myself";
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
            boolean isReelection = request.stamp() != null && request.isPrimary() && candidate.ownsSlots();
            return isReelection && pledges.ownsWhatItClaims(candidate, request) ? null : "it is a master node";
        }
        return candidate.primary == null
                ? "I don't know its master"
                : refusalToReplace(candidate.primary, candidate, request);
    }

    private @Nullable String refusalToReplace(Node primary, Node candidate, BusHeader request) {
        boolean manual = request.has(BusHeader.FORCE_ACK);
        boolean failed = primary.is(NodeFlag.FAIL) || (primary == state.myself && state.data.isBehind());
        if (!failed && !manual) {
            return "its master is up";
        }
        boolean keepsRole = state.records.havePositions(candidate, primary) ? primary.behind && !state.records.hasMore(candidate, primary)
                : primary.isBackWithNoLessThan(request.offset());
        if (keepsRole && !manual) {
            return "its master is back, and has no less data";
        }
        // The winner would keep the successor contested forever. The candidate does not follow the successor by itself if it runs Redis or
        // Valkey, if it has no message from the successor, or if its primary got the remaining slots without a hand-over.
        if (!primary.ownsSlots() && !manual && state.successorOf(primary, primary.configEpoch() + 1) != null) {
            return "its master has a successor";
        }
        LastVote last = lastVotes.get(primary);
        if (last != null) {
            long leftMs = cooldownMs(last, candidate, request) - (state.nowMs - last.atMs);
            if (leftMs > 0) {
                return "can't vote about this master before " + leftMs + " milliseconds";
            }
            Node voted = state.node(last.candidate);
            if (!manual && voted != null && voted != candidate && !state.records.havePositions(voted, candidate)
                    && mayHaveWonWithMore(voted, last, request)) {
                return "I have voted for " + voted + " recently, which has more data";
            }
        }
        if (request.offset() == 0 && !manual) {
            for (Node sibling : state.nodes()) {
                if (hasMore(sibling, candidate)) {
                    return "it has no data, and " + sibling + " has";
                }
            }
        }
        return staleClaim(request);
    }

    private void recordVote(Node primary, Node candidate) {
        long nowMs = state.nowMs;
        LastVote last = lastVotes.get(primary);
        if (last == null || !last.candidate.equals(candidate.id)) {
            lastVotes.put(primary, new LastVote(candidate.id, nowMs, nowMs));
            return;
        }
        long atMs = nowMs - last.atMs > competitorCooldownMs() ? nowMs : last.atMs;
        long sinceMs = nowMs - last.sinceMs > 2 * state.settings.nodeTimeoutMs() ? nowMs : last.sinceMs;
        lastVotes.put(primary, new LastVote(candidate.id, atMs, sinceMs));
    }

    /**
     * How long this node refuses other candidates after it has voted to replace a primary. This gives the first candidate time to win.
     * Otherwise replicas could take each other's votes forever. Redis waits for two node timeouts, and so must a Redis candidate here. A
     * Granary candidate learns quickly whether it has won, so its competitors wait only {@link #competitorCooldownMs}. The candidate that
     * got the last vote may get the next one at once, but this does not extend the wait of the others. A vote for this node itself causes
     * no cooldown, because two named voters would refuse each other in turn.
     */
    private long cooldownMs(LastVote last, Node candidate, BusHeader request) {
        long maxMs = 2 * state.settings.nodeTimeoutMs();
        if (request.stamp() == null) {
            return maxMs;
        }
        return last.candidate.equals(candidate.id) || last.candidate.equals(state.myself.id) ? 0 : Math.min(maxMs, competitorCooldownMs());
    }

    /** The votes travel to the candidate, and the news of its victory travels back. */
    private long competitorCooldownMs() {
        return COMPETITOR_COOLDOWN_MS + 2 * state.voters.roundTripMs();
    }

    /**
     * Whether the other candidate recently got votes, has more data, and may have won without knowing it yet. If it stalls briefly, the
     * data that only it has must not be lost. Repeated votes for it do not block the other candidates for longer, because it may never
     * receive them.
     */
    private boolean mayHaveWonWithMore(Node voted, LastVote vote, BusHeader request) {
        return voted.offset > request.offset()
                && !voted.isFailing()
                && state.nowMs - vote.sinceMs < 2 * state.settings.nodeTimeoutMs();
    }

    /** Whether another replica of the same primary could campaign and has data. An empty replica must not win by being faster. */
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
