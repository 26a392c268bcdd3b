package io.granary.modules.search.query;

import org.jspecify.annotations.Nullable;

/**
 * A complete query.
 *
 * @param filter  selects the documents
 * @param nearest selects the nearest of these documents; null if the query has no KNN
 * @param language that of its words; null for that of the index
 */
public record ParsedQuery(Query filter, @Nullable Nearest nearest, @Nullable String language) {

    /** A query in the language of the index. */
    public ParsedQuery(Query filter, @Nullable Nearest nearest) {
        this(filter, nearest, null);
    }
}
