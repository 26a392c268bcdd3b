/**
 * The query language of FT.SEARCH and FT.AGGREGATE. {@link io.granary.modules.search.query.QueryParser} makes a tree of {@link
 * io.granary.modules.search.query.Query} from a text and its parameters. This package does not know the schema of an index: a query may
 * name a field that does not exist or has another type. It must not depend on the other packages of the search.
 */
package io.granary.modules.search.query;
