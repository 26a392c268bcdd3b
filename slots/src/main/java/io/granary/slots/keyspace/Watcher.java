package io.granary.slots.keyspace;

/** A client between WATCH and EXEC. It is notified when a watched key changes. */
@FunctionalInterface
public interface Watcher {

    /**
     * Called when the key was changed or removed. The caller is the thread that has changed the key, and it holds the slot's
     * lock. Returns whether the client has to learn of further changes.
     */
    boolean touched(KeyState before, KeyState after);
}
