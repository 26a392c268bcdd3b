package io.granary.node.features.following;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/** Writes the {@link Marker markers} of the slots whose keys a switchover keeps. Not thread-safe. */
public final class KeptSlots implements AutoCloseable {

    /** The position of a slot that belongs to a copy with the keys that it had before. It comes before all steps. */
    public static final long KEPT = 1;

    private final Keyspace keyspace;
    private final BackgroundCommands commands;
    private final Marker marker;

    /** @param commands closed with this object */
    public KeptSlots(DispatchServices services, BackgroundCommands commands) {
        this.commands = commands;
        keyspace = services.keyspace();
        marker = new Marker(services, 0);
    }

    /**
     * Makes the keys of a slot the start of a copy. Returns whether the slot now belongs to this copy.
     *
     * @param unchanged whether the keys are still valid; called while the lock of the slot is held
     */
    public boolean keep(int slot, long copyNumber, BooleanSupplier unchanged) throws IOException {
        boolean[] kept = new boolean[1];
        boolean ran = commands.inSlot(slot, () -> {
            marker.read(keyspace.store(0, slot));
            kept[0] = marker.copyNumber() == copyNumber
                    || (marker.copyNumber() < copyNumber && unchanged.getAsBoolean()
                            && marker.write(commands, slot, copyNumber, KEPT) == null);
        });
        if (!ran) {
            throw new IOException("slot " + slot + " cannot be changed at this moment");
        }
        return kept[0];
    }

    @Override
    public void close() {
        commands.close();
    }
}
