package io.granary.modules.search.rows;

import org.jspecify.annotations.Nullable;

/** The step LIMIT. {@code LIMIT 0 0} reads all rows, because the client wants their number. */
final class Limiting implements Rows {

    private final Rows source;
    private final boolean counts;
    private long skipped;
    private long left;

    /** @param countsAll whether to read all rows with any count */
    Limiting(Rows source, long offset, long count, boolean countsAll) {
        this.source = source;
        counts = countsAll || count == 0;
        skipped = offset;
        left = count;
    }

    long left() {
        return left;
    }

    @Override
    public @Nullable Row next() {
        while (counts || left > 0) {
            Row row = source.next();
            if (row == null) {
                return null;
            }
            if (skipped > 0) {
                skipped--;
            } else if (left > 0) {
                left--;
                return row;
            }
        }
        return null;
    }
}
