package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.rows.AggregateReply;
import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.Cursor;
import io.granary.modules.search.rows.LateFields;
import io.granary.modules.search.rows.Step;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** FT.AGGREGATE, which computes with the documents that match a query, and the cursors over its results. */
public final class AggregateCommands {

    static final CommandException CURSOR_NOT_FOUND = new CommandException("Cursor not found");
    static final CommandException CURSOR_DOES_NOT_EXIST = new CommandException("Cursor does not exist");

    /** A part is in the rows on the heap, in the buffer of its earlier steps, and in the reply. */
    private static final int COPIES_OF_PART = 3;

    private static final KeySpec NAME_OF_CURSOR = KeySpec.range(2, 0, 1, KeyFlag.NOT_KEY);

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.AGGREGATE", "index:string [query:string [options:string [options:string ...]]]",
                SearchAccess.anywhere(AggregateCommands::aggregate))
                .doc("1.1.0", "O(N) where N is the number of documents that match.",
                        "Groups, sorts and computes the documents that match a query.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME),
        Command.<SlotCall>container("FT.CURSOR"),
        Command.of("FT.CURSOR READ", "index:string cursor:integer [COUNT rows:integer]", SearchAccess.anywhere(AggregateCommands::read))
                .doc("1.1.0", "O(N) where N is the number of rows.", "Returns the next rows of a cursor.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(NAME_OF_CURSOR),
        Command.of("FT.CURSOR DEL", "index:string cursor:integer", SearchAccess.anywhere(AggregateCommands::delete))
                .doc("1.1.0", "O(1)", "Deletes a cursor.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(NAME_OF_CURSOR));

    private AggregateCommands() {}

    private static void aggregate(SlotCall call) {
        execute(call, SearchCommand.QUERY);
    }

    /** @param text the argument with the query; the options follow it */
    static void execute(SlotCall call, int text) {
        Progress progress = call.progress();
        AggregateRequest begun = begun(call, progress);
        (begun == null ? begin(call, text, progress) : begun).run(call);
    }

    /** The request whose earlier steps have run already; null if there are none, or if the index was dropped meanwhile. */
    static @Nullable AggregateRequest begun(SlotCall call, @Nullable Progress progress) {
        if (!(progress instanceof AggregateRequest begun)) {
            return null;
        }
        if (SearchAccess.has(call, begun.index())) {
            return begun;
        }
        begun.close();
        return null;
    }

    private static AggregateRequest begin(SlotCall call, int text, @Nullable Progress progress) {
        Index index = SearchCommand.index(call, text, progress);
        AggregateOptions options = AggregateOptions.parse(Words.of(call.request(), text + 1));
        options.limitRows(call.settings().search());
        options.query.requireFormat(call.reply(), index.definition());
        if (options.withCursor) {
            index.cursors().requireRoom(call.nowMs());
        }
        SearchCommand search = new SearchCommand(call, index, options.query, text);
        ParsedQuery query = search.query(progress);
        Matches matches = search.find(query, options.addsScores, progress);
        FoundFields fields = new FoundFields(index, matches, () -> query, search.form(), call);
        FoundDocuments documents = new FoundDocuments(index, fields, matches, query.nearest() != null, options.addsScores);
        if (progress instanceof Finding) {
            documents.resume();
        }
        List<Step> steps = Paging.isDeep(options.steps) ? LateFields.of(options.steps).steps() : options.steps;
        Aggregation aggregation = new Aggregation(
            steps, documents, new AggregateReply(options.query.expands), call.keyspace().heapShare(), call.random());
        return options.withCursor
                ? AggregateRequest.first(index, new Cursor(aggregation, options.partRows, options.idleMaxMs), options.query.deadline)
                : AggregateRequest.whole(index, aggregation, options.query.deadline);
    }

    // -- cursors

    private static void read(SlotCall call) {
        AggregateRequest begun = begun(call, call.progress());
        AggregateRequest request = begun == null ? next(call) : begun;
        call.preventRepetition();
        request.run(call);
    }

    private static AggregateRequest next(SlotCall call) {
        long id = Arguments.integer(call.request(), 3, CURSOR_NOT_FOUND);
        int rows = rowsToRead(Words.of(call.request(), 4));
        for (Index index : indexes(call)) {
            Cursor cursor = index.cursors().take(id, call.nowMs());
            if (cursor != null) {
                int count = rows == 0 ? cursor.rows() : rows;
                try {
                    // rows cannot be read twice, so a cache has to evict for them now
                    call.requireMemory(COPIES_OF_PART * cursor.aggregation().expectedBytes(count));
                } catch (CommandException refusal) {
                    index.cursors().put(id, cursor, call.nowMs());
                    throw refusal;
                }
                return AggregateRequest.next(index, cursor, id, count);
            }
        }
        throw CURSOR_NOT_FOUND;
    }

    /** Parses the options of FT.CURSOR READ. Returns the COUNT, or 0 if there is none. */
    static int rowsToRead(Words options) {
        int rows = options.take("COUNT") ? options.number("COUNT", 1, Integer.MAX_VALUE) : 0;
        if (options.hasNext()) {
            throw new CommandException("Unknown argument `" + options.peek() + "`");
        }
        return rows;
    }

    private static void delete(SlotCall call) {
        long id = Arguments.integer(call.request(), 3, CURSOR_DOES_NOT_EXIST);
        for (Index index : indexes(call)) {
            Cursor cursor = index.cursors().take(id, call.nowMs());
            if (cursor != null) {
                call.preventRepetition();
                cursor.aggregation().close();
                call.reply().ok();
                return;
            }
        }
        throw CURSOR_DOES_NOT_EXIST;
    }

    /**
     * The indexes that the user may read: as in Redis, the identifier of a cursor is enough, and the index's name only leads to the right
     * node.
     */
    private static Collection<Index> indexes(SlotCall call) {
        Indexes indexes = SearchAccess.indexes(call);
        NameFilter readable = call.queryableKeys();
        return indexes == null ? List.of()
                : indexes.all().stream().filter(index -> SearchRights.covers(readable, index.definition())).toList();
    }
}
