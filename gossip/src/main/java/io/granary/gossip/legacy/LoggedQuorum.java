package io.granary.gossip.legacy;

import io.granary.gossip.ClusterView;
import io.granary.gossip.CountedReplicas;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.WriteQuorum;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The write quorum of a primary with {@code cluster-write-quorum}: the replicas whose acknowledgements it counts, and
 * the offset up to which enough of them have its replication log. A write is acknowledged only when enough replicas have it. So
 * every replica that is elected has the write, too (see {@link Completeness}).
 *
 * <p>A replica counts once it is in sync with this primary and the replicas were told so in the log. It no longer counts when its next
 * process has connected, because that process may not stand for election before it is in sync again. If it cannot be reached, it continues
 * to count, since it may come back and be elected. This also holds if its host refuses connections, as firewalls do. {@link CountedSets}
 * determines how many replicas must have a write.
 *
 * <p>A new primary begins with the replicas that its predecessor counted, and with the predecessor if that has not failed. All of
 * them must have a write, until each is connected and knows that it counts. Otherwise the new primary would be the only node with
 * the writes of its first moments, while the predecessor is alive and could be elected without them. The predecessor no longer
 * counts if it fails before it has connected.
 *
 * <p>With {@code cluster-write-quorum zones}, only replicas in another availability zone than the primary count, so only they may
 * be elected. If there is none, no write is acknowledged. So the loss of one zone loses no acknowledged write.
 *
 * <p>A {@linkplain Surroundings#isSilent silent} replica does not count for ever. If the voters are named and the other replicas are
 * enough for a write, the set changes as usual. After a new epoch, no replica could take over before it has read a set of that epoch.
 * Otherwise this primary asks for a config epoch in which it has not named the replica ({@link #silentEpoch}), and tells a set without the
 * replica in that epoch. The earlier sets end when the voters have stored the epoch ({@link #epochConfirmed}; see {@link
 * Exclusion}). The replica counts again once it is in sync.
 *
 * <p>A shard of three or more nodes keeps two copies of each write, as with Kafka's {@code min.insync.replicas=2}. If all replicas fall
 * silent together, the fault is probably on the primary's machine, which must not get the only copy. See {@link #keepsTwoCopies}.
 */
public final class LoggedQuorum implements WriteQuorum {

    private final Surroundings around;
    private final Runnable onReached;
    private final CountedSets sets = new CountedSets();
    /** The sessions of the replicas that count. */
    private final Map<NodeId, String> sessions = new HashMap<>();
    /** The replicas that have counted for this primary and still follow it, including the excluded ones. */
    private final Set<NodeId> members = new HashSet<>();
    /** The members that this primary has reached in a session, since the voters last changed. */
    private final Set<NodeId> joined = new HashSet<>();
    private long votersVersion;
    private boolean retiring;
    private Set<NodeId> told = Set.of();
    private long toldEpoch;
    private boolean telling;
    private boolean newcomers;
    /** The primary that this node has replaced; null if it has replaced none since it started. */
    private @Nullable NodeId predecessor;
    /** The connected replicas that are in another zone. */
    private Set<NodeId> elsewhere = Set.of();
    private long seenOffset;
    /** The offset that was reported last; -1 if none was. */
    private long reached = -1;
    private long silentEpoch = ReplicationStatus.NO_EPOCH;

    /** @param onReached called when {@link #reached} has changed */
    public LoggedQuorum(Surroundings around, Runnable onReached) {
        this.around = around;
        this.onReached = onReached;
    }

    /**
     * This node is a primary from now on, or uses the write quorum from now on.
     *
     * @param replaced the primary that this node has replaced; null if it has replaced none since it started: then any of its
     *     replicas may have been counted
     * @param before the replicas that the replaced primary counted, if it has told this node
     */
    public void begin(ClusterView view, @Nullable NodeId replaced, @Nullable CountedReplicas before) {
        NodeId me = view.myself().id();
        predecessor = replaced;
        Set<NodeId> all = new HashSet<>();
        if (replaced == null) {
            view.replicasOf(me).forEach(node -> all.add(node.id()));
        } else {
            all.add(replaced);
            all.addAll(before == null ? Set.of() : before.nodes());
        }
        all.removeIf(node -> node.equals(me) || hasFailed(view, node));
        begin(view, all);
    }

    /** Begins with these replicas. No other one may believe that it counts. */
    public void begin(ClusterView view, Set<NodeId> all) {
        newcomers = true;
        seenOffset = Long.MAX_VALUE;
        sets.begin(all, view.myself().configEpoch());
        publish();
    }

    /** Whether a node is the predecessor, and has failed. */
    private boolean hasFailed(ClusterView view, NodeId node) {
        NodeView known = view.node(node);
        return node.equals(predecessor) && (known == null || known.is(NodeFlag.FAIL));
    }

    /** Sets whether this primary works towards an empty set, with which these rules elect no replica. */
    public void retire(boolean on) {
        retiring = on;
    }

    /** Whether no replica can be elected with a set that this primary has logged. */
    public boolean isRetired() {
        return retiring && counted() == 0 && !telling;
    }

    /** A replica has connected. It may not know the counted replicas, so they are written into the log again. */
    @Override
    public void connected() {
        newcomers = true;
    }

    /** Updates the set of counted replicas. To be called regularly. */
    public void look(ClusterView view) {
        List<Follower> followers = around.followers();
        elsewhere = followers.stream().map(Follower::node).filter(view::isInOtherZone).collect(Collectors.toSet());
        leave(view, followers);
        join(view, followers);
        updateMembers(view);
        Set<NodeId> silent = excludable(view);
        // Only an epoch reliably stops a replica of release 0.4, which cannot be a member while the voters are named.
        boolean othersSuffice = !silent.isEmpty() && view.voters().list().isNamed()
                && sets.areMetBy(node -> sessions.containsKey(node) && !silent.contains(node));
        silentEpoch = othersSuffice ? ReplicationStatus.NO_EPOCH : sets.lastEpochOf(silent);
        boolean excludes = !silent.isEmpty() && silentEpoch < view.myself().configEpoch();
        if (excludes) {
            sessions.keySet().removeAll(silent);
        }
        tell(view, followers, excludes);
        seenOffset = around.offset();
        publish();
    }

    /**
     * The last config epoch in which a silent replica was named, so that this primary needs a later one to exclude it. {@link
     * ReplicationStatus#NO_EPOCH} if no replica is to be excluded, or the others are enough for that.
     */
    public long silentEpoch() {
        return silentEpoch;
    }

    /** A majority has stored this config epoch of this primary. So no replica is elected with a set of an earlier one. */
    public void epochConfirmed(ClusterView view, long epoch) {
        look(view);
        sets.endBefore(epoch);
        look(view);
    }

    @Override
    public void acknowledged() {
        publish();
    }

    @Override
    public long reached() {
        return reached;
    }

    /** How many replicas count. Without any, this primary acknowledges writes alone, unless it {@link #keepsTwoCopies}. */
    public int counted() {
        return sets.nodes().size();
    }

    public boolean counts(NodeId replica) {
        return sets.nodes().contains(replica);
    }

    /** Whether each write needs a replica, also while none counts. This ends when an operator has removed all replicas but one. */
    private boolean keepsTwoCopies() {
        return members.size() > 1;
    }

    @Override
    public boolean awaits(NodeId replica) {
        return counts(replica) || (counted() == 0 && keepsTwoCopies() && members.contains(replica));
    }

    @Override
    public boolean isMetBy(Predicate<NodeId> replicas) {
        return sets.areMetBy(replicas) && (!around.countsOtherZones() || elsewhere.stream().anyMatch(replicas))
                && (counted() > 0 || !keepsTwoCopies() || members.stream().anyMatch(replicas));
    }

    /** The silent replicas; none if writes would be refused without them, too. Then they had better remain able to take over. */
    private Set<NodeId> excludable(ClusterView view) {
        Set<NodeId> silent = sets.nodes().stream().filter(around::isSilent).collect(Collectors.toSet());
        long left = sessions.keySet().stream().filter(node -> !silent.contains(node) && mayCount(view, node)).count();
        long least = Math.max(around.fewestCounted(), around.countsOtherZones() || keepsTwoCopies() ? 1 : 0);
        return retiring || left >= least ? silent : Set.of();
    }

    /** Only a replica that has {@link #joined} stays a member while it is unreachable. So forced failovers and voters end an outage. */
    private void updateMembers(ClusterView view) {
        if (votersVersion != view.voters().list().version()) {
            votersVersion = view.voters().list().version();
            joined.clear();
        }
        sessions.keySet().stream().filter(node -> isReachable(view.node(node))).forEach(joined::add);
        Set<NodeId> counted = sets.nodes();
        members.addAll(counted);
        members.removeIf(node -> {
            NodeView known = view.node(node);
            boolean belongs = known != null && (counted.contains(node) || follows(view, known));
            return !belongs || (!joined.contains(node) && !isReachable(known));
        });
        joined.retainAll(members);
    }

    private static boolean isReachable(@Nullable NodeView node) {
        return node != null && !node.is(NodeFlag.PFAIL) && !node.is(NodeFlag.FAIL);
    }

    private void leave(ClusterView view, List<Follower> followers) {
        Set<NodeId> gone = new HashSet<>();
        for (NodeId node : sets.nodes()) {
            NodeView known = view.node(node);
            Follower follower = follower(followers, node);
            String session = sessions.get(node);
            boolean stays = known != null
                    && (follower != null || (session == null ? mayFollow(view, known) : follows(view, known)));
            boolean another = follower != null && session != null && !session.equals(follower.session());
            if (!stays || another) {
                gone.add(node);
            }
        }
        if (!gone.isEmpty()) {
            sets.remove(gone);
            sessions.keySet().removeAll(gone);
            told = telling ? without(gone) : told;
        }
        sessions.keySet().removeIf(node -> !mayCount(view, node) && !sets.nodes().contains(node));
    }

    /** Whether a replica is where the replicas have to be that count. */
    private boolean mayCount(ClusterView view, NodeId node) {
        return !retiring && (!around.countsOtherZones() || view.isInOtherZone(node));
    }

    private static boolean follows(ClusterView view, NodeView node) {
        return view.myself().id().equals(node.primary());
    }

    /**
     * Whether a node that has not connected to this new primary yet may still do so. Until the node has heard of the new primary, it
     * is the predecessor itself or follows the predecessor.
     */
    private boolean mayFollow(ClusterView view, NodeView node) {
        NodeId primary = node.primary();
        boolean before = primary == null ? node.shard().equals(view.myself().shard()) : primary.equals(predecessor);
        return (follows(view, node) || before) && !hasFailed(view, node.id());
    }

    /** The set that still has to be written into the log, without replicas that no longer count. */
    private Set<NodeId> without(Set<NodeId> gone) {
        return told.stream().filter(node -> !gone.contains(node)).collect(Collectors.toUnmodifiableSet());
    }

    private static @Nullable Follower follower(List<Follower> followers, NodeId node) {
        for (Follower each : followers) {
            if (each.node().equals(node)) {
                return each;
            }
        }
        return null;
    }

    /** Adds the replicas that are in sync, and those that are waited for since this node is a primary, once they are connected. */
    private void join(ClusterView view, List<Follower> followers) {
        for (Follower each : followers) {
            NodeView known = view.node(each.node());
            boolean inStep = around.acknowledged(each.node()) >= seenOffset && known != null && follows(view, known)
                    && mayCount(view, each.node());
            if (inStep || (known != null && sets.nodes().contains(each.node()))) {
                sessions.putIfAbsent(each.node(), each.session());
            }
        }
    }

    /**
     * Writes the counted replicas into the log if they have changed and enough replicas know the previous change. A new primary first
     * waits until each replica that it began with is connected or no longer counts. The first set of an epoch that {@code excludes}
     * replicas waits for neither, because these replicas may never answer.
     */
    private void tell(ClusterView view, List<Follower> followers, boolean excludes) {
        long epoch = view.myself().configEpoch();
        Set<NodeId> counted = sessions.keySet().stream().filter(node -> mayCount(view, node)).collect(Collectors.toUnmodifiableSet());
        boolean complete = excludes || sessions.keySet().containsAll(sets.nodes());
        boolean changed = !counted.equals(told) || epoch != toldEpoch || newcomers;
        if ((excludes && epoch != toldEpoch) || (!telling && complete && sets.settled() && changed)) {
            newcomers = false;
            sets.add(counted, epoch);
            told = counted;
            toldEpoch = epoch;
            telling = true;
            // The new set counts before the replicas know it.
            publish();
        }
        if (telling && around.tell(new CountedReplicas(toldEpoch, told, listeners(followers)))) {
            telling = false;
            sets.told(around.offset());
        }
    }

    /**
     * The sessions that may trust the set that is written now. If a replica was counted in an earlier session, its new session
     * may not.
     */
    private Set<String> listeners(List<Follower> followers) {
        return followers.stream().filter(each -> !told.contains(each.node()) || each.session().equals(sessions.get(each.node())))
                .map(Follower::session).collect(Collectors.toSet());
    }

    private void publish() {
        long now = sets.reached(around::acknowledged);
        if (now == Long.MAX_VALUE && keepsTwoCopies()) {
            // the last counted replica has restarted, and is catching up
            now = members.stream().mapToLong(around::acknowledged).max().orElse(0);
        }
        if (around.countsOtherZones()) {
            now = Math.min(now, elsewhere.stream().mapToLong(around::acknowledged).max().orElse(0));
        }
        if (now != reached) {
            reached = now;
            onReached.run();
        }
    }
}
