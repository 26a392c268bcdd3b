package io.granary.modules.search.vector;

import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.storage.BestDocuments;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.packed.NativeBytes;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;

/** The vectors of a field. A document may have several; the nearest one counts. */
public interface Vectors {

    /** Adds a document. If there is no memory, {@link #remove} frees what was added. */
    void add(int document, List<double[]> vectors);

    /** Removes the vectors of a document, if it has any. This needs no memory. */
    default void remove(int document) {}

    /** A document takes the place of another one, which is removed. It was added already. This needs no memory. */
    default void replace(int former, int document) {
        remove(former);
    }

    /** Frees what is kept of documents that are gone, as part of a sweep. */
    void sweep(Sweep sweep);

    /**
     * Takes a step of the work that makes searches faster, in less than a millisecond. Searches need not wait for it. Returns whether there
     * is more.
     */
    default boolean improve() {
        return false;
    }

    /** The vectors of an index that is being made from the keys of this one, and will replace it. */
    Vectors successor(VectorForm form, IndexMemory itsMemory);

    /** Whether there are so many vectors that searches follow links. */
    default boolean needGraph() {
        return false;
    }

    /**
     * Takes links from a file, in the next steps of {@link #improve}.
     *
     * @param name that of the graph in the file
     * @param documentOfKey -1 if a key has none
     */
    default void restore(SavedLinks saved, String name, ToIntFunction<String> documentOfKey) {}

    /** Whether {@link #improve} still takes links from a file. */
    default boolean takeLinks() {
        return false;
    }

    /** Whether enough links have changed since they were saved. */
    default boolean haveNewLinks() {
        return false;
    }

    /** Begins to write the links to a file. */
    default void beginLinks(String name, NativeBytes into) {}

    /** Writes the links of some vectors, from a number on. Returns the next number, or {@link DocumentSet#END}. */
    default int writeLinks(int from, IntFunction<String> keyOfDocument, NativeBytes into) {
        return DocumentSet.END;
    }

    /** Makes a new document have the vectors that the same key has in the index to replace. Its document there is -1 if it has none. */
    default void follow(int document, Vectors former, int itsDocument) {}

    /** The other index is now replaced. */
    default void lead(Vectors former) {}

    /** Prepares the distances to a vector. */
    Target target(double[] vector);

    /** A vector that is compared with those of documents. */
    interface Target {

        /** The distance to the nearest vector of a document; NaN if it has none. */
        double distance(int document);

        /** How far {@link #distance} may be from the exact distance; 0 if it is exact. */
        double error(int document);

        /**
         * Looks for the nearest documents without measuring all of them, if this is faster.
         *
         * @param among the documents that may be results
         * @param wanted how many documents the client wants
         * @param effort the number of documents among which the search chooses; 0 for the usual one
         * @param found gets the results
         * @return the documents that the caller still has to measure
         */
        default DocumentSet search(DocumentSet among, int wanted, int effort, BestDocuments found) {
            return among;
        }
    }
}
