package io.granary.slots.keyspace;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The clients that watch keys of one store (WATCH), or wait for them (BLPOP). A key need not exist for that. The caller holds the slot's
 * lock.
 */
public final class ClientsOfKeys {

    private final SlotStore store;
    private final Database database;
    private @Nullable WatchedKeys watched;
    private @Nullable BlockingKeys waiting;

    ClientsOfKeys(SlotStore store, Database database) {
        this.store = store;
        this.database = database;
    }

    // -- clients that watch keys

    /** The roster to which a {@link Watcher} adds its keys. */
    Roster watchers(TableMemory memory) {
        if (watched == null) {
            watched = new WatchedKeys(memory, new Roster(memory));
        }
        return watched.roster();
    }

    /** Removes an entry from this roster. */
    void unwatch(long entry) {
        Objects.requireNonNull(watched).roster().remove(entry);
        if (watched.isEmpty()) {
            watched = null;
        }
    }

    /** The watched keys, or null if there are none. */
    @Nullable WatchedKeys watched() {
        return watched;
    }

    void watched(@Nullable WatchedKeys keys) {
        watched = keys;
    }

    // -- clients that wait for keys

    /** Adds a client behind all other clients that wait for its keys. If there is no memory, it throws and changes nothing. */
    public void await(KeyWaiter waiter, TableMemory memory) {
        BlockingKeys all = waiting == null ? new BlockingKeys(memory) : waiting;
        int keys = all.keys();
        int keysWithoutValue = all.keysWithoutValue();
        all.add(waiter);
        waiting = all;
        database.stats.awaited(waiting.keys() - keys, waiting.keysWithoutValue() - keysWithoutValue);
    }

    /** Removes a client that no longer waits. */
    public void stopAwaiting(KeyWaiter waiter) {
        if (waiting != null) {
            int keys = waiting.keys();
            int keysWithoutValue = waiting.keysWithoutValue();
            waiting.remove(waiter);
            database.stats.awaited(waiting.keys() - keys, waiting.keysWithoutValue() - keysWithoutValue);
            if (waiting.isEmpty()) {
                waiting = null;
            }
        }
    }

    /** Makes the clients that wait for a key look at it again. */
    public void wake(MemorySegment key, long offset, int length) {
        if (waiting != null && length <= WatchedKeys.KEY_BYTES_MAX) {
            wake(key.asSlice(offset, length).toArray(BYTE));
        }
    }

    /** As the other method, for a name on the heap. */
    public void wake(byte[] key) {
        if (waiting != null && waiting.holds(key)) {
            database.ready(store, ByteBuffer.wrap(key));
        }
    }

    /** The first of the waiting clients that have the same terms as this one; null if there is none. */
    public @Nullable KeyWaiter firstLike(KeyWaiter waiter) {
        return waiting == null ? null : waiting.first(waiter.keys().getFirst(), waiter.demand());
    }

    @Nullable BlockingKeys waiting() {
        return waiting;
    }

    /**
     * Takes over the clients that waited in another store. This store replaces the other one, and may contain the keys that the
     * clients wait for.
     */
    void waiting(@Nullable BlockingKeys others) {
        waiting = others;
        if (others != null) {
            others.forEachKey(key -> database.ready(store, ByteBuffer.wrap(key)));
        }
    }

    // -- changes

    /** A client may concern itself with any key of this length. */
    private boolean mayConcern(int keyLength) {
        return (watched != null || waiting != null) && keyLength <= WatchedKeys.KEY_BYTES_MAX;
    }

    /** Reports a completed change of a key. */
    void changed(MemorySegment key, long offset, int length) {
        if (mayConcern(length)) {
            byte[] bytes = key.asSlice(offset, length).toArray(BYTE);
            if (watched != null && watched.holds(bytes)) {
                watched.touched(bytes, KeyState.LIVE, state(bytes));
                if (watched.isEmpty()) {
                    watched = null;
                }
            }
            wake(bytes);
        }
    }

    /** The key of a record that is about to be removed, if its removal has to be {@link #removed reported}; otherwise null. */
    byte @Nullable [] nameOf(long record) {
        return mayConcern(store.keyLength(record)) ? store.key(record) : null;
    }

    /** Reports that a key has expired or was evicted. */
    void removed(byte @Nullable [] key) {
        if (key != null) {
            if (watched != null) {
                watched.touched(key, KeyState.LIVE, KeyState.ABSENT);
            }
            wake(key);
        }
    }

    /** Reports that all keys are about to be removed. */
    void removingAll() {
        if (watched != null) {
            watched.touchedAll(this::state, _ -> KeyState.ABSENT);
        }
        if (waiting != null) {
            waiting.forEachKey(key -> database.ready(store, ByteBuffer.wrap(key)));
        }
    }

    private KeyState state(byte[] key) {
        return store.find(key) == SlotStore.NONE ? KeyState.ABSENT : KeyState.LIVE;
    }
}
