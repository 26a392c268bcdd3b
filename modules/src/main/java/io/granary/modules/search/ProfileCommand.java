package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.resp.Frame;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * FT.PROFILE: runs a search, and tells how long its last step took and how many documents each part of its query finds. RESP2: {@code
 * [reply, profile]}; RESP3: the reply with one more entry. The profile has its entries twice: where Redis 7 has them, and as the only
 * shard of Redis 8.
 */
public final class ProfileCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.PROFILE", "index:string <SEARCH | AGGREGATE> [LIMITED] QUERY query:string [options:string [options:string ...]]",
                        SearchAccess.anywhere(ProfileCommand::profile))
                .arity(-5)
                .doc("2.2.0", "O(N) where N is the number of documents that match the parts of the query.",
                        "Runs a search and tells what it has done.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private static final double NANOS_OF_A_MILLISECOND = 1e6;

    /** The entries of the replies of FT.SEARCH and FT.AGGREGATE in RESP3, and the header of such a map. */
    private static final int ENTRIES = 5;
    private static final int HEADER_BYTES = "%5\r\n".length();

    private static final int PROFILE_ENTRIES = 3;

    private ProfileCommand() {}

    private static void profile(SlotCall call) {
        ProfileOptions options = ProfileOptions.parse(call.request());
        long begunNanos = call.nanos();
        long mark = call.reply().buffer().mark();
        if (options.aggregates()) {
            AggregateCommands.execute(call, options.text());
        } else {
            SearchCommand.execute(call, options.text());
        }
        long tookNanos = call.nanos() - begunNanos;
        Index index = SearchAccess.find(call, SearchAccess.noSuchIndex(call));
        write(call.reply(), mark, tookNanos, part(call, index, index.alive(), options));
    }

    private static ProfilePart part(SlotCall call, Index index, DocumentSet within, ProfileOptions options) {
        ParsedQuery query = new SearchCommand(call, index, options.query(), options.text()).parse();
        return ProfilePart.of(query, index, within, options.limited());
    }

    /** Adds the profile to a reply that begins at the mark. */
    private static void write(ReplyWriter reply, long mark, long tookNanos, ProfilePart query) {
        if (reply.resp3()) {
            addEntry(reply, mark);
            reply.status("profile");
        }
        reply.map(PROFILE_ENTRIES + 2);
        writeEntries(reply, tookNanos, query);
        reply.status("Shards");
        reply.array(1);
        reply.map(PROFILE_ENTRIES);
        writeEntries(reply, tookNanos, query);
        reply.status("Coordinator");
        reply.map(0);
        if (!reply.resp3()) {
            reply.arrayBefore(mark, 2);
        }
    }

    private static void writeEntries(ReplyWriter reply, long tookNanos, ProfilePart query) {
        reply.status("Total profile time");
        InfoCommand.decimal(reply, tookNanos / NANOS_OF_A_MILLISECOND);
        reply.status("Warning");
        reply.status("None");
        reply.status("Iterators profile");
        query.write(reply);
    }

    /** Changes the header of the map after the mark, so that one more entry can follow. */
    private static void addEntry(ReplyWriter reply, long mark) {
        ReplyBuffer buffer = reply.buffer();
        try (NativeBytes map = new NativeBytes()) {
            buffer.cut(mark, piece -> map.append(piece, 0, piece.byteSize()));
            reply.map(ENTRIES + 1);
            reply.raw(map.segment().asSlice(HEADER_BYTES), map.length() - HEADER_BYTES);
        }
    }

    // -- for indexes on several nodes

    /** The request of the search that a request of FT.PROFILE runs. */
    public static byte[][] search(Request request) {
        ProfileOptions options = ProfileOptions.parse(request);
        byte[][] search = new byte[2 + request.count() - options.text()][];
        search[0] = (options.aggregates() ? "FT.AGGREGATE" : "FT.SEARCH").getBytes(StandardCharsets.US_ASCII);
        search[1] = request.toBytes(1);
        for (int i = 2; i < search.length; i++) {
            search[i] = request.toBytes(options.text() + i - 2);
        }
        return search;
    }

    /** Writes the parts of the query and their documents in some slots, for the node that adds those of all nodes. */
    static void writePart(SlotCall call, Index index, SlotSet slots) {
        part(call, index, index.within(slots), ProfileOptions.parse(call.request())).writeFlat(call.reply());
    }

    /**
     * Adds the profile to the reply of the search, which begins at the mark.
     *
     * @param parts what the nodes have sent
     */
    public static void write(ReplyWriter reply, long mark, long tookNanos, List<Frame> parts) {
        write(reply, mark, tookNanos, ProfilePart.sum(parts));
    }
}
