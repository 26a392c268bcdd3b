package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;
import java.util.function.LongConsumer;

/** The gossip machine's orders and questions about replication. The methods are called on the bus thread, so they must not wait. */
interface ReplicationOrders {

    /** The current state of replication. */
    ReplicationStatus status();

    /**
     * Makes this node a primary, after earlier orders and before later ones. {@code done} is called when that is complete, on any
     * thread.
     */
    void promote(long epoch, Runnable done);

    /** This primary has been elected anew, against a replica that may have begun a history of its own. */
    default void reelected(long epoch) {}

    /** A majority has stored this config epoch of this primary, so that the write quorum may go on without silent replicas. */
    default void epochConfirmed(long epoch) {}

    /** The host of a node has begun or ceased to refuse connections. */
    default void refuses(NodeId node, boolean on) {}

    /** Called after a promotion, when clients see this node as a primary. */
    default void promoted() {}

    /** Called when clients see that slots of this node have another owner. */
    default void replaced() {}

    /**
     * Makes this node a replica of that primary, after earlier orders and before later ones. {@code port} is the primary's port for
     * clients.
     */
    void follow(NodeId primary, String host, int port);

    /** Pauses writes. Calls {@code told} with the final replication offset once no write is running, on any thread. */
    void pauseWrites(long forMs, LongConsumer told);

    void resumeWrites();

    /** Allows acknowledgements of writes until a moment of the monotonic clock. */
    void lease(long untilNanos);

    /** Allows acknowledgements of writes without a time limit. */
    void leaseForEver();

    /** Forbids acknowledgements of writes, including writes that were made before. */
    void leaseLost();

    /** Whether clients have written since the last call, or wait for the lease. */
    default boolean takeLeaseUse() {
        return true;
    }

    /** Sets the listener for clients that have begun to wait for a lease that rests. */
    default void onLeaseNeeded(Runnable told) {}

    /** Notes whether the lease ends because no client writes. */
    default void leaseRests(boolean on) {}

    /** Sets how long a client waits for the lease at most. Called now and then. */
    void patience(long ms);

    /** This node has restarted without knowing another one, so it asks none whether its data are the latest. */
    default void restartedAlone() {}

    /** Whether this node started without a part of its data. Called once. */
    default boolean startedBehind() {
        return false;
    }

    /** Lets a primary serve the data with which it has started, and its replicas too: no other node has more. */
    default void serveBehind(boolean alone) {}

    /** Sets whether the data of this node may be those of another shard, and whether its nodes file still says so. */
    default void newcomer(boolean on, boolean onDisk) {}

    /** Lets replicas copy the data of this node: it waits for no node that has more. */
    default void admitReplicas() {}

    /** Lets no new write to these slots begin, except writes of earlier orders. A view that shows these slots follows. */
    void freeze(SlotSet slots);

    /** Allows writes to all other slots again, according to the view that is shown now. */
    void thaw(SlotSet slots);
}
