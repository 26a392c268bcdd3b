/**
 * Search in hashes and JSON documents: the commands whose names begin with {@code FT.}.
 *
 * <pre>
 * FT.SEARCH -> query: syntax tree -> index: documents that match -> nearest, by score or by field -> reply
 * FT.AGGREGATE                    ->                             -> rows: LOAD, GROUPBY, APPLY ..  -> reply
 * </pre>
 *
 * <p>An index belongs to one slot and contains keys of this slot. Its definition is a reserved hash in the slot, so it reaches replicas,
 * files and new owners like all data. The index itself is not data: each node builds its own from the keys. A write only notes its key; the
 * next search applies the notes first.
 *
 * <p>The names of fields, tags, words and queries are strings in which each character is one byte (ISO 8859-1). So a name of any bytes
 * has a string, which is as long as in Redis. Only the text index decodes UTF-8.
 */
package io.granary.modules.search;
