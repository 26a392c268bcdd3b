package io.granary.node.snapshot;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;

/** The facts about a key of an RDB on its way into its store. Instances are reused. */
@SuppressWarnings("NullAway.Init")
final class LoadedKey {

    /** Where the name begins in its memory. */
    int offset;
    int length;
    int valueLength;
    int database;
    int slot;
    ValueType type;
    Encoding form;
    long expiryMs;
    int accessClock;
    boolean blessed;
    /** {@link io.granary.persistence.rdb.MisplacedKeys#isSecondReal} when the key was read. */
    boolean real;
    /** The place in the RDB, for errors. */
    long position;

    // The thread that stores the key sets these.
    SlotStore store;
    long hash;
}
