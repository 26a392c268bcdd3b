package io.granary.modules.search;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Letters;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The options of FT.SPELLCHECK.
 *
 * @param changes the most letters in which a similar word differs
 * @param included further words that are suggested, as their dictionaries spell them
 * @param excluded words that are not checked
 */
record SpellCheckOptions(SearchOptions query, int changes, List<String> included, List<String> excluded) {

    private static final int CHANGES_MAX = 4;

    /** @param dictionaries returns the words of a dictionary; null if there is none with this name */
    static SpellCheckOptions parse(Request request, Function<String, @Nullable List<String>> dictionaries) {
        Words words = Words.of(request, 3);
        SearchOptions query = new SearchOptions();
        int changes = 1;
        List<String> included = new ArrayList<>();
        List<String> excluded = new ArrayList<>();
        while (words.hasNext()) {
            if (words.take("DISTANCE")) {
                changes = distance(words);
            } else if (words.take("TERMS")) {
                boolean includes = words.take("INCLUDE");
                if (!includes && !words.take("EXCLUDE")) {
                    throw new CommandException("TERMS must be followed by INCLUDE or EXCLUDE");
                }
                String name = words.take("TERMS", "a dictionary");
                List<String> found = dictionaries.apply(name);
                if (found == null) {
                    throw new CommandException("Dict does not exist: " + name);
                }
                if (includes) {
                    included.addAll(found);
                } else {
                    found.forEach(word -> excluded.add(Letters.lower(word)));
                }
            } else if (!query.takeOfQuery(words)) {
                throw new CommandException("Unknown argument `" + words.peek() + "`");
            }
        }
        return new SpellCheckOptions(query, changes, included, excluded);
    }

    private static int distance(Words words) {
        try {
            return words.number("DISTANCE", 1, CHANGES_MAX);
        } catch (CommandException _) {
            throw new CommandException("invalid distance given, distance must be a natural number between 1 to " + CHANGES_MAX);
        }
    }

    /** The words of a query in lower case, each with the first part that has it. */
    static Map<String, Query.Word> words(Query query) {
        Map<String, Query.Word> words = new LinkedHashMap<>();
        addWords(query, words);
        return words;
    }

    private static void addWords(Query query, Map<String, Query.Word> words) {
        switch (query) {
            case Query.Word word when word.term() instanceof Term.Exact(String text) -> words.putIfAbsent(Letters.lower(text), word);
            default -> query.parts().forEach(part -> addWords(part, words));
        }
    }
}
