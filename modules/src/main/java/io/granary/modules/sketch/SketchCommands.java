package io.granary.modules.sketch;

import io.granary.resp.Request;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;

/** How RedisBloom finds the options and keys of a command, and how its INFO commands reply. */
public final class SketchCommands {

    private SketchCommands() {}

    /** The first argument from {@code from} on that is this word, or 0. Other words do not matter. */
    public static int find(SlotCall call, int from, String word) {
        for (int i = from; i < call.argc(); i++) {
            if (call.is(i, word)) {
                return i;
            }
        }
        return 0;
    }

    /** A letter of an argument in lower case; 0 after its end. */
    public static char letter(SlotCall call, int argument, int index) {
        Request request = call.request();
        return index < request.length(argument) ? Character.toLowerCase((char) request.at(argument, index)) : 0;
    }

    /** The keys of a merge whose number of sources is wrong. The command looks at its destination before it refuses this number. */
    public static int findDestination(Request request, KeyVisitor visitor) {
        visitor.visit(1, KeyFlag.RW.bit() | KeyFlag.UPDATE.bit());
        return 1;
    }

    /** Replies a name and a number, which are an entry of a map. */
    public static void fact(SlotCall call, String name, long number) {
        call.reply().status(name);
        call.reply().integer(number);
    }
}
