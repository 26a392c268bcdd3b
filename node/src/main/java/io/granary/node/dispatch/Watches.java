package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.BusyScripts;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.Watcher;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The keys that the clients of a node watch, from WATCH to the end of the transaction. */
public final class Watches {

    private static final int KEYS_PER_STEP = 500;

    private final Keyspace keyspace;
    private final BusyScripts busyScripts;
    private final HeapShare share = new HeapShare(HeapLimit.WATCHED_KEYS);

    Watches(Keyspace keyspace, BusyScripts busyScripts) {
        this.keyspace = keyspace;
        this.busyScripts = busyScripts;
    }

    /** Watches a key for a client. The lock of its slot is held. */
    public void watch(Caller caller, SlotStore store, byte[] key, long nowMs) {
        Watcher watcher = caller.transaction().watcher();
        if (watcher == null) {
            watcher = new Watcher(keyspace);
            caller.transaction().watcher(watcher);
        }
        HeapRoom.take(share, Watcher.cost(key));
        boolean added = false;
        try {
            added = watcher.watch(store, key, nowMs);
        } finally {
            if (!added) {
                share.give(Watcher.cost(key));
            }
        }
    }

    /** Forgets the keys that a client watches. */
    public void unwatch(Caller caller) {
        Watcher watcher = detach(caller);
        if (watcher != null) {
            busyScripts.whenFree(() -> release(watcher, Integer.MAX_VALUE));
        }
    }

    /** Forgets the keys of a closed connection in steps, so that the other clients of its event loop do not wait. */
    void forget(ClientSession session) {
        Watcher watcher = detach(session);
        if (watcher != null) {
            releaseInSteps(watcher, session.channel().eventLoop());
        }
    }

    private static @Nullable Watcher detach(Caller caller) {
        Watcher watcher = caller.transaction().watcher();
        if (watcher != null || caller.transaction().spoiled()) {
            caller.transaction().watcher(null);
            caller.profile().watched(0);
        }
        return watcher;
    }

    private void releaseInSteps(Watcher watcher, EventLoop loop) {
        busyScripts.whenFree(() -> {
            if (!release(watcher, KEYS_PER_STEP) && !loop.isShuttingDown()) {
                loop.schedule(() -> releaseInSteps(watcher, loop), 1, TimeUnit.NANOSECONDS);
            }
        });
    }

    private boolean release(Watcher watcher, int keysMax) {
        boolean done = watcher.release(keysMax);
        if (done) {
            share.give(watcher.cost());
        }
        return done;
    }

    /** Ends a client's transaction: drops its queued commands and its watched keys. */
    public void endTransaction(Caller caller) {
        caller.transaction().discard();
        unwatch(caller);
        caller.profile().queued(-1);
        caller.refresh();
    }
}
