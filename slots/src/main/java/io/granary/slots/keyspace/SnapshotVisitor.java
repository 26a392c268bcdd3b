package io.granary.slots.keyspace;

/**
 * Receives the records of a snapshot. It sees each record once, as it was at the cut.
 *
 * <p>The slot of the record is locked during a call. The caller is the thread that walks through the snapshot, or a writer that
 * is about to change the record. Calls for slots that do not share a stripe may run at the same time. A call must copy the record
 * and return. It must not do I/O, throw an exception or change a store. It must not take a lock that another thread holds while
 * it takes a slot's lock.
 */
public interface SnapshotVisitor {

    /**
     * @param database the number that the record's database had at the cut
     * @param notes what clients had set for the keys of the store. They are not those of the store if it was flushed after the cut
     * @param record a record of the store; it may have expired, and the visitor decides what to do in this case
     */
    void visit(int database, SlotStore store, NotedKeys notes, long record);

    /** The visitor of large values. Large values are not passed to {@link #visit}. */
    default LargeValueVisitor largeValues() {
        throw new IllegalStateException("this snapshot takes no large values");
    }

    /**
     * The length of the longest string that is passed to {@link #visit}, at least {@link CutString#PIECE_BYTES}. The visitor of large
     * values gets longer ones in pieces.
     */
    default int wholeStringBytesMax() {
        return Integer.MAX_VALUE;
    }

    /**
     * Called when a slot-by-slot snapshot reaches a slot. The snapshot does not include later changes to this slot. The slot is
     * locked.
     *
     * @param keys the number of keys of the slot in the snapshot's first database
     */
    default void reached(int slot, long keys) {}

    /** Called when a slot-by-slot snapshot has shown all data of a slot. The slot is locked. */
    default void passed(int slot) {}

    /** Asks the owner of the snapshot to abort it, because a writer needs the memory of the old values. Slots are locked. */
    default void giveWay() {}

    /**
     * Whether the walk may show further records now. Records that writers are about to change are shown even if this method
     * returns false.
     */
    default boolean ready() {
        return true;
    }
}
