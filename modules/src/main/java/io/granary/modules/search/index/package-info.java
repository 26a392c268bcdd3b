/**
 * One index: its documents by number, an index for each of its fields, and the evaluation of queries. It reads keys, but never changes
 * them.
 */
package io.granary.modules.search.index;
