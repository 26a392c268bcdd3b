package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Input;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A node's data and its replication. The data is a list of writes. A replica repeatedly fetches the new writes of its primary. If the
 * two histories differ, it copies the whole list. The data is lost with the process, except for the part that was saved.
 */
final class SimulatedReplication {

    /** The longest delay until a replica has a write of its primary, and the longest duration of a fetch. */
    private static final long LAG_MS_MAX = 10;
    private static final long NEVER = -1;

    private final SimulatedNode node;
    private final Timeline timeline;
    private final SimulatedNetwork network;
    private final RandomGenerator random;
    private List<Long> writes = new ArrayList<>();
    private Output.Follow following;
    /** Whether the node has fetched data from its current primary. */
    private boolean linked;
    private boolean stuck;
    /** The maximum number of writes that the node may fetch for now. */
    private int limit = Integer.MAX_VALUE;
    private boolean paused;
    private boolean behind;
    private boolean durable;
    private long heardMs;
    private long awaited = -1;
    private int life;
    /** The number of sessions. A new one begins with each process and each change of the primary. */
    private int sessions;
    /** The rules of {@code cluster-promise}; null without that directive. */
    private SimulatedQuorum quorum;
    /** The number of writes that were certainly saved; -1 if that is random. */
    private int saved = -1;
    /** The config epoch in which the history of the data began, and the number of writes before it. */
    private long historyEpoch = ReplicationStatus.NO_EPOCH;
    private int historyStart;

    /** The terms of the log, by the number of writes before each. */
    private TreeMap<Integer, Long> terms = new TreeMap<>(Map.of(0, 0L));

    SimulatedReplication(SimulatedNode node, Timeline timeline, SimulatedNetwork network, RandomGenerator random) {
        this.node = node;
        this.timeline = timeline;
        this.network = network;
        this.random = random;
    }

    /** The process has ended. Only data on disk or in the last save is left, which is often nothing. */
    void forget() {
        int kept = saved >= 0 ? saved : random.nextBoolean() ? random.nextInt(writes.size() + 1) : 0;
        saved = -1;
        life++;
        sessions++;
        if (!durable) {
            writes = new ArrayList<>(writes.subList(0, kept));
            historyEpoch = ReplicationStatus.NO_EPOCH;
            historyStart = kept;
            terms.tailMap(kept, false).clear();
        }
        following = null;
        paused = false;
        behind = false;
        awaited = -1;
        if (quorum != null) {
            quorum.forget();
        }
    }

    /** From now on, the node acknowledges a write only when enough replicas have it. */
    void waitsForReplicas(SimulatedQuorum rules) {
        quorum = rules;
    }

    /** Updates the write quorum after a while, or after a change of the node's role. */
    void look(ClusterView view) {
        if (quorum != null && view != null) {
            quorum.look(view);
        }
    }

    /** Whether the node may acknowledge the write at this index. */
    boolean isSafe(int index) {
        return quorum == null || quorum.covers(index + 2);
    }

    /** The name of the current session between the node and its primary. */
    String session() {
        return Integer.toString(sessions);
    }

    /** Saves all data. The next process of this node starts with it. */
    void save() {
        saved = writes.size();
    }

    /** The next process of this node starts without data. */
    void saveNothing() {
        saved = 0;
    }

    /** Sets whether all data survives the end of the process. */
    void durable(boolean isDurable) {
        durable = isDurable;
        beginHistory(0);
    }

    /** As {@link #durable}, in the middle of a history. */
    void syncs(boolean on) {
        durable = on;
    }

    /** The process restarts after a crash. It cannot know whether it lacks data, and must not serve replicas before {@link #serve}. */
    void startBehind() {
        behind = true;
    }

    /** Allows the node to serve the data that it has. */
    void serve() {
        behind = false;
    }

    /** The node has begun to lead. Only durable data keep the epoch of their history across a restart here. */
    void beginHistory(long epoch) {
        historyEpoch = epoch;
        historyStart = writes.size();
        terms.put(historyStart, epoch);
    }

    long term() {
        return writes.isEmpty() ? ReplicationStatus.NO_EPOCH : terms.lastEntry().getValue();
    }

    /** Appends an entry that changes no data. Returns false while writes are paused. */
    boolean ask() {
        return !paused && writes.add(random.nextLong());
    }

    /** Whether this replica knows that it counts for the write quorum. */
    boolean counts() {
        return node.inSync().isInSync(node.id());
    }

    /** Whether the node has this write at this index. */
    boolean has(int index, long id) {
        return writes.size() > index && writes.get(index) == id;
    }

    /** Whether the node has data from this primary. */
    boolean follows(SimulatedNode primary) {
        return linked && aims(primary);
    }

    /** Whether the node is a replica of this primary, with or without data. */
    boolean aims(SimulatedNode primary) {
        return following != null && following.primary().equals(primary.id());
    }

    boolean isPaused() {
        return paused;
    }

    /** Sets whether the replication from the primary is stuck although the network works. */
    void stuck(boolean isStuck) {
        stuck = isStuck;
    }

    /** Limits the number of writes that the node can have after a fetch. */
    void limit(int count) {
        limit = count;
    }

    /** All writes in the data, in order. */
    List<Long> writes() {
        return writes;
    }

    boolean isPrimary() {
        return following == null;
    }

    /** Whether the node accepts writes. */
    boolean isWritable() {
        return following == null && !paused && !behind;
    }

    void write(long id) {
        writes.add(id);
    }

    /** The offset of an empty log is 1, so that a synced replica never reports 0. */
    long offset() {
        return writes.size() + 1L;
    }

    ReplicationStatus status() {
        long silenceMs = following == null ? 0 : heardMs < 0 ? Long.MAX_VALUE : timeline.nowMs() - heardMs;
        return new ReplicationStatus(
                offset(), historyEpoch, silenceMs, true, following == null || linked,
                new ReplicationStatus.Log(term(), durable ? offset() : -1, false));
    }

    void promote() {
        behind = false;
        following = null;
        awaited = -1;
        life++;
    }

    void follow(Output.Follow primary) {
        boolean another = following == null || !following.primary().equals(primary.primary());
        heardMs = following == null ? NEVER : heardMs;
        following = primary;
        behind = false;
        linked &= !another;
        sessions += another ? 1 : 0;
        life++;
        fetch(life);
    }

    private void fetch(int ofLife) {
        timeline.in(1 + random.nextLong(LAG_MS_MAX), () -> {
            if (ofLife == life) {
                fetchNow();
                fetch(ofLife);
            }
        });
    }

    private void fetchNow() {
        if (stuck || node.fate() != SimulatedNode.Fate.RUNNING) {
            return;
        }
        SimulatedNode primary = network.nodeAt(following.host(), following.port());
        if (primary == null || primary.fate() != SimulatedNode.Fate.RUNNING || primary.replication().behind
                || !network.connects(node, primary)) {
            return;
        }
        List<Long> theirs = primary.replication().writes;
        // two histories have the same write at the same index only if all earlier writes are equal
        boolean continues = writes.isEmpty() || primary.replication().has(writes.size() - 1, writes.getLast());
        if (primary.replication().quorum != null) {
            primary.replication().quorum.fetched(node, continues ? offset() : 0, !linked || !continues);
        }
        if (continues) {
            int missing = theirs.size() - writes.size();
            // a replica that was disconnected may catch up in several steps
            int piece = quorum == null || random.nextBoolean() ? missing : random.nextInt(missing + 1);
            int taken = Math.clamp(limit - writes.size(), 0, piece);
            List<Long> more = theirs.subList(writes.size(), writes.size() + taken);
            writes.addAll(more);
        } else {
            writes = new ArrayList<>(theirs);
        }
        if (writes.size() >= primary.replication().historyStart) {
            historyEpoch = primary.replication().historyEpoch;
        }
        terms = new TreeMap<>(primary.replication().terms.headMap(writes.size(), true));
        linked = true;
        heardMs = timeline.nowMs();
        if (awaited >= 0 && offset() >= awaited) {
            awaited = -1;
            node.give(new Input.Replicated(status()));
        }
    }

    void await(long offset) {
        awaited = offset;
    }

    /** Pauses writes. Running writes end before the node reports the pause. */
    void pause(long forMs) {
        paused = true;
        int ofLife = life;
        timeline.in(1, () -> {
            if (ofLife == life && paused) {
                node.give(new Input.WritesPaused(offset()));
            }
        });
        timeline.in(forMs, () -> {
            if (ofLife == life) {
                paused = false;
            }
        });
    }

    void resume() {
        paused = false;
    }
}
