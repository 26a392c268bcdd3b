package io.granary.node.features.following.link;

import io.granary.resp.Request;
import io.granary.resp.RequestWriter;
import io.granary.slots.Slot;
import io.granary.slots.command.Command;
import io.granary.slots.packed.NativeBytes;
import java.util.Set;

/** Splits requests whose keys do not depend on each other: DEL, UNLINK, MSET and TS.MADD. */
final class MultiKeySplitter {

    private static final Set<String> NAMES = Set.of("DEL", "UNLINK", "MSET", "MSETNX", "TS.MADD");

    private MultiKeySplitter() {}

    /** Takes the request for one key: the arguments from {@code first} on. */
    interface Part {
        void take(String name, int first, int count);
    }

    /** Whether the result for a key does not depend on others. */
    static boolean divides(Command<?> command) {
        return NAMES.contains(command.name());
    }

    /** Calls {@code part} for each key of a request that {@linkplain #divides can be divided}. */
    static void forEach(Request request, Command<?> command, Part part) {
        // the log only has an MSETNX that has set all keys
        boolean sets = command.name().startsWith("MSET");
        int step = sets ? 2 : command.name().equals("TS.MADD") ? 3 : 1;
        for (int key = 1; key + step <= request.count(); key += step) {
            part.take(sets ? "SET" : command.name(), key, step);
        }
    }

    /** Adds a request for each key. Returns false if the result for a key depends on others. */
    static boolean divide(Request request, Command<?> command, int database, SlotParts parts) {
        if (!divides(command)) {
            return false;
        }
        forEach(request, command, (name, first, count) -> {
            NativeBytes out = parts.request(Slot.of(request.bytes(), request.offset(first), request.length(first)), database);
            RequestWriter<RuntimeException> part = Requests.begin(out, name, 1 + count);
            for (int i = first; i < first + count; i++) {
                part.argument(Requests.argument(request, i));
            }
        });
        return true;
    }
}
