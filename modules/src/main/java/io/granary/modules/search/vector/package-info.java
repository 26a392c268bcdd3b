/**
 * The vectors of one field of an index by the numbers of their documents, in a list ({@link io.granary.modules.search.vector.FlatVectors})
 * or in a graph ({@link io.granary.modules.search.vector.GraphVectors}). This package does not know keys.
 */
package io.granary.modules.search.vector;
