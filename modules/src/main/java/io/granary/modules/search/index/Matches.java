package io.granary.modules.search.index;

import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a query has found.
 *
 * @param documents the documents that match, with KNN only the nearest ones
 * @param scores how well they match, with KNN without their distances
 * @param nearest the distances of KNN; null without KNN
 * @param distances all distances that have a name, those of KNN included. A document of another alternative of the query may lack one
 */
public record Matches(DocumentSet documents, Scores scores, @Nullable Scores nearest, Map<String, Scores> distances) {

    /** The number by which a document is ordered if the client names no field. The lowest one comes first. */
    public double order(int document) {
        return nearest == null ? -scores.of(document) : nearest.of(document);
    }
}
