package io.granary.modules.search;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import java.nio.charset.StandardCharsets;

/** Arguments and replies as strings in which each character is one byte. */
public final class SearchText {

    /** The most bytes of a query or a name. */
    private static final int BYTES_MAX = 1 << 20;

    private SearchText() {}

    public static String of(Request request, int argument) {
        if (request.length(argument) > BYTES_MAX) {
            throw new CommandException("ERR an argument of a search has more than " + BYTES_MAX + " bytes");
        }
        return new String(request.toBytes(argument), StandardCharsets.ISO_8859_1);
    }

    static void reply(ReplyWriter reply, String text) {
        reply.bulk(text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
