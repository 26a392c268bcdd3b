package io.granary.modules.search.text;

/**
 * A TEXT field of an index.
 *
 * @param weight       the factor for the frequency of its words
 * @param stems        whether a query also finds words with the same stem; false with NOSTEM
 * @param indexesEmpty whether a query can find empty texts; true with INDEXEMPTY
 * @param phonetic     whether a query also finds words that sound alike
 */
public record TextField(String name, double weight, boolean stems, boolean indexesEmpty, boolean phonetic) {}
