package io.granary.node.features.following;

import io.granary.node.dispatch.DispatchServices;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;

/** The {@link Marker}s of all slots of a cluster, as their owners have reported them. */
public final class SlotMarkers {

    private final long[] copyNumbers = new long[Slot.COUNT];
    private final long[] positions = new long[Slot.COUNT];

    /**
     * The markers of some slots of this node: a line {@code slot copy position} for each slot that has one. Must not be called on an event
     * loop.
     */
    public static String text(DispatchServices services, SlotSet slots) {
        Keyspace keyspace = services.keyspace();
        Marker marker = new Marker(services, 0);
        StringBuilder text = new StringBuilder();
        for (int slot : slots.toArray()) {
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                SlotStore store = keyspace.storeIfPresent(0, slot);
                if (store != null) {
                    marker.read(store);
                    text.append(slot).append(' ').append(marker.copyNumber()).append(' ').append(marker.position()).append('\n');
                }
            } finally {
                lock.unlock();
            }
        }
        return text.toString();
    }

    /** Adds what {@link #text} has written. */
    public void add(String text) {
        text.lines().map(line -> line.split(" ")).forEach(words -> {
            int slot = Integer.parseInt(words[0]);
            copyNumbers[slot] = Long.parseLong(words[1]);
            positions[slot] = Long.parseLong(words[2]);
        });
    }

    /** The number of the copy in a slot; 0 if it has none, or is being cleared. */
    public long copyNumber(int slot) {
        return positions[slot] == Marker.CLEARING ? 0 : copyNumbers[slot];
    }

    /** The position of the last step in a slot. */
    public long position(int slot) {
        return positions[slot];
    }

    /** Whether a slot has lost a step of a copy, and has got no later copy. */
    public boolean lacks(int slot, long copyNumber, long position) {
        return copyNumbers[slot] < copyNumber || (copyNumbers[slot] == copyNumber && positions[slot] < position);
    }
}
