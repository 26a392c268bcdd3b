package io.granary.modules.search;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import java.util.List;

/** Arguments and replies as strings in which each character is one byte. */
public final class SearchText {

    /** The most bytes of a query or a name. */
    private static final int BYTES_MAX = 1 << 20;

    private SearchText() {}

    public static String of(Request request, int argument) {
        if (request.length(argument) > BYTES_MAX) {
            throw new CommandException("ERR an argument of a search has more than " + BYTES_MAX + " bytes");
        }
        return request.toText(argument);
    }

    /** Writes an array of texts. */
    static void reply(ReplyWriter reply, List<String> texts) {
        reply.array(texts.size());
        texts.forEach(reply::bulk);
    }
}
