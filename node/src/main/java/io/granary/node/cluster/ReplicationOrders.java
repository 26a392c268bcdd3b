package io.granary.node.cluster;

import io.granary.gossip.DataChange;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;
import java.util.function.Consumer;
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
    void reelected(long epoch);

    /** The in-sync set of this shard, or the rules for it, have changed. {@code machine} takes the resulting inputs, on any thread. */
    void inSyncChanged(InSyncState state, Consumer<Input> machine);

    /** Called after a promotion, when clients see this node as a primary. */
    void promoted();

    /** Called when clients see that slots of this node have another owner. */
    void replaced();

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
    boolean takeLeaseUse();

    /** Sets the listener for clients that have begun to wait for a lease that rests. */
    void onLeaseNeeded(Runnable told);

    /** Notes whether the lease ends because no client writes. */
    void leaseRests(boolean on);

    /** Sets how long a client waits for the lease at most. Called now and then. */
    void patience(long ms);

    /** Finds out what the files of this node contain, before they are loaded. Called once. */
    void inspectFiles();

    /** Whether the inspected files are those of an orderly shutdown. */
    boolean hasWholeFiles();

    void dataChanged(DataChange change);

    /** Lets no new write to these slots begin, except writes of earlier orders. A view that shows these slots follows. */
    void freeze(SlotSet slots);

    /** Allows writes to all other slots again, according to the view that is shown now. */
    void thaw(SlotSet slots);
}
