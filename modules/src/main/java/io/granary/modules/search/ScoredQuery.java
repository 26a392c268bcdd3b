package io.granary.modules.search;

import io.granary.modules.search.schema.Words;
import io.granary.resp.Request;

/**
 * The part of a request that scores documents by their words.
 *
 * @param isNeeded whether the reply or its order depends on the scores. With KNN, distances decide on the order
 */
record ScoredQuery(String text, SearchOptions options, boolean isNeeded) {

    static ScoredQuery of(Request request) {
        if (request.is(0, "FT.HYBRID")) {
            HybridOptions hybrid = HybridOptions.parse(Words.of(request, 2));
            return new ScoredQuery(hybrid.text, hybrid.query, true);
        }
        String text = SearchText.of(request, 2);
        if (request.is(0, "FT.AGGREGATE")) {
            AggregateOptions options = AggregateOptions.parse(Words.of(request, 3));
            return new ScoredQuery(text, options.query, options.addsScores);
        }
        SearchOptions options = SearchOptions.parse(Words.of(request, 3));
        boolean isOrder = options.rows > 0 && options.sortBy == null && !text.contains("=>[");
        return new ScoredQuery(text, options, options.withScores || isOrder);
    }
}
