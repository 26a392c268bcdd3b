package io.granary.gossip;

import io.granary.gossip.insync.QuorumContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The connections and the log of a primary. */
public final class FakeReplicas implements QuorumContext {
    public final Map<NodeId, Long> acknowledged = new HashMap<>();
    public final Set<NodeId> silent = new HashSet<>();
    public int minReplicas;
    public long offset = 100;
    public long term;
    public long syncedOffset = Long.MAX_VALUE;
    public final List<Input> submitted = new ArrayList<>();

    @Override
    public Set<NodeId> followers() {
        return acknowledged.keySet();
    }

    @Override
    public long acknowledged(NodeId replica) {
        return acknowledged.getOrDefault(replica, 0L);
    }

    @Override
    public boolean countsOtherZones() {
        return false;
    }

    @Override
    public boolean isUnresponsive(NodeId replica) {
        return silent.contains(replica);
    }

    @Override
    public long minReplicas() {
        return minReplicas;
    }

    @Override
    public boolean isCaughtUp(NodeId replica) {
        return acknowledged(replica) >= offset && !isUnresponsive(replica);
    }

    @Override
    public LogPosition position() {
        return new LogPosition(term, offset);
    }

    @Override
    public boolean requestAcks() {
        offset += 10;
        return true;
    }

    @Override
    public boolean makeDurable(long end) {
        return end <= syncedOffset;
    }

    @Override
    public void submit(Input input) {
        submitted.add(input);
    }

    @Override
    public void onCommit(long reached) {
        // the test asks the quorum
    }
}
