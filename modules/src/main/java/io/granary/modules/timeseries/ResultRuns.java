package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.FieldWriter;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Packs the short results of a search into runs that are sorted by key. {@link SortedResults} merges the runs, and so needs no object for
 * each series.
 */
final class ResultRuns implements Consumer<byte[]> {

    private static final int RUN_BYTES = 1 << 16;

    /** A first piece of this length is far from full, so no further piece follows it. */
    private static final int SHORT_BYTES_MAX = 1 << 10;

    private final Consumer<byte[]> pieces;
    private final SortedMap<String, byte[]> run = new TreeMap<>();
    private int bytes;

    ResultRuns(Consumer<byte[]> pieces) {
        this.pieces = pieces;
    }

    /** Takes a piece of a {@link FoundSeries}. */
    @Override
    public void accept(byte[] piece) {
        if (!FoundSeries.isFirst(piece) || piece.length > SHORT_BYTES_MAX) {
            pieces.accept(piece);
            return;
        }
        run.put(FoundSeries.keyOf(List.of(piece)), piece);
        bytes += piece.length;
        if (bytes >= RUN_BYTES) {
            flush();
        }
    }

    /** Passes on the results since the last run. */
    void flush() {
        if (!run.isEmpty()) {
            FieldWriter out = new FieldWriter().number(FoundSeries.RUN).number(run.size());
            run.values().forEach(out::bytes);
            pieces.accept(out.toBytes());
            run.clear();
            bytes = 0;
        }
    }
}
