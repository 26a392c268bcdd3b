package io.granary.modules.search.vector;

import io.granary.modules.search.storage.BestDocuments;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Sweep;
import java.util.List;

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
