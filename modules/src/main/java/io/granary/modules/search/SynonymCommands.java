package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.modules.search.index.Catalog;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Synonyms;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.Map;

/** The synonyms of an index. */
public final class SynonymCommands {

    /** The most words of all groups of an index. Each search has them in the heap. */
    private static final int WORDS_MAX = 1 << 16;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.SYNUPDATE", "index:string group:string [SKIPINITIALSCAN] word:string [word:string ...]",
                SearchAccess.anywhere(SynonymCommands::update))
                .arity(-4)
                .doc("1.2.0", "O(N) where N is the number of synonyms of the index.", "Adds words to a group of synonyms.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.SYNDUMP", "index:string", SearchAccess.anywhere(SynonymCommands::dump))
                .doc("1.2.0", "O(N) where N is the number of synonyms of the index.", "Returns the synonyms of an index with their groups.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private SynonymCommands() {}

    private static void update(SlotCall call) {
        Index index = SearchAccess.findToChange(call, IndexCommands.UNKNOWN);
        Synonyms changed = add(call.request(), index.words().synonyms());
        new CatalogWriter(call).put(Catalog.SYNONYMS + index.definition().name(), Catalog.encode(changed.pairs()));
        call.reply().ok();
    }

    /** The synonyms of an index with those that a request adds. */
    public static Synonyms add(Request request, Synonyms present) {
        Words words = Words.of(request, 3);
        words.take("SKIPINITIALSCAN");
        if (!words.hasNext()) {
            throw new CommandException("ERR wrong number of arguments for 'FT.SYNUPDATE' command");
        }
        Synonyms changed = present.with(SearchText.of(request, 2), words.rest());
        if (changed.pairs().size() / 2 > WORDS_MAX) {
            throw new CommandException("ERR an index has at most " + WORDS_MAX + " synonyms");
        }
        return changed;
    }

    private static void dump(SlotCall call) {
        write(call.reply(), SearchAccess.find(call, IndexCommands.UNKNOWN).words().synonyms());
    }

    /** Writes the reply of FT.SYNDUMP. */
    public static void write(ReplyWriter reply, Synonyms synonyms) {
        Map<String, List<String>> groups = synonyms.groups();
        reply.map(groups.size());
        groups.forEach((word, names) -> {
            reply.bulk(word);
            SearchText.reply(reply, names);
        });
    }
}
