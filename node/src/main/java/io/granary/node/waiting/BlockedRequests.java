package io.granary.node.waiting;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.dispatch.BlockedOnKeys;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.metrics.LoopStatistics;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;

/** All clients of the node that are blocked on keys. Unblocks them when this node no longer serves their keys. */
public final class BlockedRequests implements BlockedOnKeys.Factory {

    private static final String BECAME_REPLICA =
            "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

    private final Set<BlockedRequest> clients = ConcurrentHashMap.newKeySet();
    /** The clients that have to check their keys again at some time. Each is the first of its line. */
    private final Set<BlockedRequest> timed = ConcurrentHashMap.newKeySet();

    @Override
    public BlockedOnKeys create(
            DispatchServices services, LoopStatistics statistics, ByteBufAllocator allocator, RandomGenerator random) {
        return new KeyServing(this, services, statistics, allocator, random);
    }

    /** Lets clients check their keys again if the time for it has come. No lock is held. */
    void wakeDue(Keyspace keyspace, long nowMs) {
        timed.forEach(client -> client.wakeIfDue(keyspace, nowMs));
    }

    /** Whether {@link #wakeDue} has a client to wake at this time. */
    public boolean isDueBy(long unixMs) {
        for (BlockedRequest client : timed) {
            if (client.isDueBy(unixMs)) {
                return true;
            }
        }
        return false;
    }

    boolean isEmpty() {
        return clients.isEmpty();
    }

    void add(BlockedRequest client) {
        clients.add(client);
    }

    void remove(BlockedRequest client) {
        clients.remove(client);
    }

    void timed(BlockedRequest client, boolean is) {
        if (is) {
            timed.add(client);
        } else {
            timed.remove(client);
        }
    }

    /** Disconnects all blocked clients with an error, because this node has become a replica. From any thread. */
    public void followed() {
        clients.forEach(client -> client.disconnect(BECAME_REPLICA));
    }

    /**
     * Redirects the clients of this event loop whose keys this node no longer serves.
     *
     * @param isReplica whether this node is already a replica; if only the view says so, {@link #followed} comes next
     */
    public void redirect(ClusterView view, boolean isReplica) {
        if (isReplica || !view.myself().is(NodeFlag.REPLICA)) {
            clients.stream().filter(BlockedRequest::isOfThisLoop).forEach(client -> client.redirect(view));
        }
    }
}
