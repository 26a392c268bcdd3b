package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.Electorate;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A quorum round by which this node has its claims confirmed. Each node that replies confirms that it has stored this node's claims in this
 * node's config epoch, and has not voted for a replacement.
 *
 * <p>A confirmation by a majority survives any crash. The request carries this node's current epoch, so a node that has replied votes only
 * in later epochs, and rejects any candidate that claims the same slots in an older one.
 *
 * <p>THE SAME MAJORITY REPLIES TWICE, which proves that all its members were voters at the same time. Otherwise a voter could confirm, and
 * then be replaced by a replica that knows nothing of the request. The voters of that replica report the old voter as contested only until
 * it follows its successor. If they confirmed after that, this node would count the old reply together with theirs. One round is enough if
 * this node or the old voter takes part in every such election, as with four voters. It is also enough for named voters, which are never
 * replaced.
 *
 * <p>Redis and Valkey do not understand the request, so their reply to any later ping counts instead.
 */
public final class QuorumConfirmation {

    private static final long MAX_RETRY_INTERVAL_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final long epoch;
    private long votersVersion;
    private long roundSequence;
    private long roundStartMs;
    private long nextRetryMs;

    /** The nodes that have confirmed in this round, each with its config epoch at that time. */
    private final Map<Node, Long> confirmed = new HashMap<>();

    /** The voters that have confirmed in any earlier round. Each further round adds at least one, so the rounds terminate. */
    private final Set<Node> confirmedEarlier = new HashSet<>();

    /** Creates a confirmation in which a reply counts only if its current epoch is at least {@code epoch}. */
    public QuorumConfirmation(ClusterState state, Messages messages, long epoch) {
        this.state = state;
        this.messages = messages;
        this.epoch = epoch;
        beginRound();
    }

    /** How much longer a confirmation takes because of the distance to the voters. It may need two rounds, and wait for a third. */
    public static long distanceMs(ClusterState state) {
        return 3 * state.voters.roundTripMs();
    }

    /** Replies from different versions of the voter list are never combined. */
    private void dropStaleReplies() {
        if (votersVersion != state.voters.list().version()) {
            confirmedEarlier.clear();
            beginRound();
        }
    }

    private void beginRound() {
        votersVersion = state.voters.list().version();
        roundSequence = messages.sequence();
        roundStartMs = state.nowMs;
        nextRetryMs = state.nowMs;
        confirmed.clear();
    }

    /** Sends the request to the voters that have not replied yet. */
    public void request() {
        request(state.voters.all());
    }

    /** Like {@link #request()}, but with a backoff. Otherwise many slot migrations would overload slow voters. */
    public void retry() {
        if (state.nowMs >= nextRetryMs) {
            nextRetryMs = state.nowMs + Math.min(state.nowMs - roundStartMs, MAX_RETRY_INTERVAL_MS);
            request();
        }
    }

    /** Sends the request to each of these nodes that has not replied yet. */
    public void request(Collection<Node> nodes) {
        dropStaleReplies();
        for (Node node : nodes) {
            if (node == state.myself || confirmed.containsKey(node) || node.link == null || !node.link.up) {
                continue;
            }
            if (node.lastStamp != null) {
                messages.requestConfirmation(node.link);
            } else if (node.pingSentMs == 0) {
                messages.ping(node.link);
            }
        }
    }

    public void onPong(Node node, BusHeader pong) {
        if (pong.requireStamp().replyTo() > roundSequence && pong.currentEpoch() >= epoch) {
            boolean onlyNamed = state.voters.names(node) && !pong.isPrimary();
            confirmed.put(node, onlyNamed ? UnresolvedElections.NO_OWNER : pong.configEpoch());
        }
    }

    public boolean isConfirmedBy(Node node) {
        return node == state.myself
                || (node.lastStamp == null ? node.answeredPingSentMs > roundStartMs : confirmed.containsKey(node));
    }

    /** Whether a majority of these owners has confirmed in any round, even if some of them have become contested since. */
    public boolean isStoredByMajority(List<Node> owners) {
        dropStaleReplies();
        return Electorate.ofOwners(owners).isMajority(owner -> isConfirmedBy(owner) || confirmedEarlier.contains(owner));
    }

    /** Like {@link #step(List)}, with the current owners. A cluster without voters needs no reply. */
    public boolean step() {
        return state.voters.isEmpty() || step(state.owners());
    }

    /** Starts the next round if one is needed. Returns whether a majority has confirmed, taking these nodes as the slot owners. */
    public boolean step(List<Node> owners) {
        dropStaleReplies();
        if (!state.data.mayVote() || !state.voters.isMajority(owners, this::confirms, this::countsAsOwner)) {
            return false;
        }
        if (isOneRoundEnough(owners)
                || state.voters.isMajority(owners, this::confirms, node -> countsAsOwner(node) && confirmedEarlier.contains(node))) {
            return true;
        }
        List<Node> voters = state.voters.all(owners);
        voters.stream().filter(this::isConfirmedBy).forEach(confirmedEarlier::add);
        beginRound();
        // The first reply of another voter would only start a further round. The next tick queries all voters, in case one of these has
        // failed.
        request(voters.stream().filter(confirmedEarlier::contains).toList());
        return false;
    }

    /** Whether the owners other than this node and one replaced voter are too few to win an election. */
    private boolean isOneRoundEnough(List<Node> owners) {
        return owners.size() - (owners.contains(state.myself) ? 2 : 1) < Electorate.ofOwners(owners).quorum();
    }

    /** A contested primary gets no confirmation, not even its own. */
    private boolean confirms(Node voter) {
        return voter == state.myself ? !UnresolvedElections.isContested(voter, voter.configEpoch()) : isConfirmedBy(voter);
    }

    private boolean countsAsOwner(Node voter) {
        return UnresolvedElections.countsAsOwner(voter, confirmed.getOrDefault(voter, voter.configEpoch()));
    }
}
