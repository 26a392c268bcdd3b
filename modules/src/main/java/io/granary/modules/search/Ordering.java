package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.Step.SortKey;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.FieldType;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Progress;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.List;

/**
 * Chooses the first documents of FT.SEARCH in short steps, because SORTBY may have to read each key that was found. Keys may change between
 * two steps: a document then counts with its present value, or no longer if its key has gone.
 */
final class Ordering implements Progress {

    /** The documents of a step: less than a millisecond if their keys are read, or if the index knows the values. */
    private static final int KEYS_OF_A_STEP = 256;
    private static final int DOCUMENTS_OF_A_STEP = 1 << 14;
    /** How many keys are looked up in the time in which one is read. */
    private static final int KEYS_ONLY_FOUND = 8;

    private final Index index;
    private final SearchOptions options;
    private final Matches matches;
    private final FoundFields fields;
    private final RowMemory memory;
    private final Ranking ranking;
    private final int documentsOfAStep;
    private int next;
    private boolean mayBeGone;

    Ordering(Index index, SearchOptions options, Matches matches, FoundFields fields, HeapShare share) {
        this.index = index;
        this.options = options;
        this.matches = matches;
        this.fields = fields;
        SortKey sortBy = options.sortBy;
        if (sortBy != null && !fields.isKnown(sortBy.name())) {
            throw new CommandException("Property `" + sortBy.name() + "` not loaded nor in schema");
        }
        Field field = sortBy == null ? null : index.definition().field(sortBy.name());
        documentsOfAStep = field == null || field.type() == FieldType.NUMERIC ? DOCUMENTS_OF_A_STEP : KEYS_OF_A_STEP;
        memory = new RowMemory(share);
        ranking = new Ranking(options.offset + options.rows, sortBy != null && sortBy.descending(), memory);
        next = options.offset + options.rows > 0 ? matches.documents().next(0) : DocumentSet.END;
    }

    Index index() {
        return index;
    }

    SearchOptions options() {
        return options;
    }

    Matches matches() {
        return matches;
    }

    FoundFields fields() {
        return fields;
    }

    /** Takes a step. Returns whether all documents are in order. */
    boolean step(long nowMs) {
        fields.refresh(nowMs);
        for (int left = mayBeGone ? Math.min(documentsOfAStep, KEYS_OF_A_STEP * KEYS_ONLY_FOUND) : documentsOfAStep;
                left > 0 && next != DocumentSet.END; left--) {
            if (!mayBeGone || fields.exists(next)) {
                ranking.offer(next, options.sortBy == null ? Value.of(matches.order(next)) : fields.sortKey(next, options.sortBy.name()));
            }
            next = matches.documents().next(next + 1);
        }
        return next == DocumentSet.END;
    }

    /** Other clients were served since the last step. */
    void resume() {
        mayBeGone = true;
    }

    /** The chosen documents in their order. */
    List<Ranked> take() {
        List<Ranked> chosen = ranking.take();
        if (mayBeGone) {
            chosen.removeIf(each -> !fields.exists(each.document()));
        }
        return chosen;
    }

    @Override
    public void close() {
        memory.close();
    }
}
