package io.granary.gossip.failover;

import io.granary.gossip.BusMessage;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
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
 * How a candidate, or a restarted primary, proves that it has every acknowledged write of its shard.
 *
 * <p>THE RULE. The voters have told the node the record. A node that has the floor has each earlier write. Each later acknowledged write is
 * on a majority of the set. So the node has all of them if each majority contains an intact node that is not ahead of it. Only answers
 * count that were asked for after the old primary had lost its lease.
 *
 * <p>THE LAST RESORT. The node also leads if all nodes of the shard have answered, and none is ahead. A shard without a record has only
 * this proof. So has a shard without slots, whose primary needs no lease.
 *
 * <p>REDIS AND VALKEY store config epochs, but no records. Beside them, each record has a config epoch of its own ({@code Leadership}). So
 * a candidate uses its record only if the primary itself has told it in the present config epoch.
 *
 * <p>ROLLED-BACK DIRECTORIES. A node that is only {@link Intact#RESTARTED} may lack writes after all. It counts only among three or more
 * members, and if no reachable node is ahead.
 */
final class Survey {

    private static final long ASK_AGAIN_MS = 100;
    private static final String LOSS = ", so I may lack writes that it has acknowledged. If it is lost for good, CLUSTER FAILOVER FORCE"
            + " makes me the master, and gives up these writes.";

    private final ClusterState state;
    private final Messages messages;
    private final Set<Node> answered = new HashSet<>();

    /** The nodes of the shard that others have named. An unknown member of the record that no voter names was forgotten. */
    private final Set<NodeId> named = new HashSet<>();

    /** Only answers to messages with a greater sequence number count. */
    private long askedFrom = Long.MAX_VALUE;
    private long askAgainMs;

    Survey(ClusterState state, Messages messages) {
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
     * Why this replica may lack acknowledged writes; null if it may stand for election. An election without a prospect would only keep the
     * primary from getting a lease again.
     */
    @Nullable String obstacle(Node primary) {
        if (!isRequired(primary) || holds(primary, Survey::isReachable)) {
            return null;
        }
        ask(primary);
        InSyncRecord record = record(primary);
        if (record == null && state.records.own() != null) {
            return "My master may have excluded me (cluster-write-quorum)" + LOSS;
        }
        if (record != null && !record.set().contains(state.myself.id)) {
            return "My master does not count me for cluster-write-quorum" + LOSS;
        }
        if (record == null ? !primary.behind : !isIntact(record, state.myself, true) || !state.data.position().reaches(record.floor())) {
            return "I was not in step with my master (cluster-write-quorum)" + LOSS;
        }
        return doubtAbout(others(primary).filter(node -> !isReachable(node) || state.records.hasMore(node, state.myself))
                .min(Comparator.comparing(Node::isPrimary)).orElse(primary));
    }

    /** What the operator reads about a {@link #silent} node. */
    static String doubtAbout(Node node) {
        return (node.isPrimary() ? "Master " : "Replica ") + node
                + " may have writes that I lack (cluster-write-quorum). If it is lost for good, send me CLUSTER FAILOVER FORCE.";
    }

    /** Whether the primary is back and keeps its place. */
    boolean yieldsTo(Node primary) {
        return state.records.own() == null ? primary.isBackWithNoLessThan(state.myself.offset)
                : primary.behind && !state.records.hasMore(state.myself, primary);
    }

    /** Another attempt begins, in which no earlier answer counts. */
    void begin() {
        askedFrom = Long.MAX_VALUE;
        answered.clear();
        named.clear();
    }

    /** A heartbeat has arrived during the election in this epoch. */
    void told(BusMessage.Heartbeat heartbeat, long epoch) {
        heartbeat.gossip().stream().filter(entry -> entry.contestedEpoch() == epoch).forEach(entry -> named.add(entry.id()));
        for (PingExtension extension : heartbeat.extensions()) {
            if (extension instanceof PingExtension.ShardMember(NodeId id)) {
                named.add(id);
            }
        }
    }

    /** A node has sent a new message. Redis and Valkey do not say which ping they answer. */
    void heard(Node node) {
        if (node.newest == null || node.newest.answered() > askedFrom) {
            answered.add(node);
        }
    }

    /** Whether this node may lead, now that the primary can acknowledge no further write. If this depends on other nodes, it asks them. */
    boolean isProven(Node primary) {
        Predicate<Node> asked = node -> answered.contains(node) && (node.copy != null || node.isForeign() || state.records.own() == null);
        boolean knowsAll = named.stream().allMatch(id -> state.node(id) != null);
        if (!isRequired(primary) || (knowsAll ? holds(primary, asked) : holdsBySet(primary, asked))) {
            return true;
        }
        if (askedFrom == Long.MAX_VALUE) {
            askedFrom = messages.sequence();
            askAgainMs = state.nowMs;
        }
        ask(primary);
        return false;
    }

    /** A node that has not answered, and may have writes that this node lacks, if possible a replica; null if there is none. */
    @Nullable Node silent(Node primary) {
        return others(primary).filter(node -> isRequired(primary) && !answered.contains(node)).min(Comparator.comparing(Node::isPrimary))
                .orElse(null);
    }

    /** A node that has answered is asked again, because it may have become intact. */
    private void ask(Node primary) {
        if (state.nowMs >= askAgainMs) {
            askAgainMs = state.nowMs + ASK_AGAIN_MS;
            boolean asksVoters = isWholeSet(record(primary));
            Stream<Node> voters = state.voters.all().stream().filter(node -> asksVoters && !answered.contains(node));
            Stream.concat(others(primary), voters).distinct().map(Node::openLink).filter(Objects::nonNull).forEach(messages::inquire);
        }
    }

    /** Whether the last answers of these nodes prove that this node lacks no write. */
    private boolean holds(Node primary, Predicate<Node> asked) {
        return holdsBySet(primary, asked) || others(primary).allMatch(node -> isNotAhead(node, asked));
    }

    private boolean holdsBySet(Node primary, Predicate<Node> asked) {
        InSyncRecord record = record(primary);
        if (record == null) {
            return false;
        }
        boolean foremost = others(primary).filter(Survey::isReachable).allMatch(node -> isNotAhead(node, asked));
        // a restarted primary leaves its place to a replica with more data, which the voters may be electing already
        if (!primary.ownsSlots() || !state.data.position().reaches(record.floor()) || (primary == state.myself && !foremost)) {
            return false;
        }
        // No other node need have the writes of a set of one. But a rolled-back nodes file may hide a later record.
        if (isWholeSet(record) && foremost
                && state.voters.isMajority(node -> node != state.myself && !node.isForeign() && asked.test(node))) {
            return true;
        }
        return !record.isMajority(id -> {
            Node node = state.node(id);
            return node == null || !isIntact(record, node, foremost) || !isNotAhead(node, asked);
        });
    }

    private boolean isWholeSet(@Nullable InSyncRecord record) {
        return record != null && record.set().equals(Set.of(state.myself.id));
    }

    private boolean isIntact(InSyncRecord record, Node node, boolean foremost) {
        Intact intact = state.records.intact(node);
        return intact == Intact.YES || (intact == Intact.RESTARTED && foremost && record.trustsFiles());
    }

    private boolean isNotAhead(Node node, Predicate<Node> asked) {
        return node == state.myself || (asked.test(node) && !state.records.hasMore(node, state.myself));
    }

    /** A primary that is behind counts as failed although it answers. */
    private static boolean isReachable(Node node) {
        return node.openLink() != null && (!node.isFailing() || node.behind);
    }

    /**
     * The other nodes that may have data of this shard. The shard ID of a node that was never heard is a placeholder. A Redis or Valkey
     * replica confirms no write, so it matters only to a primary that has lost some.
     */
    private Stream<Node> others(Node primary) {
        InSyncRecord record = state.records.own();
        String shard = state.myself.shard();
        return state.nodes().stream().filter(node -> node != state.myself).filter(node -> {
            boolean listed = (record != null && record.members().contains(node.id)) || named.contains(node.id);
            boolean hasLeft = node.copy != null && !node.copy.shard().equals(shard);
            boolean matters = !node.isForeign() || primary == state.myself;
            return node == primary || (matters && (node.shard().equals(shard) || (listed && !hasLeft)));
        });
    }
}
