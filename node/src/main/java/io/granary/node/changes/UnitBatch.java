package io.granary.node.changes;

import io.granary.resp.Segments;
import io.granary.slots.command.Effects;
import io.granary.slots.command.KeyHashes;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The changes of several units of one event loop, as they will be in the replication log. They are appended there in one piece,
 * because event loops meet at the lock of the log. The locks of all its slots are held until then, so that the log has the
 * changes of each slot in their order.
 */
public final class UnitBatch implements AutoCloseable {
    private static final int BYTES_MAX = 16 * 1024;

    private final int[] slots;
    private final boolean[] knownKeys;
    private final KeyHashes keys = new KeyHashes();
    private final Effects.Sink sink = this::copy;
    /** The latest unit, which knows how to select a database. */
    private @Nullable Effects latest;
    private @Nullable Arena arena;
    private MemorySegment bytes = MemorySegment.NULL;
    private int length;
    private int count;
    private boolean overflown;
    private int databaseBefore;
    private int databaseBehind;

    /** @param unitsMax the most units of a batch */
    public UnitBatch(int unitsMax) {
        slots = new int[unitsMax];
        knownKeys = new boolean[unitsMax];
    }

    /**
     * Adds a unit of one slot, unless it is too large.
     *
     * @param selected the database that is probably selected where the batch will be appended
     * @param clustered whether the unit comes from a keyspace in cluster mode
     */
    public boolean add(Effects unit, int selected, boolean clustered) {
        if (count == slots.length) {
            return false;
        }
        if (arena == null) {
            arena = Arena.ofShared();
            bytes = arena.allocate(BYTES_MAX);
        }
        if (count == 0) {
            databaseBefore = selected;
            databaseBehind = selected;
        }
        int mark = length;
        overflown = false;
        int behind = unit.write(databaseBehind, clustered, sink);
        if (overflown) {
            length = mark;
            return false;
        }
        databaseBehind = behind;
        latest = unit;
        knownKeys[count] = unit.hasKnownKeys() && keys.addAll(unit.keys());
        slots[count++] = unit.slot();
        return true;
    }

    private void copy(MemorySegment source, long offset, long size) {
        if (size > BYTES_MAX - length) {
            overflown = true;
        } else {
            Segments.copy(source, offset, bytes, length, size);
            length += (int) size;
        }
    }

    public int count() {
        return count;
    }

    public int slot(int unit) {
        return slots[unit];
    }

    /** Whether a unit changes no other keys than {@link #keys}. */
    public boolean hasKnownKeys(int unit) {
        return knownKeys[unit];
    }

    public KeyHashes keys() {
        return keys;
    }

    /**
     * Writes all units in the format of the replication stream.
     *
     * @param selected the currently selected database of the stream
     * @return the selected database of the stream after these units
     */
    public int write(int selected, boolean clustered, Effects.Sink to) {
        if (latest != null && databaseBefore != Effects.NO_DATABASE && databaseBefore != selected) {
            latest.select(databaseBefore, clustered, to);
        }
        to.bytes(bytes, 0, length);
        return databaseBehind;
    }

    public void clear() {
        length = 0;
        count = 0;
        keys.clear();
    }

    @Override
    public void close() {
        if (arena != null) {
            arena.close();
            arena = null;
            bytes = MemorySegment.NULL;
        }
    }
}
