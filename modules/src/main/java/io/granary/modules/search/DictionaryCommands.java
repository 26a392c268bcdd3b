package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.modules.search.index.Catalog;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.hash.HashValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Dictionaries: lists of words for FT.SPELLCHECK. Each is a reserved hash, whose fields are the words. */
public final class DictionaryCommands {

    /** The heap that a word in a list needs beside its letters. */
    private static final int WORD_BYTES = 64;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.DICTADD", "dictionary:string word:string [word:string ...]", SearchAccess.anywhere(DictionaryCommands::add))
                .doc("1.4.0", "O(1) for each word.", "Adds words to a dictionary.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.DICTDEL", "dictionary:string word:string [word:string ...]", SearchAccess.anywhere(DictionaryCommands::delete))
                .doc("1.4.0", "O(1) for each word.", "Deletes words from a dictionary.")
                .reach(Reach.FILTERED)
                .flags(WRITE)
                .keySpec(IndexCommands.NAME),
        Command.of("FT.DICTDUMP", "dictionary:string", SearchAccess.anywhere(DictionaryCommands::dump))
                .doc("1.4.0", "O(N*log(N)) where N is the number of words.", "Returns all words of a dictionary.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private DictionaryCommands() {}

    private static CatalogWriter writer(SlotCall call) {
        String name = SearchRights.writableDictionary(call, SearchText.of(call.request(), 1));
        return new CatalogWriter(call, Catalog.dictionaryKey(call.keyspace(), call.store(), name));
    }

    private static CatalogWriter names(SlotCall call) {
        return new CatalogWriter(call, Catalog.dictionaryNamesKey(call.keyspace(), call.store()));
    }

    private static void add(SlotCall call) {
        CatalogWriter words = writer(call);
        if (find(call, SearchText.of(call.request(), 1)) == null) {
            names(call).put(SearchText.of(call.request(), 1), "");
        }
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
        List<String> words = words(call, SearchText.of(call.request(), 1));
        IndexCommands.replySet(call.reply(), words == null ? List.of() : words.stream().sorted().toList());
    }

    /** A copy of the words of a dictionary; null if there is none with this name. */
    static @Nullable List<String> words(SlotCall call, String name) {
        HashValue words = find(call, SearchRights.readableDictionary(call, name));
        if (words == null) {
            return null;
        }
        long[] bytes = new long[1];
        words.forEach((word, _, _) -> bytes[0] += WORD_BYTES + word.length());
        HeapRoom.require(bytes[0]);
        List<String> all = new ArrayList<>();
        words.forEach((word, _, _) -> all.add(word.text()));
        return all;
    }

    /** The words of a dictionary, as the fields of a hash; null if there is none with this name. */
    private static @Nullable HashValue find(SlotCall call, String name) {
        return Catalog.hash(call.store(), Catalog.dictionaryKey(call.keyspace(), call.store(), name));
    }
}
