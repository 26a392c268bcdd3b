package io.granary.modules.search;

import io.granary.modules.search.expression.NumberText;
import io.granary.modules.search.text.Letters;
import io.granary.modules.search.text.SpellCheck;
import io.granary.resp.ReplyWriter;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;

/** The reply of FT.SPELLCHECK: for each unknown word the similar ones, each with the share of documents that have it. */
final class SimilarWords {

    private final SpellCheckOptions options;
    /** By unknown word: the similar words with the number of their documents. */
    private final Map<String, Map<String, Integer>> similar = new LinkedHashMap<>();

    SimilarWords(SpellCheckOptions options) {
        this.options = options;
    }

    /** The number of unknown words that are complete. */
    int size() {
        return similar.size();
    }

    /** @param found the similar words of an index, to which this method adds those of the dictionaries */
    void add(String unknown, Map<String, Integer> found) {
        options.included().stream().filter(word -> SpellCheck.areSimilar(Letters.lower(word), unknown, options.changes()))
                .forEach(word -> found.putIfAbsent(word, 0));
        similar.put(unknown, found);
    }

    /** @param documents the number of documents of the index */
    void write(ReplyWriter reply, long documents) {
        if (reply.resp3()) {
            reply.map(1);
            reply.status("results");
            reply.map(similar.size());
        } else {
            reply.array(similar.size());
        }
        similar.forEach((word, suggestions) -> {
            if (!reply.resp3()) {
                reply.array(3);
                reply.bulk("TERM");
            }
            reply.bulk(word);
            reply.array(suggestions.size());
            suggestions.entrySet().stream()
                    .sorted(Map.Entry.<String, Integer>comparingByValue(Comparator.reverseOrder())
                            .thenComparing(Map.Entry.comparingByKey()))
                    .forEach(each -> suggestion(reply, each.getKey(), (double) each.getValue() / Math.max(1, documents)));
        });
    }

    private static void suggestion(ReplyWriter reply, String word, double score) {
        if (reply.resp3()) {
            reply.map(1);
            reply.bulk(word);
            reply.dbl(score);
        } else {
            reply.array(2);
            reply.bulk(NumberText.of(score));
            reply.bulk(word);
        }
    }
}
