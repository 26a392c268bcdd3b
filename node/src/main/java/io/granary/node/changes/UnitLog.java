package io.granary.node.changes;

import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.KeyHashes;

/**
 * The log of the changes that this node's own commands make. It contains the changes of each slot in their order.
 *
 * <p>A unit is appended while the locks of all its keys are held, so the log must neither wait nor do I/O.
 */
public interface UnitLog {

    /**
     * Whether changes are logged. They are if this node is a primary with a replica, or a replica may reconnect. Each command
     * reads this plain field while it holds the lock of its slot. The field changes only while all locks are held.
     */
    boolean active();

    /** Appends the output of {@link Effects#write} in one piece. Returns the offset after it. The unit has at least one request. */
    long append(Effects unit);

    /**
     * Adds a unit to a batch that is appended later, while the locks of all its keys are still held. Returns false if this unit has to
     * be appended alone.
     */
    default boolean gather(Effects unit, UnitBatch batch) {
        return false;
    }

    /** Appends the units of a batch, which has at least one. Returns the offset after them. */
    default long append(UnitBatch batch) {
        throw new IllegalStateException("this log gathers no units");
    }

    /**
     * Begins a unit that only replicas of a feature level understand. The locks of its slots are held.
     *
     * @param streamed whether the unit comes from this node's primary, and therefore cannot be refused
     * @throws io.granary.slots.command.CommandException if a replica does not have the level
     */
    default void require(FeatureLevel level, boolean streamed) {
        // A log without replicas takes everything.
    }

    /**
     * As {@link #require}, for a unit that only replicas with a certain database of the cluster understand.
     *
     * @param number the number that clients know
     */
    default void requireDatabase(int number, boolean streamed) {
        // A log without replicas takes everything.
    }

    /** Whether the log has a reader of a level: this node's file, or a replica. True if it has no reader yet. */
    default boolean hasReader(FeatureLevel level) {
        return true;
    }

    /** Whether replies may wait for the log. Only then are {@link #endOf} and the {@linkplain Effects#keys keys of units} of use. */
    default boolean tracksChanges() {
        return false;
    }

    /**
     * The offset up to which the log has to be safe before a client may learn what is in a slot. Negative numbers stand for all slots.
     * Returns 0 if no reply waits for the log.
     */
    default long endOf(int slot) {
        return 0;
    }

    /** As {@link #endOf(int)}, for some keys of a slot. */
    default long endOf(int slot, KeyHashes keys) {
        return endOf(slot);
    }

    /** Tells the readers of the log that it has grown. Called once for many units, while no lock is held. */
    void wake();
}
