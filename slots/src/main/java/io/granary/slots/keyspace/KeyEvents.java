package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of all keys of a keyspace. The events of each slot arrive in the order of its changes. WATCH does not use them, but
 * {@link WatchedKeys}, because it needs only the events of single keys.
 */
public final class KeyEvents {

    /** Passes events on to the follower of the key's store. A read that does not find its key is no change. */
    private static final KeyEventListener FOLLOWERS = new KeyEventListener() {

        @Override
        public void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event) {
            KeyFollower follower = store.follower();
            if (follower == null || "keymiss".equals(event)) {
                return;
            }
            if (SlotStore.EVICTED.equals(event)) {
                follower.evicted(key, offset, length);
            } else {
                follower.changed(key, offset, length);
            }
        }

        @Override
        public void fieldsChanged(SlotStore store, MemorySegment key, long offset, int length, String event, List<byte[]> fields) {
            KeyFollower follower = store.follower();
            if (follower != null) {
                follower.fieldsChanged(event, fields);
            }
        }
    };

    private volatile KeyEventListener[] listeners = {};
    private volatile boolean followed;
    private volatile boolean fieldsWanted;

    KeyEvents() {}

    public synchronized void add(KeyEventListener listener) {
        KeyEventListener[] more = Arrays.copyOf(listeners, listeners.length + 1);
        more[listeners.length] = listener;
        listeners = more;
    }

    /** Removes a listener. Another thread may still be calling it. */
    public synchronized void remove(KeyEventListener listener) {
        List<KeyEventListener> fewer = new ArrayList<>(List.of(listeners));
        fewer.remove(listener);
        listeners = fewer.toArray(KeyEventListener[]::new);
    }

    /** Whether there are any listeners. Without listeners, an event costs no more than this check. */
    public boolean wanted() {
        return listeners.length > 0;
    }

    /**
     * Tells the followers of all stores of changes from now on ({@link SlotStore#follower}). A node without search indexes has no
     * followers.
     */
    public synchronized void follow() {
        if (!followed) {
            add(FOLLOWERS);
            followed = true;
            fieldsWanted = true;
        }
    }

    /** Whether any store has ever had a follower. */
    public boolean areFollowed() {
        return followed;
    }

    /** Sets whether clients want the names of changed fields. Followers always get them. */
    public synchronized void wantFields(boolean on) {
        fieldsWanted = on || followed;
    }

    /** Whether the fields of hashes are reported, too. This costs a copy of the name of each changed field. */
    public boolean fieldsWanted() {
        return fieldsWanted;
    }

    void fieldsChanged(SlotStore store, MemorySegment key, long offset, int length, String event, List<byte[]> fields) {
        for (KeyEventListener listener : listeners) {
            listener.fieldsChanged(store, key, offset, length, event, fields);
        }
    }

    void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event) {
        for (KeyEventListener listener : listeners) {
            listener.happened(store, key, offset, length, event);
        }
    }

    /** See {@link KeyEventListener#replaced}. */
    public void replaced(SlotStore store, MemorySegment key, long offset, int length, boolean typeChanged) {
        for (KeyEventListener listener : listeners) {
            listener.replaced(store, key, offset, length, typeChanged);
        }
    }

    void emptied(SlotStore store) {
        for (KeyEventListener listener : listeners) {
            listener.emptied(store);
        }
    }
}
