package io.granary.node.features.following;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the replication progress of a slot: the reserved key {@code __granary:following:{tag}}, with the number of the copy and
 * the position of the last step. It is stored with the data, in the first database of the target. Not thread-safe.
 */
public final class Marker {

    /** The positions of the steps of a snapshot are below this one, and those of the log are not. */
    public static final long FIRST_OF_LOG = 1L << 62;

    /** The slot is being cleared for the copy. */
    static final long CLEARING = StepRefusal.Gap.NOT_CLEARED;

    private static final int BYTES_MAX = 128;
    private static final String SET = "SET";

    private final Command<NodeCall> set;
    private final int database;
    private final MemorySegment text = Arena.ofAuto().allocate(BYTES_MAX);
    private final Request request = new Request();
    private long copyNumber;
    private long position;

    /** @param database the database of the markers, whichever one a step has selected */
    Marker(DispatchServices services, int database) {
        set = Objects.requireNonNull(services.table().find(SET));
        this.database = database;
    }

    /** The number of the copy; 0 if the slot has no marker. */
    long copyNumber() {
        return copyNumber;
    }

    /** The position of the last step; {@link #CLEARING} if the slot was not cleared for the copy yet. */
    long position() {
        return position;
    }

    /** Reads the marker of a slot. Its lock is held. */
    void read(SlotStore store) {
        copyNumber = 0;
        position = CLEARING;
        long record = store.find(ReservedNames.marker(store.slot()));
        if (record != SlotStore.NONE) {
            byte[] value = store.memory().asSlice(store.valueOffset(record), store.valueLength(record)).toArray(ValueLayout.JAVA_BYTE);
            String words = new String(value, StandardCharsets.US_ASCII);
            int space = words.indexOf(' ');
            copyNumber = Long.parseLong(words, 0, space, 10);
            position = Long.parseLong(words, space + 1, words.length(), 10);
        }
    }

    /** Whether the value of a marker shows that its slot has a given step of a copy, or a later one. */
    public static boolean includes(String value, long copyNumber, long position) {
        String copy = copyNumber + " ";
        return value.startsWith(copy) && Long.parseLong(value.substring(copy.length())) >= position;
    }

    /**
     * Writes the marker of the locked slot, as part of the current unit. Returns null, or an error if the node is out of memory. The marker
     * must then be {@linkplain #remove removed}.
     */
    @Nullable String write(BackgroundCommands commands, int slot, long newCopyNumber, long newPosition) {
        request.begin(text);
        int at = add(0, SET.getBytes(StandardCharsets.US_ASCII));
        at = add(at, ReservedNames.marker(slot));
        add(at, (newCopyNumber + " " + newPosition).getBytes(StandardCharsets.US_ASCII));
        int selected = commands.database();
        commands.select(database);
        String error = commands.repeat(set, request);
        commands.select(selected);
        return error;
    }

    /** Removes the marker of the locked slot, as part of the current unit. The slot then needs a new copy. */
    void remove(BackgroundCommands commands, SlotStore store) {
        long record = store.find(ReservedNames.marker(store.slot()));
        if (record != SlotStore.NONE) {
            commands.delete(store, List.of(record));
        }
    }

    private int add(int at, byte[] word) {
        MemorySegment.copy(word, 0, text, ValueLayout.JAVA_BYTE, at, word.length);
        request.add(at, word.length);
        return at + word.length;
    }
}
