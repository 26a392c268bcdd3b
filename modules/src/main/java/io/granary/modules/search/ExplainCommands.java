package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** FT.EXPLAIN and FT.EXPLAINCLI: how a query is understood. */
public final class ExplainCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.EXPLAIN", "index:string query:string [DIALECT dialect:integer]",
                SearchAccess.anywhere((SlotCall call) -> explain(call, false)))
                .arity(-3)
                .doc("1.0.0", "O(1)", "Returns how a query is understood.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.EXPLAINCLI", "index:string query:string [DIALECT dialect:integer]",
                SearchAccess.anywhere((SlotCall call) -> explain(call, true)))
                .arity(-3)
                .doc("1.0.0", "O(1)", "Returns how a query is understood, as an array of lines.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private ExplainCommands() {}

    private static void explain(SlotCall call, boolean asLines) {
        explain(call, SearchAccess.find(call, SearchAccess.noSuchIndex(call)), asLines);
    }

    /** Writes the reply to either command for an index. The text ends with a line break, so the last of the lines is empty. */
    static void explain(SlotCall call, Index index, boolean asLines) {
        SearchOptions options = SearchOptions.parse(Words.of(call.request(), 3));
        List<String> lines = Explanation.of(new SearchCommand(call, index, options).parse(), index);
        if (asLines) {
            call.reply().array(lines.size() + 1L);
            lines.forEach(call.reply()::bulk);
            call.reply().bulk("");
        } else {
            call.reply().bulk(String.join("\n", lines) + "\n");
        }
    }
}
