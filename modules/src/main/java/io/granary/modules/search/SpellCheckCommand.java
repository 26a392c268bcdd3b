package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.text.Letters;
import io.granary.modules.search.text.SpellCheck;
import io.granary.resp.ReplyWriter;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** FT.SPELLCHECK: similar words for the words of a query that an index lacks. Other clients are served between its steps. */
public final class SpellCheckCommand implements Progress {

    /** The most words that are corrected in one request. */
    private static final int WORDS_MAX = 1024;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.SPELLCHECK", "index:string query:string [options:string [options:string ...]]",
                SearchAccess.anywhere(SpellCheckCommand::check))
                .doc("1.4.0", "O(N) for each unknown word, where N is the number of words in the index.",
                        "Returns similar words for the words of a query that the index lacks.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private final Index index;
    private final List<Query.Word> unknown;
    private final int changes;
    private final SimilarWords similar;
    private @Nullable SpellCheck present;

    private SpellCheckCommand(Index index, List<Query.Word> unknown, SpellCheckOptions options) {
        this.index = index;
        this.unknown = unknown;
        changes = options.changes();
        similar = new SimilarWords(options);
        present = checkOf(0);
    }

    private static void check(SlotCall call) {
        SpellCheckCommand command = call.progress() instanceof SpellCheckCommand begun && SearchAccess.has(call, begun.index)
                ? begun : begin(call);
        while (!command.step()) {
            call.pause(command);
        }
        command.similar.write(call.reply(), command.index.size());
    }

    private static SpellCheckCommand begin(SlotCall call) {
        Index index = SearchAccess.upToDate(call, IndexCommands.UNKNOWN_TO_DROP);
        SpellCheckOptions options = SpellCheckOptions.parse(call.request(), name -> DictionaryCommands.words(call, name));
        Map<String, Query.Word> all = SpellCheckOptions.words(new SearchCommand(call, index, options.query()).parse().filter());
        all.keySet().removeIf(word -> options.excluded().contains(word) || SpellCheck.isKnown(index.words(), index.alive(), word));
        requireFew(all.size());
        return new SpellCheckCommand(index, List.copyOf(all.values()), options);
    }

    private static void requireFew(int unknown) {
        if (unknown > WORDS_MAX) {
            throw new CommandException("The query has more than " + WORDS_MAX + " unknown words");
        }
    }

    private @Nullable SpellCheck checkOf(int number) {
        return number < unknown.size() ? new SpellCheck(index.words(), index.alive(), unknown.get(number), changes) : null;
    }

    /** Takes a step. Returns whether all words are complete. */
    private boolean step() {
        if (present != null && present.step()) {
            similar.add(Letters.lower(unknown.get(similar.size()).term().text()), present.found());
            present = checkOf(similar.size());
        }
        return similar.size() == unknown.size();
    }

    // -- for indexes on several nodes

    /**
     * Writes for the node that merges the replies the number of documents here, and each word of the query. After a word that no document
     * here has are the similar words with the number of their documents: {@link MergedSpellCheck} reads this.
     */
    static void writePart(SlotCall call, Index index, SlotSet slots) {
        SpellCheckOptions options = SpellCheckOptions.parse(call.request(), _ -> List.of());
        DocumentSet within = index.within(slots);
        Map<String, Query.Word> words = SpellCheckOptions.words(new SearchCommand(call, index, options.query()).parse().filter());
        requireFew(words.size());
        ReplyWriter reply = call.reply();
        reply.array(1L + words.size());
        reply.integer(within.count());
        for (Map.Entry<String, Query.Word> asked : words.entrySet()) {
            String word = asked.getKey();
            if (SpellCheck.isKnown(index.words(), within, word)) {
                reply.array(1);
                reply.bulk(word);
                continue;
            }
            SpellCheck check = new SpellCheck(index.words(), within, asked.getValue(), options.changes());
            while (!check.step()) {
                call.pause(PartialAggregation.NOTHING_KEPT);
            }
            Map<String, Integer> found = check.found();
            reply.array(2 + 2L * found.size());
            reply.bulk(word);
            reply.integer(found.size());
            found.forEach((each, documents) -> {
                reply.bulk(each);
                reply.integer(documents);
            });
        }
    }
}
