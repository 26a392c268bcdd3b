package io.granary.node.slotmigration;

import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A slot migration as a primary of Redis 8.4 describes it to its replicas:
 * {@code name:source:target:operation:state:first-last first-last ...}.
 *
 * @param imports whether the primary is importing the slots and does not own them yet
 */
record RedisTask(String name, boolean imports, SlotSet slots) {

    private static final CommandException INVALID = Errors.err("Failed to handle master task");
    private static final Set<String> ENDED = Set.of("completed", "failed", "canceled");
    private static final int OPERATION = 3;
    private static final int STATE = 4;
    private static final int SLOTS = 5;

    /** Parses the text. Returns null if it is empty: then the primary has no running migration. */
    static @Nullable RedisTask of(String text) {
        if (text.isEmpty()) {
            return null;
        }
        String[] parts = text.split(":");
        if (parts.length <= SLOTS) {
            throw INVALID;
        }
        boolean imports = parts[OPERATION].equals("import") && !ENDED.contains(parts[STATE]);
        SlotSet slots = SlotRanges.parse(parts[SLOTS]);
        if (slots == null) {
            throw INVALID;
        }
        return new RedisTask(parts[0], imports, slots);
    }
}
