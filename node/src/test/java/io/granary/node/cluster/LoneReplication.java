package io.granary.node.cluster;

import io.granary.gossip.DataChange;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The replication of a node without data and clients. Every order is complete at once. */
class LoneReplication implements ReplicationOrders {

    @Override
    public ReplicationStatus status() {
        return ReplicationStatus.NONE;
    }

    @Override
    public void promote(long epoch, Runnable done) {
        done.run();
    }

    @Override
    public void follow(NodeId primary, String host, int port) {}

    @Override
    public void pauseWrites(long forMs, LongConsumer told) {
        told.accept(0);
    }

    @Override
    public void resumeWrites() {}

    @Override
    public void lease(long untilNanos) {}

    @Override
    public void leaseForEver() {}

    @Override
    public void leaseLost() {}

    @Override
    public void patience(long ms) {}

    @Override
    public void freeze(SlotSet slots) {}

    @Override
    public void thaw(SlotSet slots) {}

    @Override
    public void reelected(long epoch) {}

    @Override
    public void inSyncChanged(InSyncState state, Consumer<Input> machine) {}

    @Override
    public void promoted() {}

    @Override
    public void replaced() {}

    @Override
    public void onLeaseNeeded(Runnable told) {}

    @Override
    public void leaseRests(boolean on) {}

    @Override
    public void inspectFiles() {}

    @Override
    public void dataChanged(DataChange change) {}

    @Override
    public boolean hasWholeFiles() {
        return true;
    }

    @Override
    public boolean takeLeaseUse() {
        return true;
    }
}
