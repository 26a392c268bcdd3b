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
import io.granary.gossip.WriteQuorum.Surroundings;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The write quorum of a primary whose voters store its in-sync set. A write needs a majority of the set, including the primary.
 *
 * <p>A CHANGE. From its beginning, writes need both sets. The primary appends an entry to its log, whose end is the floor. When a majority
 * of the new set has the floor, the primary proposes the record. When the voters have stored it, the old set ends. A candidate may read a
 * proposal, so that is never withdrawn. No step needs the old set.
 *
 * <p>A TERM begins with such a change, and no write is acknowledged before. Its first entry makes the logs of a majority outrank those of
 * all earlier terms, as the no-op of a new leader in Raft. Only a primary that has had no replica needs no record.
 *
 * <p>{@link InSyncPolicy} chooses the set. With {@code cluster-write-quorum zones}, each write also needs a replica in another zone.
 */
public final class StoredQuorum {

    private static final LogPosition NO_FLOOR = new LogPosition(ReplicationStatus.NO_EPOCH, Long.MAX_VALUE);
    private static final NodeId NO_NODE = new NodeId("0".repeat(NodeId.LENGTH));
    private static final InSyncRecord NO_RECORD = new InSyncRecord("", ReplicationStatus.NO_EPOCH, 0, Set.of(), Set.of(), LogPosition.NONE);

    private final Surroundings around;
    private final @Nullable NodeId predecessor;
    private NodeId me = NO_NODE;
    private Map<NodeId, Intact> copies = Map.of();

    /** The stored record. Before the first one of the term, the record from which this primary derives its set. */
    private InSyncRecord present = NO_RECORD;

    /** Whether no candidate can read a record that is earlier than {@link #present}, or of another primary. */
    private boolean active;

    /** The record of the running change; null if there is none. */
    private @Nullable InSyncRecord next;
    private boolean proposed;

    /** Whether the shard has a record, or a proposal. */
    private boolean recorded;
    private long term = ReplicationStatus.NO_EPOCH;
    private Set<NodeId> elsewhere = Set.of();
    private boolean newcomers;

    /** The offset that was reported last; -1 if none was. */
    private long reached = -1;

    /** @param predecessor the primary that this node has replaced, or null */
    public StoredQuorum(Surroundings around, @Nullable NodeId predecessor) {
        this.around = around;
        this.predecessor = predecessor;
    }

    /** Begins and continues the changes of the set. To be called regularly, and with each new state. */
    public void look(ClusterView view, InSyncState state) {
        copies = state.copies();
        if (!state.mandate().leads()) {
            begin(NO_NODE, NO_RECORD);
            publish();
            return;
        }
        // CLUSTER RESET and the split of a shard change these IDs
        if (!me.equals(view.myself().id()) || !present.shard().equals(view.myself().shard())) {
            Set<NodeId> all = view.nodes().stream().filter(node -> node.shard().equals(view.myself().shard())).map(NodeView::id)
                    .collect(Collectors.toSet());
            begin(view.myself().id(), new InSyncRecord(view.myself().shard(), ReplicationStatus.NO_EPOCH, 0, all, all, LogPosition.NONE));
        }
        adopt(state);
        if (!recorded && !active && view.nodes().stream().filter(node -> node.shard().equals(present.shard())).count() == 1) {
            present = new InSyncRecord(present.shard(), term, 0, Set.of(me), Set.of(me), LogPosition.NONE);
            active = true;
        }
        Set<NodeId> online = around.followers();
        elsewhere = online.stream().filter(view::isInOtherZone).collect(Collectors.toSet());
        InSyncRecord wanted = choose(view, state);
        if (!proposed && (next == null || !hasSameNodes(next, wanted))) {
            next = active && (hasSameNodes(present, wanted) || term == ReplicationStatus.NO_EPOCH) ? null : wanted;
        }
        // in this order: each write after the floor needs the new set
        publish();
        setFloor();
        // a replica has no position before the first entry of the log
        newcomers = newcomers && !online.isEmpty() && !around.ask();
        acknowledged();
    }

    private void begin(NodeId myself, InSyncRecord first) {
        me = myself;
        present = first;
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
            present = latest == null || !latest.shard().equals(present.shard()) ? present : latest;
            recorded |= latest != null;
            active &= !recorded;
            next = null;
            proposed = false;
        } else if (next != null && next.equals(state.mandate().stored())) {
            present = next;
            active = true;
            next = null;
            proposed = false;
        }
    }

    /** The record that this primary wants next, without its floor. */
    private InSyncRecord choose(ClusterView view, InSyncState state) {
        InSyncPolicy.Choice choice = new InSyncPolicy(around, view, state, active).choose(present.members(), replicas(), predecessor);
        long version = present.term() == term ? present.version() + 1 : 1;
        return new InSyncRecord(present.shard(), term, version, choice.members(), choice.set(), NO_FLOOR);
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
        LogPosition before = around.position();
        if ((before.isEmpty() || before.term() >= term) && around.ask()) {
            LogPosition floor = around.position();
            // without an append-only file, the log begins with the first replica
            if (floor.isEmpty() ? change.set().size() == 1 : floor.term() >= term) {
                next = new InSyncRecord(change.shard(), term, change.version(), change.members(), change.set(), floor);
            }
        }
    }

    /** A replica has connected. */
    public void connected() {
        newcomers = true;
    }

    /** A replica has acknowledged an offset. */
    public void acknowledged() {
        InSyncRecord change = next;
        if (change != null && !proposed && !change.floor().equals(NO_FLOOR) && around.makeDurable(change.floor().offset())
                && reachedBy(change) >= change.floor().offset()) {
            proposed = true;
            recorded = true;
            around.submit(new Input.Proposed(change));
        }
        publish();
    }

    private void publish() {
        long now = !active ? 0 : next == null ? reachedBy(present) : Math.min(reachedBy(present), reachedBy(next));
        if (around.countsOtherZones()) {
            now = Math.min(now, elsewhere.stream().mapToLong(around::acknowledged).max().orElse(0));
        }
        if (now != reached) {
            reached = now;
            around.reached(now);
        }
    }

    /** The offset up to which a majority of a set has the log. */
    private long reachedBy(InSyncRecord record) {
        long[] offsets = new long[record.set().size()];
        int i = 0;
        for (NodeId node : record.set()) {
            offsets[i++] = node.equals(me) ? Long.MAX_VALUE : around.acknowledged(node);
        }
        Arrays.sort(offsets);
        return offsets[(offsets.length - 1) / 2];
    }

    /** The offset up to which enough replicas have the log; the largest number if no replica is needed. */
    public long reached() {
        return reached;
    }

    /** The replicas of both sets. */
    private Set<NodeId> replicas() {
        Set<NodeId> replicas = new HashSet<>(present.set());
        replicas.addAll(next == null ? Set.of() : next.set());
        replicas.remove(me);
        return replicas;
    }

    /** How many replicas are in the stored set of this term. One that has restarted counts when it has caught up. */
    public int counted() {
        return (int) present.set().stream().filter(node -> active && !node.equals(me) && copies.get(node) == Intact.YES).count();
    }

    /** Whether a replica is in one of the sets, so that writes may be waiting for it. */
    public boolean awaits(NodeId replica) {
        return !replica.equals(me) && (present.set().contains(replica) || (next != null && next.set().contains(replica)));
    }

    /** Whether a write would be acknowledged if only these replicas had it. */
    public boolean isMetBy(Predicate<NodeId> replicas) {
        Predicate<NodeId> nodes = replicas.or(me::equals);
        return (!active || present.isMajority(nodes)) && (next == null || next.isMajority(nodes))
                && (!around.countsOtherZones() || elsewhere.stream().anyMatch(replicas));
    }
}
