package io.granary.slots.keyspace;

/** Is shown each record that is about to expire or to be evicted, while the lock of its slot is held. */
@FunctionalInterface
public interface RemovalLog extends StoreVisitor {

    /** Publishes the removals since the last call. The locks of all their slots are still held. */
    default void flush() {
        // A log that publishes each removal at once has nothing left.
    }
}
