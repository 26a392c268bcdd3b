package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** FT.EXPLAIN and FT.EXPLAINCLI: how a query is understood. */
public final class ExplainCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.EXPLAIN", "index:string query:string [DIALECT dialect:integer]", SearchAccess.anywhere(ExplainCommands::explain))
                .arity(-3)
                .doc("1.0.0", "O(1)", "Returns how a query is understood.")
                .flags(READONLY)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.EXPLAINCLI", "index:string query:string [DIALECT dialect:integer]",
                SearchAccess.anywhere(ExplainCommands::explainLines))
                .arity(-3)
                .doc("1.0.0", "O(1)", "Returns how a query is understood, as an array of lines.")
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private ExplainCommands() {}

    private static List<String> lines(SlotCall call) {
        return lines(call, SearchAccess.find(call, 1, SearchText.of(call.request(), 1) + ": no such index"));
    }

    private static List<String> lines(SlotCall call, Index index) {
        SearchOptions options = SearchOptions.parse(Words.of(call.request(), 3));
        return Explanation.of(new SearchCommand(call, index, options).parse(), index);
    }

    /** Writes the reply to either command for an index. */
    static void explain(SlotCall call, Index index, boolean asLines) {
        if (asLines) {
            explainLines(call, lines(call, index));
        } else {
            explain(call, lines(call, index));
        }
    }

    private static void explain(SlotCall call) {
        explain(call, lines(call));
    }

    private static void explainLines(SlotCall call) {
        explainLines(call, lines(call));
    }

    /** The text ends with a line break. */
    private static void explain(SlotCall call, List<String> lines) {
        SearchText.reply(call.reply(), String.join("\n", lines) + "\n");
    }

    /** The last line is empty. */
    private static void explainLines(SlotCall call, List<String> lines) {
        call.reply().array(lines.size() + 1L);
        lines.forEach(line -> SearchText.reply(call.reply(), line));
        SearchText.reply(call.reply(), "");
    }
}
