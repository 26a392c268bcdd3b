package io.granary.modules.search.index;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.Nearest;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.Term;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.shape.Relation;
import io.granary.modules.search.shape.Shape;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.text.Scorer;
import io.granary.modules.search.text.Scoring;
import io.granary.modules.search.text.TextSearch;
import io.granary.slots.command.CommandException;
import io.granary.slots.geo.GeoPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One run of a query in an index. Each part of the query gets the documents that are still possible, and returns those among them that it
 * selects. So the expensive parts, which measure distances, see few documents.
 */
final class Evaluation {

    private final Index index;
    private final Map<String, Scores> distances = new LinkedHashMap<>();
    /** The VECTOR_RANGEs of the query that {@link FilterPreparation} measures. */
    private final IdentityHashMap<Query.VectorRange, RangeMeasure> measured = new IdentityHashMap<>();

    /** Null if the result needs no scores. */
    private final @Nullable Scorer scorer;

    private final TextSearch words;
    private final Matching options;

    Evaluation(Index index, Matching options, @Nullable Scorer scorer) {
        this.index = index;
        this.options = options;
        words = index.words().search(options);
        this.scorer = scorer;
    }

    Matches run(ParsedQuery query, DocumentSet within) {
        DocumentSet found = find(query.filter(), within);
        return new Matches(found, scores(query.filter(), found), null, distances);
    }

    /** The scores of documents that match a query. They are 0 if the result needs none. */
    Scores scores(Query query, DocumentSet found) {
        Scores scores = new Scores(found);
        Scoring scoring = scoring(query, scores);
        if (scoring != null) {
            scoring.complete();
        }
        return scores;
    }

    /** What computes the scores of documents that match a query; null if the result needs none. */
    @Nullable Scoring scoring(Query query, Scores scores) {
        if (scorer == null) {
            return null;
        }
        Scoring scoring = words.scoring(scorer, index.alive(), scores);
        new Relevance(index, this, scoring, scorer, options).add(query, scores);
        return scoring;
    }

    /** Begins to prepare a query in steps. What an earlier beginning has found counts no longer. */
    FilterPreparation prepare(Query query, DocumentSet within) {
        measured.clear();
        return new FilterPreparation(this, words.prepare(query), query, within);
    }

    /** What measures the vectors of all VECTOR_RANGEs of a query. The caller takes its steps. */
    Deque<RangeMeasure> ranges(Query query, DocumentSet within) {
        addRanges(query, within);
        return new ArrayDeque<>(measured.values());
    }

    private void addRanges(Query query, DocumentSet within) {
        switch (query) {
            case Query.VectorRange range -> {
                VectorIndex vectors = index.fields().vectors(range.field());
                if (vectors != null) {
                    measured.put(range, new RangeMeasure(index, range, vectors, within));
                }
            }
            case Query.And(List<Query> parts) -> {
                DocumentSet possible = all(parts.stream().filter(part -> !hasRange(part)).toList(), within);
                parts.forEach(part -> addRanges(part, possible));
            }
            case Query.Optional _ -> {
                // measures no vectors
            }
            default -> query.parts().forEach(part -> addRanges(part, within));
        }
    }

    private static boolean hasRange(Query query) {
        return switch (query) {
            case Query.VectorRange _ -> true;
            case Query.Optional _ -> false;
            default -> query.parts().stream().anyMatch(Evaluation::hasRange);
        };
    }

    /** The search for the nearest vectors of a query with KNN; null if there is no such field. */
    @Nullable NearestSearch nearest(Nearest nearest, Query filter, DocumentSet within) {
        if (index.definition().field(nearest.distanceName()) != null) {
            throw new CommandException("Property `" + nearest.distanceName() + "` already exists in schema");
        }
        VectorIndex vectors = index.fields().vectors(nearest.field());
        if (vectors == null) {
            return null;
        }
        VectorOptionCheck.check(nearest.options(), vectors.form(), filter instanceof Query.All);
        return new NearestSearch(index, this, nearest, filter, within, vectors);
    }

    /** The distances that have a name. */
    Map<String, Scores> distances() {
        return distances;
    }

    /** The documents of {@code within} that a part selects, as a new set. */
    DocumentSet find(Query query, DocumentSet within) {
        return switch (query) {
            case Query.All _, Query.Optional _ -> within.copy();
            case Query.None _ -> new DocumentSet(0);
            case Query.And(List<Query> parts) -> all(parts, within);
            case Query.Or(List<Query> parts) -> {
                DocumentSet found = new DocumentSet(index.end());
                for (Query part : parts) {
                    found.or(find(part, within));
                }
                yield found;
            }
            case Query.Not(Query part) -> within.copy().andNot(find(part, within));
            case Query.Weighted(Query part, _) -> find(part, within);
            case Query.Tags(String field, List<Term> terms) -> tags(field, terms).and(within);
            case Query.NumericRange range -> {
                NumericIndex numbers = index.fields().numbers(range.field());
                yield numbers == null ? new DocumentSet(0) : numbers.find(
                        range.min(), range.includesMin(), range.max(), range.includesMax(), within).and(within);
            }
            case Query.GeoRadius circle -> {
                GeoIndex positions = index.fields().positions(circle.field());
                yield positions == null ? new DocumentSet(0) : positions.find(
                        new GeoPosition(circle.longitude(), circle.latitude()), circle.radiusMeters()).and(within);
            }
            case Query.ShapeRelation(String field, String relation, String text) -> {
                Shape shape = Shape.parse(text);
                if (shape == null) {
                    throw new CommandException(
                            "Invalid shape in the query: Expected a POINT or a POLYGON with at most " + Shape.POINTS_MAX + " points");
                }
                ShapeIndex shapes = index.fields().shapes(field);
                yield shapes == null ? new DocumentSet(0) : shapes.find(Relation.valueOf(relation), shape, within);
            }
            case Query.VectorRange range -> range(range, within);
            case Query.Missing(String field) -> missing(field).and(within);
            case Query.Word word -> words.find(word).and(within);
            case Query.Phrase phrase -> all(
                phrase.words().stream().filter(part -> !(part instanceof Query.Word)).toList(), words.find(phrase).and(within));
        };
    }

    private DocumentSet all(List<? extends Query> parts, DocumentSet within) {
        List<Query> ordered = new ArrayList<>(parts);
        ordered.sort(Comparator.comparingInt(Evaluation::cost));
        DocumentSet found = within;
        for (Query part : ordered) {
            found = find(part, found);
        }
        return found;
    }

    /** How much a part costs for each document that is still possible. */
    private static int cost(Query query) {
        return switch (query) {
            case Query.VectorRange _, Query.ShapeRelation _ -> 3;
            case Query.GeoRadius _ -> 2;
            case Query.NumericRange _, Query.Not _ -> 1;
            default -> 0;
        };
    }

    private DocumentSet tags(String field, List<Term> terms) {
        DocumentSet found = new DocumentSet(index.end());
        TagIndex tags = index.fields().tags(field);
        for (Term term : terms) {
            if (tags != null) {
                if (term.equals(new Term.Exact("")) && !index.hasFlag(field, Flag.INDEXEMPTY)) {
                    throw new CommandException("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
                }
                tags.find(term, options, found);
            }
        }
        return found;
    }

    private DocumentSet missing(String field) {
        DocumentSet found = new DocumentSet(index.end());
        index.fields().missing(field, found);
        return found;
    }

    private DocumentSet range(Query.VectorRange range, DocumentSet within) {
        VectorIndex vectors = index.fields().vectors(range.field());
        if (vectors == null) {
            return new DocumentSet(0);
        }
        RangeMeasure measure = measured.get(range);
        if (measure == null) {
            measure = new RangeMeasure(index, range, vectors, within);
            while (!measure.step()) {
                // nothing changes meanwhile
            }
        }
        DocumentSet found = measure.found().copy().and(within);
        String name = range.options().distanceName();
        if (name != null) {
            distances.put(name, measure.distances().only(found.copy()));
        }
        return found;
    }
}
