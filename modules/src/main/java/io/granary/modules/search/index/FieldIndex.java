package io.granary.modules.search.index;

import io.granary.modules.search.storage.Sweep;
import org.jspecify.annotations.Nullable;

/**
 * The index of one field. A key is read in full before any field of it is added, because one invalid field keeps the whole key out.
 *
 * @param <T> what the index keeps of a document
 */
interface FieldIndex<T> {

    /** Where the field lies in a key. */
    Source source();

    /** Reads the field of the open key; null if it is missing. */
    @Nullable T read(KeyReader key) throws InvalidFieldException;

    /** Adds a document, whose number is higher than all before. */
    void add(int document, T value);

    /** A document is gone. An index that keeps it must expect that its number is asked for. */
    default void remove(int document) {}

    /** A key has changed: its new document was added, and the former one is gone. */
    default void replace(int former, int document) {
        remove(former);
    }

    /** Frees what is kept of documents that are gone, as part of a sweep. */
    void sweep(Sweep sweep);
}
