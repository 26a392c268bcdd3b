package io.granary.node.transaction;

import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.Watcher;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The transaction of one client: the commands since MULTI and the watched keys. Only the client's event loop changes it. */
public final class Transaction {

    private final CommandQueue queue = new CommandQueue();
    private final List<StripeLock> kept = new ArrayList<>();
    private int database;
    private boolean open;
    private boolean broken;
    private boolean running;
    private volatile boolean spoiled;
    private volatile @Nullable Watcher watcher;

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

    /** The watched keys; null before the first WATCH. */
    public @Nullable Watcher watcher() {
        return watcher;
    }

    /** Replaces the watched keys, and forgets whether any of the old ones has changed. */
    public void watcher(@Nullable Watcher keys) {
        watcher = keys;
        spoiled = false;
    }

    public int watchedCount() {
        Watcher keys = watcher;
        return keys == null ? 0 : keys.size();
    }

    /** Whether a watched key has expired since WATCH but was not deleted yet. The locks of all watched keys are held. */
    public boolean watchedKeyExpired(long nowMs) {
        Watcher keys = watcher;
        return keys != null && keys.hasExpiredKey(nowMs);
    }

    /** Lets EXEC run nothing, as if a watched key had changed. */
    public void spoil() {
        spoiled = true;
    }

    /** Whether a watched key has changed. */
    public boolean spoiled() {
        Watcher keys = watcher;
        return spoiled || (keys != null && keys.isSpoiled());
    }
}
