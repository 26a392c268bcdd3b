package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.modules.search.index.Catalog;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Dictionaries: lists of words for FT.SPELLCHECK. Each is a reserved hash, whose fields are the words. */
public final class DictionaryCommands {

    private static final long NO_HASH = 0;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.DICTADD", "dictionary:string word:string [word:string ...]", SearchAccess.anywhere(DictionaryCommands::add))
                .doc("1.4.0", "O(1) for each word.", "Adds words to a dictionary.")
                .flags(WRITE, DENYOOM)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.DICTDEL", "dictionary:string word:string [word:string ...]", SearchAccess.anywhere(DictionaryCommands::delete))
                .doc("1.4.0", "O(1) for each word.", "Deletes words from a dictionary.")
                .flags(WRITE)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.DICTDUMP", "dictionary:string", SearchAccess.anywhere(DictionaryCommands::dump))
                .doc("1.4.0", "O(N) where N is the number of words.", "Returns all words of a dictionary.")
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private DictionaryCommands() {}

    private static CatalogWriter writer(SlotCall call) {
        return new CatalogWriter(call, Catalog.dictionaryKey(call.keyspace(), call.store(), SearchText.of(call.request(), 1)));
    }

    private static CatalogWriter names(SlotCall call) {
        return new CatalogWriter(call, Catalog.dictionaryNamesKey(call.keyspace(), call.store()));
    }

    private static void add(SlotCall call) {
        if (find(call, SearchText.of(call.request(), 1)) == null) {
            names(call).put(SearchText.of(call.request(), 1), "");
        }
        CatalogWriter words = writer(call);
        int added = 0;
        for (int i = 2; i < call.argc(); i++) {
            added += words.put(SearchText.of(call.request(), i), "") ? 1 : 0;
        }
        call.reply().integer(added);
    }

    private static void delete(SlotCall call) {
        CatalogWriter words = writer(call);
        int deleted = 0;
        for (int i = 2; i < call.argc(); i++) {
            deleted += words.remove(SearchText.of(call.request(), i)) ? 1 : 0;
        }
        if (find(call, SearchText.of(call.request(), 1)) == null) {
            names(call).remove(SearchText.of(call.request(), 1));
        }
        call.reply().integer(deleted);
    }

    private static void dump(SlotCall call) {
        HashValue words = find(call, SearchText.of(call.request(), 1));
        if (words == null) {
            throw new CommandException("could not open dict key");
        }
        call.reply().set(words.size());
        words.forEach((word, _, _) -> word.reply(call.reply()));
    }

    /** The words of a dictionary, as the fields of a hash; null if there is none with this name. */
    static @Nullable HashValue find(SlotCall call, String name) {
        SlotStore store = call.store();
        long record = store.find(Catalog.dictionaryKey(call.keyspace(), store, name).getBytes(StandardCharsets.ISO_8859_1));
        return record == SlotStore.NONE || store.type(record) != ValueType.HASH.code ? null
                : new HashValue(store, record, NO_HASH, store.newTrees());
    }
}
