package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.gossip.Output;
import io.granary.slots.Slot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * No acknowledged write is lost. If all replicas of a shard had a write when it was acknowledged, each later primary of the
 * shard has it, as long as the primary or an in-sync replica with the write is alive. There is one exception: if the primary
 * has lost its data, a replica that has only the data of a file waits ten seconds for its siblings, and no longer. A primary
 * acknowledges no write after its successor has won the election, even if it has not heard of the election. Writes from
 * before an agreed pause are excepted, because the successor has them.
 */
final class NoAcknowledgedWriteLost implements Invariant {

    private record Write(int index, long id) {}

    /** A node won the election of a shard. {@code inherited} are the writes that it had. */
    private record Election(SimulatedNode winner, long epoch, Set<Long> inherited) {}

    /** The history of one shard. Its nodes always stay the same. */
    private static final class Shard {
        private final int slot;
        private final List<SimulatedNode> members;
        private final List<Write> onAll = new ArrayList<>();
        private final List<Write> acknowledged = new ArrayList<>();
        private final Deque<Election> elections = new ArrayDeque<>();

        Shard(int slot, List<SimulatedNode> members) {
            this.slot = slot;
            this.members = members;
        }
    }

    private static final long PATIENCE_MS = 10_000;

    private final List<Shard> shards = new ArrayList<>();

    /** The nodes that were elected with only the data of a file. */
    private final Set<SimulatedNode> fromFile = new HashSet<>();
    /** Whether every elected node must have all acknowledged writes, without exceptions. */
    private boolean always;
    /** Whether a node in another zone must have each write that is acknowledged. */
    private boolean acrossZones;
    private long acknowledged;
    private long acknowledgedOnAll;

    /** Each of the first {@code primaries} nodes is the primary of a shard. The other nodes are their replicas, in turn. */
    NoAcknowledgedWriteLost(List<SimulatedNode> nodes, int primaries) {
        for (int i = 0; i < primaries; i++) {
            List<SimulatedNode> members = new ArrayList<>();
            for (int j = i; j < nodes.size(); j += primaries) {
                members.add(nodes.get(j));
            }
            shards.add(new Shard(Slot.COUNT * i / primaries, members));
        }
    }

    /** Removes all exceptions, because a cluster with a write quorum must never lose an acknowledged write. */
    void always() {
        always = true;
    }

    /** From now on, an acknowledgement means that a node in another zone has the write. */
    void acrossZones() {
        acrossZones = true;
    }

    int shards() {
        return shards.size();
    }

    int slot(int shard) {
        return shards.get(shard).slot;
    }

    List<SimulatedNode> members(int shard) {
        return shards.get(shard).members;
    }

    long acknowledged() {
        return acknowledged;
    }

    /** The number of acknowledged writes of each shard; only after {@link #always}. */
    List<Integer> acknowledgedByShard() {
        return shards.stream().map(shard -> shard.acknowledged.size()).toList();
    }

    /** A test is about to lose the acknowledged writes of a shard on purpose. */
    void forgive(int shard) {
        shards.get(shard).acknowledged.clear();
    }

    long acknowledgedOnAll() {
        return acknowledgedOnAll;
    }

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (output instanceof Output.Promote && node.replication().status().silenceMs() == Long.MAX_VALUE) {
            fromFile.add(node);
        }
    }

    @Override
    public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
        boolean leads = view.myself().isPrimary();
        long epoch = leads ? view.myself().configEpoch() : 0;
        for (Shard shard : shards) {
            if (before == null) {
                // an election does not count if the winner forgot it before another node heard of it
                shard.elections.removeIf(election -> election.winner == node && election.epoch > epoch);
            }
            Election last = shard.elections.peekLast();
            if (leads && view.isMine(shard.slot) && (last == null || epoch > last.epoch)) {
                shard.elections.addLast(new Election(node, epoch, Set.copyOf(node.replication().writes())));
                if (always) {
                    hasAll(shard, node);
                }
                if (last != null && last.winner != node) {
                    boolean waited = fromFile.remove(node);
                    lacksNothing(shard, node, last.winner, "is elected", member -> waited && isOutOfReach(view, member, nowMs));
                }
            }
        }
    }

    /** A client gets the acknowledgement of its write. {@code onAll}: all replicas had the write. */
    void acknowledges(SimulatedNode node, int number, int index, long id, boolean onAll) {
        Shard shard = shards.get(number);
        long epoch = node.view().myself().configEpoch();
        Election last = shard.elections.peekLast();
        boolean before = node.replication().isPaused() && last != null && last.inherited.contains(id);
        if (last != null && last.epoch > epoch && !before) {
            Invariant.violated("%s acknowledges a write of shard %d in epoch %d, and %s was elected in epoch %d",
                    node, number, epoch, last.winner, last.epoch);
        }
        lacksNothing(shard, node, node, "serves", _ -> false);
        // a replica may end between its acknowledgement and that of the primary
        if (acrossZones && shard.members.stream().noneMatch(member -> !member.settings().zone().equals(node.settings().zone())
                && (member.replication().has(index, id) || !member.isAlive()))) {
            Invariant.violated("%s acknowledges the write at %d, which no node in another zone has", node, index);
        }
        acknowledged++;
        if (always) {
            hasLatest(shard, node);
            shard.acknowledged.add(new Write(index, id));
        }
        if (onAll) {
            acknowledgedOnAll++;
            shard.onAll.add(new Write(index, id));
        }
    }

    /** A primary may also have come back and serve without an election. */
    private static void hasLatest(Shard shard, SimulatedNode primary) {
        if (!shard.acknowledged.isEmpty()) {
            Write latest = shard.acknowledged.getLast();
            if (!primary.replication().has(latest.index, latest.id)) {
                Invariant.violated("%s serves without the acknowledged write at %d", primary, latest.index);
            }
        }
    }

    private static void hasAll(Shard shard, SimulatedNode winner) {
        for (Write write : shard.acknowledged) {
            if (!winner.replication().has(write.index, write.id)) {
                Invariant.violated("%s is elected without the acknowledged write at %d", winner, write.index);
            }
        }
    }

    private static boolean isOutOfReach(ClusterView view, SimulatedNode member, long nowMs) {
        NodeView seen = view.node(member.id());
        return seen != null && nowMs - seen.pongReceivedMs() >= PATIENCE_MS;
    }

    private static void lacksNothing(
            Shard shard, SimulatedNode node, SimulatedNode leader, String what, Predicate<SimulatedNode> excused) {
        for (int i = shard.onAll.size() - 1; i >= 0; i--) {
            Write write = shard.onAll.get(i);
            if (node.replication().has(write.index, write.id)) {
                // a node that has this write also has all earlier ones
                return;
            }
            for (SimulatedNode member : shard.members) {
                boolean inStep = member == leader || member.replication().follows(leader);
                if (member.isAlive() && inStep && member.replication().has(write.index, write.id) && !excused.test(member)) {
                    Invariant.violated("%s %s without the write at %d, which all had and %s has", node, what, write.index,
                            member);
                }
            }
            shard.onAll.remove(i);
        }
    }
}
