package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.condition.BusyScripts;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;

/** The keys that the clients of a node watch, from WATCH to the end of the transaction. */
public final class Watches {

    private final Keyspace keyspace;
    private final BusyScripts busyScripts;
    private final HeapShare share = new HeapShare(HeapLimit.WATCHED_KEYS);

    Watches(Keyspace keyspace, BusyScripts busyScripts) {
        this.keyspace = keyspace;
        this.busyScripts = busyScripts;
    }

    /** Watches a key for a client. The lock of its slot is held. */
    public void watch(Caller caller, SlotStore store, byte[] key, long nowMs) {
        caller.transaction().watch(store, key, nowMs, share);
    }

    /** Forgets the keys that a client watches. */
    public void unwatch(Caller caller) {
        if (caller.transaction().watchedCount() == 0 && !caller.transaction().spoiled()) {
            return;
        }
        caller.transaction().unwatch(keyspace, share, busyScripts::whenFree);
        caller.profile().watched(0);
    }

    /** Ends a client's transaction: drops its queued commands and its watched keys. */
    public void endTransaction(Caller caller) {
        caller.transaction().discard();
        unwatch(caller);
        caller.profile().queued(-1);
        caller.refresh();
    }
}
