package io.granary.node.features.following.link;

import io.granary.resp.Request;
import io.granary.resp.RequestWriter;
import io.granary.slots.command.Command;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.Set;

/** Divides LMOVE, RPOPLPUSH and SMOVE into a request for each key, so that the whole collections need not be sent again. */
final class MovedElement {

    private static final Set<String> NAMES = Set.of("LMOVE", "RPOPLPUSH", "SMOVE");

    private MovedElement() {}

    static boolean moves(Command<?> command) {
        return NAMES.contains(command.name());
    }

    /** @param reply the reply of the upstream: the element, unless the command is SMOVE */
    static void divide(Request request, Command<?> command, NativeBytes reply, NativeBytes out) {
        if (command.name().equals("SMOVE")) {
            begin("SREM", 3, request, 1, out).argument(Requests.argument(request, 3));
            begin("SADD", 3, request, 2, out).argument(Requests.argument(request, 3));
            return;
        }
        boolean named = command.name().equals("LMOVE");
        begin(named && request.is(3, "LEFT") ? "LPOP" : "RPOP", 2, request, 1, out);
        begin(named && request.is(4, "RIGHT") ? "RPUSH" : "LPUSH", 3, request, 2, out);
        // a string has the same form in a reply and in a request
        MemorySegment element = reply.segment();
        out.append(element, 0, reply.length());
    }

    private static RequestWriter<RuntimeException> begin(String name, int words, Request request, int key, NativeBytes out) {
        RequestWriter<RuntimeException> part = Requests.begin(out, name, words);
        part.argument(Requests.argument(request, key));
        return part;
    }
}
