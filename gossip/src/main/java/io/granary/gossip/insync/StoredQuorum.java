package io.granary.gossip.insync;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationStatus;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The write quorum of a primary whose voters store its in-sync set. A write needs a majority of the set, including the primary. It runs
 * outside the state machine, on the threads that receive the acknowledgements, one at a time.
 *
 * <p>CHANGING THE SET. From the start of a change, writes need a majority of both sets. The primary appends an entry to its log, whose end
 * is the <em>floor</em>. When a majority of the new set has reached the floor, the primary proposes the record. When the voters have stored
 * it, the old set is dropped. A candidate may read a proposal, so a proposal is never withdrawn. No step needs the old set.
 *
 * <p>A TERM starts with such a change, and no write is acknowledged before it completes. Its first entry makes the logs of a majority
 * supersede those of all earlier terms, like the no-op of a new leader in Raft. Only a primary that has never had a replica needs no
 * record.
 *
 * <p>{@link InSyncPolicy} chooses the set. With {@code cluster-promise zones}, each write also needs a replica in another zone.
 */
public final class StoredQuorum {

    private static final LogPosition NO_FLOOR = new LogPosition(ReplicationStatus.NO_EPOCH, Long.MAX_VALUE);
    private static final NodeId NO_NODE = new NodeId("0".repeat(NodeId.LENGTH));
    private static final InSyncRecord NO_RECORD = new InSyncRecord("", ReplicationStatus.NO_EPOCH, 0, Set.of(), Set.of(), LogPosition.NONE);

    private final QuorumContext context;
    private final @Nullable NodeId predecessor;
    private NodeId me = NO_NODE;
    private Map<NodeId, Intact> copies = Map.of();

    /** The stored record. Before the first one of the term, the record from which this primary derives its set. */
    private InSyncRecord current = NO_RECORD;

    /** Whether no candidate can read a record that precedes {@link #current}, or that belongs to another primary. */
    private boolean active;

    /** The record of the running change; null if there is none. */
    private @Nullable InSyncRecord next;
    private boolean proposed;

    /** Whether the shard has a record, or a proposal. */
    private boolean recorded;
    private long term = ReplicationStatus.NO_EPOCH;
    private Set<NodeId> inOtherZones = Set.of();
    private boolean hasNewReplicas;

    /** The last reported commit offset; -1 before the first. */
    private long commitOffset = -1;

    /** @param predecessor the primary that this node has replaced, or null */
    public StoredQuorum(QuorumContext context, @Nullable NodeId predecessor) {
        this.context = context;
        this.predecessor = predecessor;
    }

    /** Starts and advances changes of the set. Called periodically, and with each new state. */
    public void update(ClusterView view, InSyncState state) {
        copies = state.copies();
        if (!state.mandate().leads()) {
            begin(NO_NODE, NO_RECORD);
            publish();
            return;
        }
        // CLUSTER RESET and the split of a shard change these IDs
        if (!me.equals(view.myself().id()) || !current.shard().equals(view.myself().shard())) {
            Set<NodeId> all = view.nodes().stream().filter(node -> node.shard().equals(view.myself().shard())).map(NodeView::id)
                    .collect(Collectors.toSet());
            begin(view.myself().id(), new InSyncRecord(view.myself().shard(), ReplicationStatus.NO_EPOCH, 0, all, all, LogPosition.NONE));
        }
        adopt(state);
        if (!recorded && !active && view.nodes().stream().filter(node -> node.shard().equals(current.shard())).count() == 1) {
            current = new InSyncRecord(current.shard(), term, 0, Set.of(me), Set.of(me), LogPosition.NONE);
            active = true;
        }
        Set<NodeId> online = context.followers();
        inOtherZones = online.stream().filter(view::isInOtherZone).collect(Collectors.toSet());
        InSyncRecord wanted = choose(view, state);
        if (!proposed && (next == null || !hasSameNodes(next, wanted))) {
            next = active && (hasSameNodes(current, wanted) || term == ReplicationStatus.NO_EPOCH) ? null : wanted;
        }
        // in this order: each write after the floor needs the new set
        publish();
        setFloor();
        // a replica has no position before the first entry of the log
        hasNewReplicas = hasNewReplicas && !online.isEmpty() && !context.requestAcks();
        acknowledged();
    }

    private void begin(NodeId myself, InSyncRecord first) {
        me = myself;
        current = first;
        active = first.set().size() == 1;
        next = null;
        proposed = false;
        recorded = false;
        term = ReplicationStatus.NO_EPOCH;
    }

    private void adopt(InSyncState state) {
        InSyncRecord latest = state.latest();
        if (term != state.mandate().term() || (latest != null && !recorded)) {
            term = state.mandate().term();
            current = latest == null || !latest.shard().equals(current.shard()) ? current : latest;
            recorded |= latest != null;
            active &= !recorded;
            next = null;
            proposed = false;
        } else if (next != null && next.equals(state.mandate().stored())) {
            current = next;
            active = true;
            next = null;
            proposed = false;
        }
    }

    /** The record that this primary wants next, without its floor. */
    private InSyncRecord choose(ClusterView view, InSyncState state) {
        InSyncPolicy.Choice choice = new InSyncPolicy(context, view, state, active).choose(current.members(), replicas(), predecessor);
        long version = current.term() == term ? current.version() + 1 : 1;
        return new InSyncRecord(current.shard(), term, version, choice.members(), choice.set(), NO_FLOOR, lastingExclusions(choice));
    }

    /** The members that stay outside the set keep the positions of their exclusion. A floor before the log has begun bounds nothing. */
    private Map<NodeId, LogPosition> lastingExclusions(InSyncPolicy.Choice choice) {
        Map<NodeId, LogPosition> exclusions = new HashMap<>();
        for (NodeId member : choice.members()) {
            LogPosition position = current.excludedAt(member);
            if (position != null && !position.isEmpty() && !choice.set().contains(member)) {
                exclusions.put(member, position);
            }
        }
        return exclusions;
    }

    private static boolean hasSameNodes(InSyncRecord one, InSyncRecord other) {
        return one.set().equals(other.set()) && one.members().equals(other.members());
    }

    private void setFloor() {
        InSyncRecord change = next;
        if (change == null || !change.floor().equals(NO_FLOOR) || term == ReplicationStatus.NO_EPOCH) {
            return;
        }
        // the history gets its new term on another thread
        LogPosition before = context.position();
        if ((before.isEmpty() || before.term() >= term) && context.requestAcks()) {
            LogPosition floor = context.position();
            // without an append-only file, the log begins with the first replica
            if (floor.isEmpty() ? change.set().size() == 1 : floor.term() >= term) {
                next = change.withFloor(floor);
            }
        }
    }

    /** Called when a replica has connected. */
    public void connected() {
        hasNewReplicas = true;
    }

    /** Called when a replica has acknowledged an offset. */
    public void acknowledged() {
        InSyncRecord change = next;
        if (change != null && !proposed && !change.floor().equals(NO_FLOOR) && context.makeDurable(change.floor().offset())
                && majorityOffset(change) >= change.floor().offset()) {
            proposed = true;
            recorded = true;
            context.submit(new Input.Proposed(change));
        }
        publish();
    }

    private void publish() {
        long now = !active ? 0 : next == null ? majorityOffset(current) : Math.min(majorityOffset(current), majorityOffset(next));
        if (context.countsOtherZones()) {
            now = Math.min(now, inOtherZones.stream().mapToLong(context::acknowledged).max().orElse(0));
        }
        if (now != commitOffset) {
            commitOffset = now;
            context.onCommit(now);
        }
    }

    /** The offset up to which a majority of a set has the log. */
    private long majorityOffset(InSyncRecord record) {
        long[] offsets = new long[record.set().size()];
        int i = 0;
        for (NodeId node : record.set()) {
            offsets[i++] = node.equals(me) ? Long.MAX_VALUE : context.acknowledged(node);
        }
        Arrays.sort(offsets);
        return offsets[(offsets.length - 1) / 2];
    }

    /** The commit offset, up to which enough replicas have the log; {@code Long.MAX_VALUE} if no replica is needed. */
    public long commitOffset() {
        return commitOffset;
    }

    /** The replicas of both sets. */
    private Set<NodeId> replicas() {
        Set<NodeId> replicas = new HashSet<>(current.set());
        replicas.addAll(next == null ? Set.of() : next.set());
        replicas.remove(me);
        return replicas;
    }

    /** The number of replicas in the stored set of this term. A restarted replica counts when it has caught up. */
    public int counted() {
        return (int) current.set().stream().filter(node -> active && !node.equals(me) && copies.get(node) == Intact.YES).count();
    }

    /** Whether a replica is in one of the sets, so that writes may be waiting for it. */
    public boolean awaits(NodeId replica) {
        return !replica.equals(me) && (current.set().contains(replica) || (next != null && next.set().contains(replica)));
    }

    /** Whether a write would be acknowledged if only these replicas had it. */
    public boolean isMetBy(Predicate<NodeId> replicas) {
        Predicate<NodeId> nodes = replicas.or(me::equals);
        return (!active || current.isMajority(nodes)) && (next == null || next.isMajority(nodes))
                && (!context.countsOtherZones() || inOtherZones.stream().anyMatch(replicas));
    }
}
