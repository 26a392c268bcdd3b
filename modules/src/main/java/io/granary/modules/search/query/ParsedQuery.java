package io.granary.modules.search.query;

import org.jspecify.annotations.Nullable;

/**
 * A complete query.
 *
 * @param filter  selects the documents
 * @param nearest selects the nearest of these documents; null if the query has no KNN
 */
public record ParsedQuery(Query filter, @Nullable Nearest nearest, Matching matching) {

    /** A query without options. */
    public ParsedQuery(Query filter, @Nullable Nearest nearest) {
        this(filter, nearest, Matching.DEFAULT);
    }
}
