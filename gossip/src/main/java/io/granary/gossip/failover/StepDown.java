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
import io.granary.gossip.state.RecoveryState.NodesFileState;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes a primary that has restarted without all of its data give up its role.
 *
 * <p>PROBLEM. A primary that crashes and restarts at once claims its slots as if nothing had happened, but it is empty or as old as its
 * last snapshot. Its replicas, which have all data, would resynchronize from it and lose their data, too.
 *
 * <p>RULE. While a replica may have more data, such a primary is <em>behind</em>: it serves neither clients nor replicas. It reports this
 * state and its offset to the other Granary nodes. If a replica has more data, they treat the primary as failed: they mark it as PFAIL at
 * once, give it no pledge, and are not bound by their pledges to the crashed process. Redis and Valkey nodes get no reply from which they
 * could conclude that the primary is healthy, and get a FAIL message about it if a replica has more data. The replica thus takes over
 * quickly, and the primary follows it. The primary may have a new address, so it pings all nodes. A replica without more data neither
 * campaigns nor gets votes, even if the primary is marked as failed for another reason: after all nodes of a shard have crashed, the one
 * with the latest snapshot must become the primary. The primary remains a voter, because votes and pledges do not depend on data. Its
 * report about itself counts as a failure report, and its vote for its own replica counts like any other, because a small cluster may have
 * no other voter.
 *
 * <p>PREDECESSORS. This primary may have replaced a stalled primary, and crashed before that node could follow it. The predecessor then has
 * all writes of its own term. It still believes that it is the primary, or the nodes file shows it as a failed node without slots. This
 * primary therefore waits for each failed node of its shard as it does for its replicas.
 *
 * <p>DIVERGENT OFFSETS. The predecessor may also have executed writes after it was replaced. They were never acknowledged, but its offset
 * may exceed that of this primary. Each node therefore also reports the epoch in which its history began. A node with an earlier history is
 * never ahead.
 *
 * <p>A ROLLED-BACK DIRECTORY is indistinguishable from that of the last shutdown. With a write quorum, every primary therefore starts as
 * behind. Its nodes file may lack a replica, so it also waits for the replies of a majority, which list the nodes of its shard. The
 * directory may even predate {@code cluster-promise}. No primary therefore lets its replicas sync before these replies, and it is behind as
 * soon as it receives a message from a node with that setting.
 *
 * <p>IF NO REPLICA TAKES OVER, the primary serves its data once none of these nodes can be ahead of it. Without a write quorum, it also
 * stops waiting for a node that has been down for long. Otherwise it waits indefinitely, because only an operator can decide to discard
 * that node's data (CLUSTER FORGET). A refused connection proves nothing, because the machine may be booting. The wait ends earlier if the
 * replies so far pass the {@link CompletenessCheck}, which also ignores a failed node that has confirmed no further write.
 *
 * <p>TWO OF THREE NODES. Without a write quorum, a normal failover does not wait for a failed node either. With named voters, this primary
 * therefore waits only briefly for such a node if a running node {@linkplain PingExtension.Vouched vouches} for its data.
 */
public final class StepDown {

    private static final long MIN_DOWNTIME_MS = 60_000;
    /** The nodes file may mark a running node as failed. The node has this time to reply. */
    private static final long VOUCHED_DOWNTIME_MS = 1000;
    private static final long LOG_INTERVAL_MS = 10_000;

    private final ClusterState state;
    private final Messages messages;
    private final CompletenessCheck completeness;

    /** The replicas that have sent a message since the start. */
    private final Set<Node> seenReplicas = new HashSet<>();

    /**
     * The nodes without slots that have not reported their role since the start. The nodes file may predate their last change: a node that
     * it shows as a primary, or as a replica of another primary, may have become a replica of this one.
     */
    private final Set<Node> unknownRoles = new HashSet<>();

    /** The nodes that have replied to a message with a sequence number above {@code startSequence}. */
    private final Set<Node> replied = new HashSet<>();
    private long startSequence;

    private boolean sawPromise;
    private boolean vouched;
    private boolean cleanFiles;
    private long sinceMs;
    private long loggedMs;

    public StepDown(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
        this.completeness = new CompletenessCheck(state, messages);
    }

    /** Called when this node starts. {@code cleanShutdown} says whether its files are those of a clean shutdown. */
    public void started(boolean cleanShutdown) {
        cleanFiles = cleanShutdown;
        boolean mayLackWrites = !cleanFiles || requiresDurability();
        state.data.start(mayLackWrites);
        if (mayLackWrites) {
            begin();
        } else if (state.myself.ownsSlots() && !hasMajorityReplied()) {
            state.data.presume();
        }
    }

    /** Enters the state behind, because this node may lack writes that it has acknowledged. */
    void begin() {
        if (!isPrimaryWithData()) {
            return;
        }
        state.data.fallBehind();
        completeness.begin();
        replied.clear();
        vouched = false;
        startSequence = messages.sequence();
        sinceMs = state.nowMs;
        loggedMs = state.nowMs;
        for (Node node : state.nodes()) {
            // a crash may lose the last changes of the nodes file; the majority reports what an older directory lacks
            boolean related = (!cleanFiles && !node.isFailing()) || node.shard().equals(state.myself.shard());
            if (node != state.myself && !node.ownsSlots() && related && !node.witness && !node.is(NodeFlag.HANDSHAKE)) {
                unknownRoles.add(node);
            }
            Link link = node.openLink();
            if (link != null && node.lastStamp != null) {
                messages.probe(link);
            }
        }
        state.changed();
        if (isWaitOver()) {
            serve();
        } else if (cleanFiles) {
            state.notice("This master serves no clients until it knows that no replica has more data (cluster-promise)");
        } else {
            state.warning("This master has started without all of its data: it serves no client while a replica may have more");
        }
    }

    /** Handles the newest message of a node. */
    void onMessage(Node sender, BusHeader header) {
        sawPromise |= header.has(BusHeader.HAS_PROMISE);
        if (state.data.isPresumed() && sawPromise) {
            begin();
        }
        if (state.data.isBehind()) {
            completeness.onMessage(sender);
        }
        // a node that still claims this node's slots is its predecessor, and will follow it once it learns of the failover
        if (!header.isPrimary() || !header.slots().intersects(state.myself.slots())) {
            unknownRoles.remove(sender);
        }
        if (state.data.isBehind() && !header.isPrimary()) {
            seenReplicas.add(sender);
        }
    }

    /** Handles the newest message of a node if it is a heartbeat, after the nodes in its gossip were added to the table. */
    public void onHeartbeat(Node sender, BusMessage.Heartbeat heartbeat) {
        if (!state.data.isInDoubt()) {
            return;
        }
        BusHeader.Stamp stamp = heartbeat.header().stamp();
        if (stamp == null || (stamp.replyTo() > startSequence && !stamp.confirmation())) {
            replied.add(sender);
        }
        completeness.onHeartbeat(heartbeat, ReplicationStatus.NO_EPOCH);
        vouched |= heartbeat.extension(PingExtension.Vouched.class) != null;
        for (PingExtension extension : heartbeat.extensions()) {
            Node member = extension instanceof PingExtension.ShardMember(NodeId id) ? state.node(id) : null;
            if (member != null && member != state.myself && member.dataReceivedMs == 0) {
                unknownRoles.add(member);
            }
        }
    }

    /** Called after every input. A primary that has lost its slots to another owner stops waiting for its replicas. */
    void step() {
        if (state.data.isPresumed() && (!state.myself.ownsSlots() || (hasMajorityReplied() && !awaitsGranaryNode()))) {
            state.data.accept(isAlone());
        } else if (state.data.isBehind() && state.myself.isReplica()) {
            state.data.steppedDown();
            announceEnd();
        } else if (state.data.isBehind() && !isPrimaryWithData() && !state.data.isRecovering()) {
            serve();
        } else if (state.data.isBehind() && seenReplicas.stream().anyMatch(this::canReplace)) {
            messages.announceOwnFailure();
        }
    }

    /** Redis and Valkey do not report {@code cluster-promise}, so their replies do not suffice while a Granary node may still reply. */
    private boolean awaitsGranaryNode() {
        return state.data.nodesFile() == NodesFileState.UNCHECKED && state.hasForeignMember();
    }

    /** A primary without slots has acknowledged writes, too, if a slot migrates key by key. */
    private boolean isPrimaryWithData() {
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
            state.out.log(cleanFiles ? Output.Level.NOTICE : Output.Level.WARNING,
                    "No replica has more data than this master: it serves what it has");
            serve();
        } else if (!awaited.isEmpty() && state.nowMs - loggedMs >= LOG_INTERVAL_MS) {
            loggedMs = state.nowMs;
            state.warning("Still waiting for node " + awaited.getFirst() + ", which may have more data");
        }
    }

    private boolean requiresDurability() {
        return state.settings.replicas().writeQuorum() || sawPromise;
    }

    private boolean isWaitOver() {
        if (state.data.isRecovering() || (requiresDurability() && !hasMajorityReplied())) {
            return false;
        }
        List<Node> awaited = awaited();
        // without a record, the voters have listed the nodes of the shard, and a failed node that they omit belongs to another one
        boolean mayProve = state.records.own() != null ? requiresDurability()
                : state.settings.replicas().writeQuorum() && awaited.stream().allMatch(Node::isFailing);
        return awaited.isEmpty() || (mayProve && completeness.isProven(state.myself));
    }

    /** Whether a majority of the voters has replied. A sole voter needs the reply of another node, unless all have failed. */
    private boolean hasMajorityReplied() {
        return (state.voters.isEmpty() || state.voters.isMajority(node -> node == state.myself || replied.contains(node)))
                && (!replied.isEmpty() || state.nodes().stream().allMatch(node -> node == state.myself || node.isFailing()));
    }

    /** Whether this node knows no other node, or all others have failed and sent nothing since its start. */
    private boolean isAlone() {
        return state.nodes().stream().allMatch(node -> node == state.myself || (node.isFailing() && node.dataReceivedMs == 0));
    }

    private void serve() {
        state.data.accept(isAlone());
        announceEnd();
    }

    private void announceEnd() {
        state.changed();
        messages.replyToForeignNodes();
        messages.broadcastToGranaryNodes();
    }

    /** The nodes that may have more data than this primary, and must first reply or replace it. */
    public List<Node> awaited() {
        return !state.data.isBehind() ? List.of() : state.nodes().stream()
                .filter(node -> node.primary == state.myself || unknownRoles.contains(node))
                .filter(node -> (!seenReplicas.contains(node) || state.records.hasMore(node, state.myself)) && !isLost(node))
                .filter(node -> !completeness.isDispensable(state.myself, node)).toList();
    }

    /** Whether a failed node has been down for so long that this primary no longer waits for its data. */
    private boolean isLost(Node node) {
        long downtimeMs = vouched && node.dataReceivedMs == 0 ? VOUCHED_DOWNTIME_MS
                : Math.max(4 * state.settings.nodeTimeoutMs(), MIN_DOWNTIME_MS);
        return node.isFailing() && !requiresDurability() && state.nowMs - Math.max(sinceMs, node.dataReceivedMs) > downtimeMs;
    }
}
