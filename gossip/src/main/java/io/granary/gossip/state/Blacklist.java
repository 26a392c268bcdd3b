package io.granary.gossip.state;

import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * The nodes that an operator has removed with CLUSTER FORGET. Gossip does not add them again for a while, which leaves time to remove them
 * from all other nodes. A full list drops its oldest entry.
 */
public final class Blacklist {

    private static final long FORGET_MS = 60_000;
    private static final long MAX_TTL_MS = 3_600_000;

    /**
     * The maximum number of entries, which equals that of the node table. Without a limit, a faulty peer could fill the memory with
     * invented nodes.
     */
    private static final int MAX_ENTRIES = 4096;

    /** The maximum number of forgotten nodes in one message. */
    private static final int MAX_PER_MESSAGE = 64;

    private final ClusterState state;
    private final LinkedHashMap<NodeId, Long> untilMs = new LinkedHashMap<>();

    /**
     * When this node last completed a handshake with a node. If another node has forgotten the node before that time, it stays
     * in the cluster.
     */
    private final LinkedHashMap<NodeId, Long> metMs = new LinkedHashMap<>();

    public Blacklist(ClusterState state) {
        this.state = state;
    }

    /** Adds a node that an operator has forgotten at this node. */
    public void add(NodeId id) {
        metMs.remove(id);
        put(id, FORGET_MS);
    }

    /**
     * Adds a node that a peer reports as forgotten, for the remaining {@code ttlS} seconds. Returns false if an operator has added the node
     * here again since.
     */
    public boolean add(NodeId id, long ttlS) {
        long leftMs = Math.clamp(ttlS, 0, MAX_TTL_MS / 1000) * 1000;
        if (metMs.containsKey(id) && state.nowMs + leftMs - FORGET_MS <= metMs.get(id)) {
            return false;
        }
        put(id, leftMs);
        return true;
    }

    private void put(NodeId id, long forMs) {
        if (untilMs.size() == MAX_ENTRIES && !untilMs.containsKey(id)) {
            untilMs.pollFirstEntry();
        }
        untilMs.put(id, state.nowMs + forMs);
    }

    /** Called when a handshake with the node has completed. */
    public void met(NodeId id) {
        untilMs.remove(id);
        if (metMs.size() == MAX_ENTRIES) {
            metMs.pollFirstEntry();
        }
        metMs.put(id, state.nowMs);
    }

    public boolean contains(NodeId id) {
        expire();
        return untilMs.containsKey(id);
    }

    public void clear() {
        untilMs.clear();
        metMs.clear();
    }

    List<PingExtension.ForgottenNode> toExtensions() {
        expire();
        return untilMs.entrySet().stream()
                .limit(MAX_PER_MESSAGE)
                .map(entry -> new PingExtension.ForgottenNode(entry.getKey(), (entry.getValue() - state.nowMs) / 1000))
                .toList();
    }

    private void expire() {
        untilMs.values().removeIf(until -> until <= state.nowMs);
        metMs.values().removeIf(met -> state.nowMs - met > FORGET_MS);
    }
}
