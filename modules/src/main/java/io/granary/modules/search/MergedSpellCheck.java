package io.granary.modules.search;

import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The reply of an FT.SPELLCHECK over several nodes. A word is known if a document of any node has it. */
public final class MergedSpellCheck {

    private final SpellCheckOptions options;

    /**
     * Reads a request of a client.
     *
     * @param dictionaries returns the words of a dictionary; null if there is none with this name
     */
    public MergedSpellCheck(Request request, Function<String, @Nullable List<String>> dictionaries) {
        options = SpellCheckOptions.parse(request, dictionaries);
    }

    public void write(ReplyWriter reply, List<Frame> parts) {
        long documents = 0;
        Map<String, @Nullable Map<String, Integer>> found = new LinkedHashMap<>();
        for (Frame part : parts) {
            List<Frame> words = part.items();
            documents += ValueFrames.number(words.getFirst());
            words.subList(1, words.size()).forEach(word -> add(word.items(), found));
        }
        SimilarWords similar = new SimilarWords(options);
        found.forEach((word, suggestions) -> {
            if (suggestions != null && !options.excluded().contains(word)) {
                similar.add(word, suggestions);
            }
        });
        similar.write(reply, documents);
    }

    /** @param found null for the words that are known */
    private static void add(List<Frame> word, Map<String, @Nullable Map<String, Integer>> found) {
        String text = word.getFirst().text();
        if (word.size() == 1) {
            found.put(text, null);
            return;
        }
        Map<String, Integer> suggestions = found.containsKey(text) ? found.get(text) : new HashMap<>();
        if (suggestions != null) {
            for (int i = 2; i + 1 < word.size(); i += 2) {
                suggestions.merge(word.get(i).text(), (int) ValueFrames.number(word.get(i + 1)), Integer::sum);
            }
        }
        found.put(text, suggestions);
    }
}
