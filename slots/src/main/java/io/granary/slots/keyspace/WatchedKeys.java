package io.granary.slots.keyspace;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.resp.Request;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.util.function.Function;

/**
 * The watched keys of one store, each with the entries of its {@link Watcher}s. An entry leaves at the first change that spoils its
 * transaction, so further writes do not pay for it. Guarded by the slot's lock.
 */
record WatchedKeys(TableMemory memory, Roster roster) {

    /** The length of the longest key that clients can watch. */
    static final int KEY_BYTES_MAX = Request.COPY_BYTES_MAX;

    /** Whether a client watches the key. */
    boolean holds(byte[] key) {
        return roster.first(memory.name(key)) != NONE;
    }

    boolean isEmpty() {
        return roster.isEmpty();
    }

    /** Notifies all clients that watch the key. */
    void touched(byte[] key, KeyState before, KeyState after) {
        tell(memory.name(key), before, after);
    }

    /** Notifies the watchers of all keys, except for keys that existed neither before nor after the change. */
    void touchedAll(Function<byte[], KeyState> before, Function<byte[], KeyState> after) {
        roster.forEachName(key -> {
            KeyState was = before.apply(key.bytes());
            KeyState is = after.apply(key.bytes());
            if (was != KeyState.ABSENT || is != KeyState.ABSENT) {
                tell(key, was, is);
            }
        });
    }

    private void tell(Name key, KeyState before, KeyState after) {
        for (long entry = roster.first(key), next; entry != NONE; entry = next) {
            next = roster.next(entry);
            Watcher.touched(this, entry, before, after);
        }
    }
}
