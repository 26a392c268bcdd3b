package io.granary.gossip.failover;

import io.granary.gossip.BusMessage;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The proof that a candidate, or a restarted primary, has every acknowledged write of its shard: the counterpart of leader completeness in
 * Raft.
 *
 * <p>RULE. The node has learned the shard's {@link InSyncRecord} from the voters. A node whose log reaches the record's floor has every
 * earlier write. Every later acknowledged write is on a majority of the in-sync set. The node therefore has all writes if every such
 * majority contains an intact node that is not ahead of it. A reply counts only if its request was sent after the old primary had lost its
 * lease.
 *
 * <p>Each such majority includes the primary that has proposed the record, so that primary needs no other node while it is intact.
 *
 * <p>If too few nodes are intact, the replies of the whole set suffice. No other node has confirmed a write after the floor.
 *
 * <p>FALLBACK. The node may also lead if all members have replied, and none is ahead. This is the only proof for a node below the floor,
 * and for a shard without slots, whose primary needs no lease. Without a record, each node of the shard counts as a member. A failed
 * member is not awaited if this node's log reaches the position of its exclusion, because no later write has needed that member.
 *
 * <p>REDIS AND VALKEY store config epochs, but no records. In a mixed cluster, each record therefore has its own config epoch
 * ({@code Leadership}), and a candidate uses its record only if the primary itself has sent it in its current config epoch.
 *
 * <p>ROLLED-BACK DIRECTORIES. A node that is only {@link Intact#RESTARTED} may still lack writes. It counts only if no reachable node
 * is ahead. A node that returns with such writes keeps them ({@code ForgottenReplicas}).
 */
final class CompletenessCheck {

    private static final long RETRY_INTERVAL_MS = 100;
    private static final String MAY_LACK_WRITES = ", so I may lack writes that it has acknowledged.";

    private final ClusterState state;
    private final Messages messages;
    private final Set<Node> replied = new HashSet<>();

    /** The nodes of the shard that other nodes have listed. An unknown member of the record that no voter lists was forgotten. */
    private final Set<NodeId> listedMembers = new HashSet<>();

    /** Only replies to messages with a greater sequence number count. */
    private long startSequence = Long.MAX_VALUE;
    private long nextRetryMs;

    CompletenessCheck(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Whether the primary may have had a write quorum. Otherwise elections are as in Redis. */
    private boolean isRequired(Node primary) {
        return state.records.own() != null || (state.settings.replicas().writeQuorum() && !primary.isForeign());
    }

    /** The record of this shard; null if there is none, or Redis and Valkey may have confirmed a later one. */
    private @Nullable InSyncRecord record(Node primary) {
        boolean current = primary == state.myself || primary.recordEpoch == primary.configEpoch() || !state.hasForeignMember();
        return current ? state.records.own() : null;
    }

    /**
     * Why this replica may lack acknowledged writes; null if it may campaign. An election that it cannot complete would only prevent the
     * primary from renewing its lease.
     */
    @Nullable String ineligibilityReason(Node primary) {
        if (!isRequired(primary) || provesCompleteness(primary, CompletenessCheck::isReachable)) {
            return null;
        }
        query(primary);
        InSyncRecord record = record(primary);
        if (record == null && state.records.own() != null) {
            return "My master may have excluded me (cluster-promise)" + MAY_LACK_WRITES;
        }
        if (record != null && !record.set().contains(state.myself.id)) {
            return "My master does not count me for its write quorum" + MAY_LACK_WRITES;
        }
        if (record == null ? !primary.behind : !isIntact(state.myself, true) || !state.data.position().reaches(record.floor())) {
            return "I was not in sync with my master (cluster-promise)" + MAY_LACK_WRITES;
        }
        return mayBeAheadMessage(others(primary).filter(node -> !isReachable(node) || state.records.hasMore(node, state.myself))
                .min(Comparator.comparing(Node::isPrimary)).orElse(primary));
    }

    /** The message for the operator about an {@link #unresponsive} node. */
    static String mayBeAheadMessage(Node node) {
        return (node.isPrimary() ? "Master " : "Replica ") + node + " may have writes that I lack (cluster-promise).";
    }

    /** Whether the primary has restarted and keeps its role. */
    boolean yieldsTo(Node primary) {
        return state.records.own() == null ? primary.isBackWithNoLessThan(state.myself.offset)
                : primary.behind && !state.records.hasMore(state.myself, primary);
    }

    /** Starts a new attempt, in which no earlier reply counts. */
    void begin() {
        startSequence = Long.MAX_VALUE;
        replied.clear();
        listedMembers.clear();
    }

    /** Handles a heartbeat that has arrived during the election in this epoch. */
    void onHeartbeat(BusMessage.Heartbeat heartbeat, long epoch) {
        heartbeat.gossip().stream().filter(entry -> entry.contestedEpoch() == epoch).forEach(entry -> listedMembers.add(entry.id()));
        for (PingExtension extension : heartbeat.extensions()) {
            if (extension instanceof PingExtension.ShardMember(NodeId id)) {
                listedMembers.add(id);
            }
        }
    }

    /** Handles the newest message of a node. Redis and Valkey do not say to which ping they reply. */
    void onMessage(Node node) {
        if (node.lastStamp == null || node.lastStamp.replyTo() > startSequence) {
            replied.add(node);
        }
    }

    /** Whether this node may lead, now that the primary can acknowledge no further write. Queries the nodes on which that depends. */
    boolean isProven(Node primary) {
        Predicate<Node> hasReplied = node -> replied.contains(node)
                && (node.copy != null || node.isForeign() || state.records.own() == null);
        boolean knowsAll = listedMembers.stream().allMatch(id -> state.node(id) != null || !mayHaveLastCopy(primary, id));
        if (!isRequired(primary) || (knowsAll ? provesCompleteness(primary, hasReplied) : provesByInSyncSet(primary, hasReplied))) {
            return true;
        }
        if (startSequence == Long.MAX_VALUE) {
            startSequence = messages.sequence();
            nextRetryMs = state.nowMs;
        }
        query(primary);
        return false;
    }

    /** A node that has not replied and may have writes that this node lacks, preferably a replica; null if there is none. */
    @Nullable Node unresponsive(Node primary) {
        return others(primary).filter(node -> isRequired(primary) && !replied.contains(node)).min(Comparator.comparing(Node::isPrimary))
                .orElse(null);
    }

    /** A node that has replied is queried again, because it may have become intact since. */
    private void query(Node primary) {
        if (state.nowMs >= nextRetryMs) {
            nextRetryMs = state.nowMs + RETRY_INTERVAL_MS;
            others(primary).map(Node::openLink).filter(Objects::nonNull).forEach(messages::probe);
        }
    }

    /** Whether the last replies of these nodes prove that this node lacks no write. */
    private boolean provesCompleteness(Node primary, Predicate<Node> hasReplied) {
        return provesByInSyncSet(primary, hasReplied) || others(primary).allMatch(node -> isNotAhead(node, hasReplied));
    }

    private boolean provesByInSyncSet(Node primary, Predicate<Node> hasReplied) {
        InSyncRecord record = record(primary);
        if (record == null) {
            return false;
        }
        boolean noneAhead = others(primary).filter(CompletenessCheck::isReachable).allMatch(node -> isNotAhead(node, hasReplied));
        // a restarted primary yields to a replica with more data, which the voters may already be electing
        if (!primary.ownsSlots() || !state.data.position().reaches(record.floor()) || (primary == state.myself && !noneAhead)) {
            return false;
        }
        // the winner of an election may not have synced the writes of its predecessor, so only the author counts alone
        if (primary == state.myself && state.records.isAuthor() && isIntact(primary, noneAhead)) {
            return true;
        }
        Set<NodeId> notAhead = new HashSet<>();
        Set<NodeId> intact = new HashSet<>();
        for (NodeId id : record.set()) {
            Node node = state.node(id);
            if (node != null && isNotAhead(node, hasReplied)) {
                notAhead.add(id);
                if (isIntact(node, noneAhead)) {
                    intact.add(id);
                }
            }
        }
        return (noneAhead && notAhead.equals(record.set())) || !record.isMajority(id -> !intact.contains(id));
    }

    private boolean isIntact(Node node, boolean noneAhead) {
        Intact intact = state.records.intact(node);
        return intact == Intact.YES || (intact == Intact.RESTARTED && noneAhead);
    }

    /**
     * Whether the record does not rule out that a node has confirmed writes that this node lacks. A primary that has never had a replica in
     * its record may have one that runs Redis or Valkey, or that was about to join.
     */
    private boolean mayHaveLastCopy(Node primary, NodeId id) {
        InSyncRecord record = record(primary);
        if (record == null || record.members().size() == 1) {
            return true;
        }
        LogPosition excludedAt = primary.ownsSlots() ? record.excludedAt(id) : null;
        return record.members().contains(id) && (excludedAt == null || !state.data.position().reaches(excludedAt));
    }

    /** Whether a node has failed, and was replaced or has confirmed only writes that this node has. Its data are never awaited. */
    boolean isDispensable(Node primary, Node node) {
        return node.isFailing() && !isReachable(node) && !mayHaveLastCopy(primary, node.id);
    }

    private boolean isNotAhead(Node node, Predicate<Node> hasReplied) {
        return node == state.myself || (hasReplied.test(node) && !state.records.hasMore(node, state.myself));
    }

    /** A primary that is behind counts as failed although it replies. */
    private static boolean isReachable(Node node) {
        return node.openLink() != null && (!node.isFailing() || node.behind);
    }

    /**
     * The other nodes that may have data of this shard. The shard ID of a node that has sent no message is a placeholder. A Redis or Valkey
     * replica confirms no writes, so it matters only to a primary that has lost some.
     */
    private Stream<Node> others(Node primary) {
        InSyncRecord record = state.records.own();
        String shard = state.myself.shard();
        return state.nodes().stream().filter(node -> node != state.myself).filter(node -> {
            boolean listed = (record != null && record.members().contains(node.id)) || listedMembers.contains(node.id);
            boolean hasLeft = node.copy != null && !node.copy.shard().equals(shard);
            boolean matters = (!node.isForeign() || primary == state.myself) && !isDispensable(primary, node);
            return node == primary || (matters && (node.shard().equals(shard) || (listed && !hasLeft)));
        });
    }
}
