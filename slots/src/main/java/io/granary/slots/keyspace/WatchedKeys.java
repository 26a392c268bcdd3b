package io.granary.slots.keyspace;

import io.granary.resp.Request;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Function;

/**
 * The watched keys of one store, each with the clients that watch it. A client leaves at the first change that spoils its transaction,
 * so further writes do not pay for it. Guarded by the slot's lock.
 */
public final class WatchedKeys {

    /** The length of the longest key that clients can watch. */
    static final int KEY_BYTES_MAX = Request.COPY_BYTES_MAX;

    /** Up to so many watchers of a key are in a list, which takes less of the heap than a set. */
    private static final int LISTED_MAX = 8;

    private final Map<ByteBuffer, Collection<Watcher>> watchers = new HashMap<>();

    /** Adds a watcher. If it already watches the key, nothing changes. */
    public void add(byte[] key, Watcher watcher) {
        ByteBuffer name = ByteBuffer.wrap(key.clone());
        Collection<Watcher> ofKey = watchers.computeIfAbsent(name, _ -> new ArrayList<>(1));
        if (!ofKey.contains(watcher)) {
            ofKey.add(watcher);
        }
        if (ofKey instanceof ArrayList && ofKey.size() > LISTED_MAX) {
            watchers.put(name, new LinkedHashSet<>(ofKey));
        }
    }

    public void remove(byte[] key, Watcher watcher) {
        ByteBuffer name = ByteBuffer.wrap(key);
        Collection<Watcher> ofKey = watchers.get(name);
        if (ofKey != null && ofKey.remove(watcher) && ofKey.isEmpty()) {
            watchers.remove(name);
        }
    }

    /** Whether a client watches the key. */
    boolean holds(byte[] key) {
        return watchers.containsKey(ByteBuffer.wrap(key));
    }

    public boolean isEmpty() {
        return watchers.isEmpty();
    }

    /** Notifies all clients that watch the key. */
    void touched(byte[] key, KeyState before, KeyState after) {
        watchers.computeIfPresent(ByteBuffer.wrap(key), (_, ofKey) -> tell(ofKey, before, after) ? ofKey : null);
    }

    /** Notifies the watchers of all keys, except for keys that existed neither before nor after the change. */
    void touchedAll(Function<byte[], KeyState> before, Function<byte[], KeyState> after) {
        watchers.entrySet().removeIf(entry -> {
            KeyState was = before.apply(entry.getKey().array());
            KeyState is = after.apply(entry.getKey().array());
            return (was != KeyState.ABSENT || is != KeyState.ABSENT) && !tell(entry.getValue(), was, is);
        });
    }

    /** Returns whether a watcher is left. */
    private static boolean tell(Collection<Watcher> ofKey, KeyState before, KeyState after) {
        ofKey.removeIf(watcher -> !watcher.touched(before, after));
        return !ofKey.isEmpty();
    }
}
