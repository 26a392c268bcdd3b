package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.Documents;
import io.granary.modules.search.storage.DocumentSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The documents of FT.AGGREGATE: the nearest first if the query has KNN, else the oldest first. */
final class FoundDocuments implements Documents {

    private final Index index;
    private final FoundFields fields;
    private final List<String> computed;
    private final DocumentSet found;
    /** The documents in the order of their distance; null if the numbers of the documents are the order. */
    private final int @Nullable [] nearest;
    private int next;
    private boolean isRead;
    private boolean mayBeGone;

    FoundDocuments(Index index, FoundFields fields, Matches matches, boolean byDistance, boolean withScores) {
        this.index = index;
        this.fields = fields;
        computed = new ArrayList<>(matches.distances().keySet());
        if (withScores) {
            computed.add(SCORE);
        }
        found = matches.documents();
        nearest = byDistance ? byScore(matches) : null;
    }

    /** Other clients were served since the query began, so keys may be gone from the first step on. */
    void resume() {
        isRead = true;
    }

    private static int[] byScore(Matches matches) {
        DocumentSet found = matches.documents();
        return IntStream.iterate(found.next(0), document -> document != DocumentSet.END, document -> found.next(document + 1)).boxed()
                .sorted(Comparator.comparingDouble(matches::order)).mapToInt(Integer::intValue).toArray();
    }

    @Override
    public void refresh(long nowMs) {
        // unless the query has paused, the first step runs with its lock
        mayBeGone = isRead;
        isRead = true;
        fields.refresh(nowMs);
    }

    @Override
    public int count() {
        return found.count();
    }

    @Override
    public long bytes() {
        return index.end() / Byte.SIZE + (1L + computed.size()) * found.count() * Double.BYTES;
    }

    @Override
    public int next() {
        int document = follow();
        while (document != END && mayBeGone && !fields.exists(document)) {
            document = follow();
        }
        return document;
    }

    private int follow() {
        if (nearest != null) {
            return next < nearest.length ? nearest[next++] : END;
        }
        int document = next == DocumentSet.END ? next : found.next(next);
        next = document == DocumentSet.END ? document : document + 1;
        return document == DocumentSet.END ? END : document;
    }

    @Override
    public boolean exists(int document) {
        return fields.exists(document);
    }

    @Override
    public boolean areHashes() {
        return !index.definition().json();
    }

    @Override
    public List<String> computed() {
        return computed;
    }

    @Override
    public boolean isKnown(String name) {
        return fields.isKnown(name);
    }

    @Override
    public boolean isSortable(String name) {
        return fields.isComputed(name) || index.definition().isSortable(name);
    }

    @Override
    public @Nullable Value sortKey(int document, String name) {
        fields.useIndexed(document);
        return fields.shownKey(document, name);
    }

    @Override
    public @Nullable Value field(int document, String name) {
        fields.use(document);
        return fields.field(document, name);
    }

    @Override
    public Map<String, Value> all(int document) {
        fields.use(document);
        return fields.all(document);
    }
}
