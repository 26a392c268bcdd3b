package io.granary.modules.search.index;

import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.text.Scoring;

/**
 * The scores of a result. They are the sum over the parts of the query that a document matches: in {@code (a b) | c}, a document with {@code
 * a} and {@code c} has only the score of {@code c}.
 */
final class Relevance {

    private final Index index;
    private final Evaluation evaluation;
    private final Scoring scoring;

    Relevance(Index index, Evaluation evaluation, Scoring scoring) {
        this.index = index;
        this.evaluation = evaluation;
        this.scoring = scoring;
    }

    /** Adds the score of a part to documents that match it. */
    void add(Query query, double weight, DocumentSet matching) {
        switch (query) {
            case Query.Word word -> scoring.add(word, weight, matching);
            case Query.Phrase phrase -> scoring.add(phrase, weight, matching);
            case Query.Tags tags -> add(tags, weight, matching);
            case Query.And(var parts) -> parts.forEach(part -> add(part, weight, matching));
            case Query.Or(var parts) -> parts.forEach(part -> addIfMatching(part, weight, matching));
            case Query.Optional(Query part) -> addIfMatching(part, weight, matching);
            case Query.Weighted(Query part, double factor) -> add(part, weight * factor, matching);
            case Query.All _, Query.None _, Query.Not _, Query.Missing _, Query.NumericRange _, Query.GeoRadius _, Query.ShapeRelation _,
                    Query.VectorRange _ -> { }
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
                tags.find(term, withTag);
                scoring.addTag("tag " + query.field() + " " + term, withTag, weight, matching);
            }
        }
    }
}
