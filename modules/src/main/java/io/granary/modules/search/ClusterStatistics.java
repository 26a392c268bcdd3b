package io.granary.modules.search;

import io.granary.modules.search.index.Catalog;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.text.Corpus;
import io.granary.modules.search.text.Scorer;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;

/** The numbers of words and documents on which scores depend, on their way between nodes. */
public final class ClusterStatistics {

    /** What a request needs that does not return scores, and whose order does not depend on them. */
    public static final String NONE = "";

    private static final int ENTRIES = 3;

    private ClusterStatistics() {}

    /** Writes those of one node for a query. No document is looked at. */
    static void write(SlotCall call, Index index, SlotSet slots) {
        ScoredQuery scored = ScoredQuery.of(call.request());
        DocumentSet counting = index.within(slots);
        Corpus corpus = Corpus.collecting(counting == index.alive() ? null : counting);
        with(corpus, index, () -> {
            ParsedQuery query = new SearchCommand(call, index, scored.options(), slots).parse(scored.text());
            index.find(new ParsedQuery(query.filter(), null, query.matching()), new DocumentSet(0), scored.options().scorer);
        });
        call.reply().bulk(encode(corpus));
    }

    private static String encode(Corpus corpus) {
        List<String> words = new ArrayList<>(
                List.of(Integer.toString(corpus.documents()), Double.toString(corpus.length()), Double.toString(corpus.highest())));
        corpus.counts().forEach((word, count) -> {
            words.add(word);
            words.add(Integer.toString(count));
        });
        return Catalog.encode(words);
    }

    private static Corpus decode(String sum) {
        Corpus corpus = Corpus.sum();
        add(sum, corpus);
        return corpus;
    }

    private static void add(String text, Corpus corpus) {
        List<String> words = Catalog.decode(text);
        corpus.addDocuments(Integer.parseInt(words.get(0)), Double.parseDouble(words.get(1)));
        corpus.highest(Double.parseDouble(words.get(2)));
        for (int i = ENTRIES; i + 1 < words.size(); i += 2) {
            corpus.add(words.get(i), Integer.parseInt(words.get(i + 1)));
        }
    }

    /** The sum of what all nodes have sent, for the search itself. */
    public static String sum(List<Frame> parts) {
        Corpus corpus = Corpus.sum();
        parts.forEach(part -> add(part.text(), corpus));
        return encode(corpus);
    }

    /** Whether scores are divided by the highest one, which the nodes then tell after they know the sum. */
    public static boolean needHighest(Request request) {
        return ScoredQuery.of(request).options().scorer == Scorer.BM25STD_NORM;
    }

    /** Writes the highest score of a node. */
    static void writeHighest(SlotCall call, Index index, SlotSet slots, String sum) {
        Corpus corpus = decode(sum);
        ScoredQuery scored = ScoredQuery.of(call.request());
        with(corpus, index, () -> {
            SearchCommand search = new SearchCommand(call, index, scored.options(), slots);
            ParsedQuery query = search.parse(scored.text());
            index.find(new ParsedQuery(query.filter(), null, query.matching()), search.within(), scored.options().scorer);
        });
        call.reply().bulk(Double.toString(corpus.highestHere()));
    }

    /** Adds the highest score of all nodes to the sum. */
    public static String withHighest(String sum, List<Frame> parts) {
        Corpus corpus = decode(sum);
        corpus.highest(parts.stream().mapToDouble(part -> Double.parseDouble(part.text())).max().orElse(0));
        return encode(corpus);
    }

    /** Runs a search with the numbers of all nodes. */
    static void with(String statistics, Index index, Runnable search) {
        if (statistics.equals(NONE)) {
            search.run();
        } else {
            with(decode(statistics), index, search);
        }
    }

    private static void with(Corpus corpus, Index index, Runnable search) {
        index.words().corpus(corpus);
        try {
            search.run();
        } finally {
            index.words().corpus(null);
        }
    }
}
