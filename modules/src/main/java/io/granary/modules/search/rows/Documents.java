package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Fields;
import io.granary.modules.search.expression.Value;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The documents that a query has found. A step reads their fields when it needs them, from the keys or from the index. */
public interface Documents {

    /** The name of the field with a document's key. */
    String KEY = "__key";

    /** The name of the field with a document's score. */
    String SCORE = "__score";

    /** The names of the values that each document has, but that are no fields of its key. */
    Set<String> UNSTORED = Set.of(KEY, SCORE, Fields.MATCHED_TERMS);

    /** What {@link #next} returns after the last document. */
    int END = -1;

    /** Keys may have changed since the last call of another method. */
    void refresh(long nowMs);

    /** The heap that the result of the query occupies, approximately. */
    long bytes();

    /** The number of documents in the result. */
    int count();

    /** The number of the next document in the order of the result. */
    int next();

    /** The number of documents that were read before the first one here, and that no later step needs. */
    default long unread() {
        return 0;
    }

    /** Whether the key of a document still exists. */
    default boolean exists(int document) {
        return true;
    }

    /** Whether the documents are hashes, not JSON documents. */
    boolean areHashes();

    /** The names of the values that the query computes for each document, such as distances. Each row has them. */
    List<String> computed();

    /** Whether GROUPBY, REDUCE and SORTBY can use a name without LOAD: it is a field of the schema, a distance, the key or the score. */
    boolean isKnown(String name);

    /** Whether also APPLY and FILTER can use the name without LOAD: it is a SORTABLE field, or no field of the schema. */
    boolean isSortable(String name);

    /** A known field in the form by which documents are sorted and grouped, such as lower case; null if the document lacks it. */
    @Nullable Value sortKey(int document, String name);

    /**
     * A field as it is stored; null if the document lacks it.
     *
     * @param name a known name, the source of a field, another field of the hash, or a JSON path
     */
    @Nullable Value field(int document, String name);

    /** All fields of the hash, or the document as {@code $} if it is JSON. */
    Map<String, Value> all(int document);
}
