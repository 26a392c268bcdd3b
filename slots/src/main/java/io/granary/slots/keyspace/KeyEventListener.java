package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Receives the events of keys. The thread that changes a key calls it with the slot's lock held, so it must return at once. */
@FunctionalInterface
public interface KeyEventListener {

    /**
     * @param store the slot and the database of the key
     * @param key holds the key's name; valid during the call
     * @param event the event's name in Redis's keyspace notifications, such as {@code set}, {@code del} or {@code expired}; null
     *     for a change that has no notification
     */
    void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event);

    /** Reports which fields of a hash the latest event of the key concerns. Only if {@link KeyEvents#fieldsWanted}. */
    default void fieldsChanged(SlotStore store, MemorySegment key, long offset, int length, String event, List<byte[]> fields) {}

    /** Reports that a command has replaced the whole value of a key. The command also reports an event of its own. */
    default void replaced(SlotStore store, MemorySegment key, long offset, int length, boolean typeChanged) {}

    /** All keys of a slot were removed at once, without an event for each. */
    default void emptied(SlotStore store) {}
}
