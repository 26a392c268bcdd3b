package io.granary.slots.keyspace;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.function.Predicate;

/** A key that has changed and that clients wait for. */
public record ReadyKey(SlotStore store, ByteBuffer name) {

    /**
     * Offers the key to its clients in their order, as long as it may have data for them. The caller holds the slot's lock.
     *
     * @param waitsOn runs the command of a client. Returns true if the client still waits. Otherwise it has called {@link
     *     ClientsOfKeys#stopAwaiting}
     */
    @SuppressWarnings("ByteBufferBackingArray") // the name wraps a whole array
    public void serve(long nowMs, Predicate<KeyWaiter> waitsOn) {
        BlockingKeys waiting = store.clients().waiting();
        if (waiting != null) {
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment key = arena.allocateFrom(ValueLayout.JAVA_BYTE, name.array());
                long hash = store.hashOf(key, 0, name.capacity());
                waiting.serve(name.array(), demand -> concerns(store.find(key, 0, name.capacity(), hash), demand, nowMs), waitsOn);
            }
        }
    }

    private boolean concerns(long record, Demand demand, long nowMs) {
        if (record == SlotStore.NONE) {
            return demand.endsWithoutValue();
        }
        // As in Redis, the next command on an expired key deletes it, and the clients stay blocked.
        boolean expired = store.expiry(record) != RecordLayout.NO_EXPIRY && store.expiry(record) < nowMs;
        return !expired && (store.type(record) == demand.type().code || demand.endsWithoutValue());
    }
}
