package io.granary.modules.search.index;

import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StoreVisitor;
import java.lang.foreign.MemorySegment;

/** The keys that indexes can have: those of one slot, or those of all slots of a node. */
interface IndexedKeys {

    /** The definitions of the indexes. */
    Catalog catalog();

    /** Whether a key contains the definitions. */
    boolean isCatalog(MemorySegment key, long offset, int length);

    default boolean hasManySlots() {
        return false;
    }

    /** The store in which a key lies, or would lie. The key does not change until this method is called again. */
    SlotStore storeOf(MemorySegment key, int length);

    /** Releases the lock that {@link #storeOf} may have taken. */
    default void release() {
        // the caller holds the lock of a single slot
    }

    /** A store whose heap the indexes may use. */
    SlotStore home();

    /** The number of keys. */
    long size();

    /**
     * Visits at least {@code count} keys from a cursor on, or all remaining ones if there are fewer. Returns the cursor for the next call;
     * 0 at the end.
     */
    long scan(long cursor, int count, StoreVisitor visitor);
}
