package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * How a primary that has started again without all of its data gives up its role.
 *
 * <p>THE DANGER. A primary that crashed and restarts at once claims its slots as if nothing had happened. But it is empty,
 * or as old as its last snapshot. Its replicas have all data; they ask it for a sync and copy the loss.
 *
 * <p>THE RULE. As long as a replica may have more, such a primary is behind: it serves no client and no replica. It tells
 * other Granary nodes that it is behind, and what it still has. If a replica has more, they treat the primary as failed:
 * they suspect it at once, give it no pledge, and are not bound by pledges to the process that died. Redis and Valkey
 * nodes get no answer from which they could conclude that it is healthy. If a replica has more, this primary tells them
 * that it has failed. So the replica takes over within moments, and the primary follows it. The primary may have a new
 * address, so it pings all nodes to tell them. A replica that has no more data does not stand and gets no vote, even if the
 * primary is found failed for another reason: after all nodes of a shard have crashed, the one with the latest snapshot
 * shall lead. The primary keeps its vote, because votes and pledges do not depend on data. What it says of itself counts
 * like the suspicion of another node, and its vote for its own replica counts like any other. In a small cluster there may
 * be no other voter.
 *
 * <p>THE PREDECESSOR. This primary may have replaced another one that was stalled, and may have ended before the other could
 * follow it. Then the other node has all writes of its time. It still believes that it is the primary, or the nodes file shows
 * it as a failed node without slots. So this primary waits for each failed node of its shard as for its own replicas.
 *
 * <p>OFFSETS OF DIFFERENT HISTORIES. The predecessor may also have run writes after it was replaced. They were never acknowledged, but its
 * offset may be higher than that of this primary. So each node also tells the epoch in which its history began. A node with an earlier
 * history never has more.
 *
 * <p>A FOLDER THAT WAS SET BACK looks like that of the last shutdown. So with a write quorum, each primary starts as behind. Its nodes file
 * may lack a replica, so it also waits for the answers of a majority, which name the nodes of its shard. The folder may even be older than
 * the promise. So no primary lets its replicas sync before these answers, and it is behind as soon as it hears a node with the promise.
 *
 * <p>IF NO REPLICA TAKES OVER. The primary serves what it has once each of these nodes is known to have no more than itself. Without a
 * write quorum, it also gives up a node that has failed and stayed away for long. Otherwise it waits without limit, because only an
 * operator can decide that the data are not wanted (CLUSTER FORGET). A refused connection proves nothing: the machine may be booting.
 * The wait ends earlier if the nodes that have answered are enough for a {@link Survey}.
 *
 * <p>TWO NODES OF THREE. Without a write quorum, a usual failover does not wait for a failed node either. So where the voters are named,
 * this primary gives such a node up after a moment if a running one {@linkplain PingExtension.Vouched vouches} for its data.
 */
public final class StepDown {

    private static final long AWAY_LEAST_MS = 60_000;
    /** The nodes file may call a node failed that runs. It has this time to answer. */
    private static final long AWAY_IF_VOUCHED_MS = 1000;
    private static final long COMPLAINT_MS = 10_000;

    private final ClusterState state;
    private final Messages messages;
    private final Survey survey;

    /** The replicas that were heard since the start. */
    private final Set<Node> heard = new HashSet<>();

    /**
     * Nodes without slots whose role is not known since the start. The nodes file may be older than their last change: a node that
     * it shows as a primary, or as a replica of another, may have become a replica of this one.
     */
    private final Set<Node> unheard = new HashSet<>();

    /** The nodes that have answered a message with a sequence number above {@code askedFrom}. */
    private final Set<Node> answered = new HashSet<>();
    private long askedFrom;

    private boolean heardPromise;
    private boolean vouched;
    private boolean whole;
    private long sinceMs;
    private long complainedMs;

    public StepDown(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
        this.survey = new Survey(state, messages);
    }

    /** This node has started. {@code wholeFiles}: with the files of an orderly shutdown. */
    public void started(boolean wholeFiles) {
        whole = wholeFiles;
        boolean doubted = !whole || keepsAllWrites();
        state.data.start(doubted);
        if (doubted) {
            begin();
        } else if (state.myself.ownsSlots() && !hasAnswers()) {
            state.data.presume();
        }
    }

    /** This node may lack writes that it has acknowledged. */
    void begin() {
        if (!leadsData()) {
            return;
        }
        state.data.fallBehind();
        survey.begin();
        answered.clear();
        vouched = false;
        askedFrom = messages.sequence();
        sinceMs = state.nowMs;
        complainedMs = state.nowMs;
        for (Node node : state.nodes()) {
            // a crash may lose the last changes of the nodes file; what an older folder lacks, the majority names
            boolean related = (!whole && !node.isFailing()) || node.shard().equals(state.myself.shard());
            if (node != state.myself && !node.ownsSlots() && related && !node.witness && !node.is(NodeFlag.HANDSHAKE)) {
                unheard.add(node);
            }
            Link link = node.openLink();
            if (link != null && node.newest != null) {
                messages.inquire(link);
            }
        }
        state.changed();
        if (isWaitOver()) {
            serve();
        } else if (whole) {
            state.notice("This master serves no client before it knows that no replica has more data (cluster-write-quorum)");
        } else {
            state.warning("This master has started without all of its data: it serves no client while a replica may have more");
        }
    }

    /** A node has sent a message that is newer than all before. */
    void heard(Node sender, BusHeader header) {
        heardPromise |= header.has(BusHeader.HAS_PROMISE);
        if (state.data.isPresumed() && heardPromise) {
            begin();
        }
        if (state.data.isBehind()) {
            survey.heard(sender);
        }
        // a node that still claims the slots of this one is its predecessor, and will follow it as soon as it knows better
        if (!header.isPrimary() || !header.slots().intersects(state.myself.slots())) {
            unheard.remove(sender);
        }
        if (state.data.isBehind() && !header.isPrimary()) {
            heard.add(sender);
        }
    }

    /** The newest message of a node is a heartbeat. The nodes of its gossip are known now. */
    public void told(Node sender, BusMessage.Heartbeat heartbeat) {
        if (!state.data.isInDoubt()) {
            return;
        }
        BusHeader.Stamp stamp = heartbeat.header().stamp();
        if (stamp == null || (stamp.answered() > askedFrom && !stamp.sure())) {
            answered.add(sender);
        }
        survey.told(heartbeat, ReplicationStatus.NO_EPOCH);
        vouched |= heartbeat.extension(PingExtension.Vouched.class) != null;
        for (PingExtension extension : heartbeat.extensions()) {
            Node member = extension instanceof PingExtension.ShardMember(NodeId id) ? state.node(id) : null;
            if (member != null && member != state.myself && member.dataReceivedMs == 0) {
                unheard.add(member);
            }
        }
    }

    /** To be called after every input. A primary that has lost its slots to another owner stops waiting for its replicas. */
    void step() {
        if (state.data.isPresumed() && (!state.myself.ownsSlots() || hasAnswers())) {
            state.data.accept(isAlone());
        } else if (state.data.isBehind() && state.myself.isReplica()) {
            state.data.steppedDown();
            announceEnd();
        } else if (state.data.isBehind() && !leadsData() && !state.data.recalls()) {
            serve();
        } else if (state.data.isBehind() && heard.stream().anyMatch(this::canReplace)) {
            messages.admitFailure();
        }
    }

    /** A primary without slots has acknowledged writes, too, if a slot moves key by key. */
    private boolean leadsData() {
        return state.myself.ownsSlots()
                || (state.myself.isPrimary() && state.settings.replicas().writeQuorum() && state.open.mayHaveKeys());
    }

    private boolean canReplace(Node replica) {
        Node me = state.myself;
        return replica.primary == me && state.records.hasMore(replica, me) && !replica.isFailing() && !replica.is(NodeFlag.NOFAILOVER);
    }

    void tick() {
        if (!state.data.isBehind()) {
            return;
        }
        List<Node> awaited = awaited();
        if (isWaitOver()) {
            state.out.log(whole ? Output.Level.NOTICE : Output.Level.WARNING,
                    "No replica has more data than this master: it serves what it has");
            serve();
        } else if (!awaited.isEmpty() && state.nowMs - complainedMs >= COMPLAINT_MS) {
            complainedMs = state.nowMs;
            state.warning("Still waiting for node " + awaited.getFirst()
                    + ", which may have more data. If it is lost for good, remove it with CLUSTER FORGET");
        }
    }

    private boolean keepsAllWrites() {
        return state.settings.replicas().writeQuorum() || heardPromise;
    }

    private boolean isWaitOver() {
        if (state.data.recalls() || (keepsAllWrites() && !hasAnswers())) {
            return false;
        }
        return awaited().isEmpty() || (keepsAllWrites() && state.records.own() != null && survey.isProven(state.myself));
    }

    /** Whether a majority of the voters has answered. The only voter needs the answer of another node, unless all have failed. */
    private boolean hasAnswers() {
        return (state.voters.isEmpty() || state.voters.isMajority(node -> node == state.myself || answered.contains(node)))
                && (!answered.isEmpty() || state.nodes().stream().allMatch(node -> node == state.myself || node.isFailing()));
    }

    /** Whether this node knows no other one, or all of them have failed and were not heard since its start. */
    private boolean isAlone() {
        return state.nodes().stream().allMatch(node -> node == state.myself || (node.isFailing() && node.dataReceivedMs == 0));
    }

    private void serve() {
        state.data.accept(isAlone());
        announceEnd();
    }

    private void announceEnd() {
        state.changed();
        messages.endSilence();
        messages.tellGranaryNodes();
    }

    /** The nodes that may have more data than this primary, and must answer or replace it first. */
    public List<Node> awaited() {
        return !state.data.isBehind() ? List.of() : state.nodes().stream()
                .filter(node -> node.primary == state.myself || unheard.contains(node))
                .filter(node -> (!heard.contains(node) || state.records.hasMore(node, state.myself)) && !isLost(node)).toList();
    }

    /** Whether a node has failed and stayed away for so long that this primary no longer waits for its data. */
    private boolean isLost(Node node) {
        long awayMs = vouched && node.dataReceivedMs == 0 ? AWAY_IF_VOUCHED_MS
                : Math.max(4 * state.settings.nodeTimeoutMs(), AWAY_LEAST_MS);
        return node.isFailing() && !keepsAllWrites() && state.nowMs - Math.max(sinceMs, node.dataReceivedMs) > awayMs;
    }
}
