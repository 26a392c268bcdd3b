package io.granary.node.dispatch;

import io.granary.modules.DataTypes;
import io.granary.node.fault.CommandFault;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.compression.CorruptFrameException;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tree.Trees;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the corrupt value that has caused a fault in a command that only reads, or has only read so far. */
final class FailedReads {
    private static final String UNKNOWN_KEY = "the value of one of the keys is damaged"; // released text

    private FailedReads() {}

    /** Marks the corrupt value among the keys of a call, and returns the error for the client. Returns null if there is none. */
    static @Nullable CommandException markCorrupt(NodeCall call, Command<NodeCall> command, RuntimeException fault) {
        boolean reads = command.is(CommandFlag.READONLY);
        // Such a write has changed at most the corrupt value itself. A replica that fails it asks for a full sync.
        boolean beforeWrite = fault instanceof CorruptFrameException && call.changes() == 0;
        if (!(reads || beforeWrite) || fault instanceof CommandFault || ValueCheck.isOfAllocator(fault)) {
            return null;
        }
        SlotStore store = call.store();
        Request request = call.request();
        Set<Long> records = new LinkedHashSet<>();
        command.keys(request, (key, _) -> records.add(store.find(request.bytes(), request.offset(key), request.length(key))));
        records.remove(SlotStore.NONE);
        for (long record : records) {
            if (ValueCheck.marksDamage(DataTypes.KINDS.of(store, record), store, record)) {
                return ValueCheck.error(store, record);
            }
        }
        if (fault instanceof CorruptFrameException) {
            // SORT also reads the keys of its patterns
            return Errors.err(UNKNOWN_KEY);
        }
        // A search in a tree may fail although all elements are there. Snapshots still save such a value, and a load repairs it.
        List<Long> trees = records.stream().filter(store::isLarge).toList();
        if (trees.isEmpty() || !isInvariantOfTree(fault)) {
            return null;
        }
        if (trees.size() > 1) {
            return Errors.err(UNKNOWN_KEY);
        }
        store.notes().markDamaged(trees.getFirst());
        return ValueCheck.error(store, trees.getFirst());
    }

    private static boolean isInvariantOfTree(RuntimeException fault) {
        StackTraceElement[] stack = fault.getStackTrace();
        return fault instanceof IllegalStateException && stack.length > 0
                && stack[0].getClassName().startsWith(Trees.class.getPackageName());
    }
}
