package io.granary.modules.search.index;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.text.Scorer;
import io.granary.modules.search.text.Scoring;
import java.util.stream.IntStream;

/**
 * The scores of a result. They are the sum over the parts of the query that a document matches: in {@code (a b) | c}, a document with
 * {@code a} and {@code c} has only the score of {@code c}.
 */
final class Relevance {

    private final Index index;
    private final Evaluation evaluation;
    private final Scoring scoring;
    private final Scorer scorer;
    private final Matching options;

    Relevance(Index index, Evaluation evaluation, Scoring scoring, Scorer scorer, Matching options) {
        this.index = index;
        this.evaluation = evaluation;
        this.scoring = scoring;
        this.scorer = scorer;
        this.options = options;
    }

    /** Adds all steps for the scores of a whole query. */
    void add(Query query, Scores scores) {
        switch (scorer) {
            case DOCSCORE -> scoring.addMatch(1, scores.documents());
            case HAMMING -> addPayloads();
            default -> add(query, 1, scores.documents());
        }
        scoring.preferNear(query);
        if (scorer != Scorer.DISMAX && scorer != Scorer.HAMMING) {
            scoring.then(() -> index.weigh(scores));
        }
    }

    private void addPayloads() {
        String field = index.definition().payloadField();
        String wanted = options.payload();
        if (field == null || wanted.isEmpty()) {
            return;
        }
        Source source = Source.of(field, index.definition().json());
        KeyReader reader = index.newReader();
        scoring.addEach(document -> {
            Value value = reader.open(index.key(document), 0) ? reader.value(source) : null;
            String payload = value == null ? "" : value.text();
            return payload.length() != wanted.length() ? 0
                : 1.0 / (1 + IntStream.range(0, wanted.length()).map(i -> Integer.bitCount(wanted.charAt(i) ^ payload.charAt(i))).sum());
        });
    }

    /** Adds the score of a part to documents that match it. */
    private void add(Query query, double weight, DocumentSet matching) {
        switch (query) {
            case Query.Word word -> scoring.add(word, weight, matching);
            case Query.Tags tags -> scoring.combine(true, matching, () -> add(tags, weight, matching));
            case Query.And _, Query.Phrase _ ->
                scoring.combine(false, matching, () -> query.parts().forEach(part -> add(part, weight, matching)));
            case Query.Or(var parts) -> scoring.combine(true, matching, () -> parts.forEach(part -> addIfMatching(part, weight, matching)));
            case Query.Optional(Query part) -> addIfMatching(part, weight, matching);
            case Query.Weighted(Query part, double factor) -> add(part, weight * factor, matching);
            case Query.All _ -> scoring.addMatch(weight, matching);
            case Query.NumericRange _, Query.GeoRadius _ -> {
                if (scorer.countsRanges()) {
                    scoring.addMatch(weight, matching);
                }
            }
            case Query.None _, Query.Not _, Query.Missing _, Query.ShapeRelation _, Query.VectorRange _ -> { }
        }
    }

    private void addIfMatching(Query query, double weight, DocumentSet documents) {
        add(query, weight, evaluation.find(query, documents));
    }

    private void add(Query.Tags query, double weight, DocumentSet matching) {
        TagIndex tags = index.fields().tags(query.field());
        for (Term term : query.terms()) {
            if (tags != null) {
                DocumentSet withTag = new DocumentSet(index.end());
                tags.find(term, options, withTag);
                scoring.addTag("tag " + query.field() + " " + term, withTag, weight, matching);
            }
        }
    }
}
