package io.granary.node.transaction;

import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.KeyState;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.Watcher;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The transaction of one client: the commands since MULTI and the watched keys. Only the client's event loop uses it, except
 * for {@link WatchedKey#touched}. Other threads call that method while they hold the lock of the changed slot.
 */
public final class Transaction {

    /** What a watched key takes on the heap beside two copies of its name, about, in bytes. */
    private static final int WATCHED_KEY_BYTES = 384;

    private final CommandQueue queue = new CommandQueue();
    private final Map<Name, WatchedKey> watched = new LinkedHashMap<>();
    private final List<StripeLock> kept = new ArrayList<>();
    private int database;
    private boolean open;
    private boolean broken;
    private boolean running;
    private volatile boolean spoiled;

    /** The name of a key and its database. */
    private record Name(int database, ByteBuffer key) {}

    /**
     * A watched key. If the key had already expired when WATCH ran, but was not deleted yet, the client sees it as missing.
     * Then its deletion is no change, and neither is another expired key in its place (SWAPDB).
     */
    public final class WatchedKey implements Watcher {

        private final int database;
        private final int slot;
        private final byte[] key;
        private boolean expired;
        /** Whether the client no longer watches the key. Changes may still be reported for a moment. */
        private volatile boolean forgotten;

        WatchedKey(int database, int slot, byte[] key) {
            this.database = database;
            this.slot = slot;
            this.key = key;
        }

        public int slot() {
            return slot;
        }

        @Override
        public boolean touched(KeyState before, KeyState after) {
            if (after != KeyState.LIVE && (expired || before == KeyState.ABSENT)) {
                expired = after == KeyState.EXPIRED;
                return true;
            }
            if (!forgotten) {
                spoiled = true;
            }
            return false;
        }
    }

    /** Between MULTI and EXEC or DISCARD. */
    public boolean open() {
        return open;
    }

    public void begin() {
        open = true;
    }

    /** Whether a command could not be queued, so that EXEC must be refused. */
    public boolean broken() {
        return broken;
    }

    /** Notes that a command could not be queued. */
    public void breakOff() {
        if (open) {
            broken = true;
        }
    }

    /** Whether EXEC is running the queue now. */
    public boolean running() {
        return running;
    }

    public void running(boolean now) {
        running = now;
    }

    /** Takes over a lock that a script of the transaction has taken for a key that it has not declared. */
    public void keepLocked(StripeLock lock) {
        kept.add(lock);
    }

    /** Releases these locks. The changes of the transaction are in the log. */
    public void unlockKept() {
        while (!kept.isEmpty()) {
            kept.removeLast().unlock();
        }
    }

    public CommandQueue queue() {
        return queue;
    }

    /** The database after the commands in the queue, which may have selected another one; unknown if the queue is empty. */
    public int database() {
        return database;
    }

    public void database(int selected) {
        database = selected;
    }

    /** Memory held by queued commands, in bytes. */
    public long bytes() {
        return queue.bytes();
    }

    /** Ends the transaction and frees what was queued; watched keys stay watched. */
    public void discard() {
        queue.clear();
        open = false;
        broken = false;
    }

    // ---- watched keys ----

    public Collection<WatchedKey> watched() {
        return watched.values();
    }

    public int watchedCount() {
        return watched.size();
    }

    /** Watches a key; the lock of its slot is held. */
    public void watch(SlotStore store, byte[] key, long nowMs, HeapShare share) {
        Name name = new Name(store.database(), ByteBuffer.wrap(key));
        if (watched.containsKey(name)) {
            return;
        }
        HeapRoom.take(share, cost(key));
        WatchedKey added = new WatchedKey(store.database(), store.slot(), key);
        added.expired = KeyState.of(store, key, nowMs) == KeyState.EXPIRED;
        store.clients().watch(key, added);
        watched.put(name, added);
    }

    private static long cost(byte[] key) {
        return WATCHED_KEY_BYTES + 2L * key.length;
    }

    /** Whether a watched key has expired since WATCH but was not deleted yet. The locks of all watched keys are held. */
    public boolean watchedKeyExpired(Keyspace keyspace, long nowMs) {
        for (WatchedKey each : watched.values()) {
            SlotStore store = keyspace.store(each.database, each.slot);
            if (!each.expired && KeyState.of(store, each.key, nowMs) == KeyState.EXPIRED) {
                return true;
            }
        }
        return false;
    }

    /**
     * Ends the watch of all keys and forgets whether any of them has changed. Takes their locks.
     *
     * @param whenFree runs a short task that takes a lock: at once, or after the busy script that holds the lock has ended
     */
    public void unwatch(Keyspace keyspace, HeapShare share, Consumer<Runnable> whenFree) {
        for (WatchedKey each : watched.values()) {
            each.forgotten = true;
            whenFree.accept(() -> remove(each, keyspace));
            share.give(cost(each.key));
        }
        watched.clear();
        spoiled = false;
    }

    private static void remove(WatchedKey watched, Keyspace keyspace) {
        StripeLock lock = keyspace.lock(watched.slot);
        lock.lock();
        try {
            keyspace.store(watched.database, watched.slot).clients().unwatch(watched.key, watched);
        } finally {
            lock.unlock();
        }
    }

    /** Lets EXEC run nothing, as if a watched key had changed. */
    public void spoil() {
        spoiled = true;
    }

    /** Whether a watched key has changed. */
    public boolean spoiled() {
        return spoiled;
    }
}
