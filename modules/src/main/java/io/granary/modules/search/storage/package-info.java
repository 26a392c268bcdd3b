/**
 * The parts of which indexes consist: sets of documents, and arrays, sequences and dictionaries outside the heap, whose bytes are counted.
 * Documents have increasing numbers, which an index never uses again. A changed key is a new document. So lists of documents only grow at
 * their end; a reader leaves out the numbers that are gone. A {@link io.granary.modules.search.storage.Sweep} frees what is left of
 * these.
 *
 * <p>The lock of the slot guards an index. This package does not know what a document is.
 */
package io.granary.modules.search.storage;
