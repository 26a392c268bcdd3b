package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.FieldReader;
import io.granary.modules.timeseries.storage.FieldWriter;
import io.granary.modules.timeseries.storage.Gorilla;
import io.granary.modules.timeseries.storage.Label;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of a label query for one series, as nodes exchange it. Its rows are compressed, because the node that merges the results
 * keeps all of them on the Java heap. It consists of pieces, so that no step copies a long series at once.
 *
 * <pre>
 * first piece    1 | key | labels | rows
 * further piece  0 | rows
 * deferred       2 | key | labels | estimated number of rows, which a later {@link SeriesScope} asks for
 * run            3 | number of results | results of one piece each: see {@link ResultRuns}
 * rows           their number | columns | for each column: its length, and a {@link Gorilla} stream that begins after a sample of zeros
 * </pre>
 */
final class FoundSeries implements Rows {

    static final int FURTHER = 0;
    static final int FIRST = 1;
    static final int DEFERRED = 2;
    static final int RUN = 3;

    /** A piece ends with the row that reaches this size. */
    private static final long PIECE_BITS = 16 * 1024 * Byte.SIZE;

    final String key;
    final List<Label> labels;

    /** The estimated number of rows that the result leaves out; 0 if it has all rows. */
    final long deferredRows;

    private final Iterator<byte[]> pieces;
    private Gorilla[] columns = {};
    private long left;

    FoundSeries(List<byte[]> result) {
        pieces = result.iterator();
        FieldReader in = afterFlag(pieces.next());
        key = in.text();
        labels = Label.read(in);
        if (result.getFirst()[0] == DEFERRED) {
            deferredRows = in.number();
        } else {
            deferredRows = 0;
            readRows(in);
        }
    }

    static boolean isFirst(byte[] piece) {
        return piece[0] != FURTHER;
    }

    static String keyOf(List<byte[]> result) {
        return afterFlag(result.getFirst()).text();
    }

    static FieldReader afterFlag(byte[] piece) {
        FieldReader in = new FieldReader(piece);
        in.number();
        return in;
    }

    private void readRows(FieldReader in) {
        left = in.number();
        columns = new Gorilla[in.count()];
        Arrays.setAll(columns, _ -> new Gorilla(in.words(in.count()), 0, 0, 0));
    }

    /** Encodes at most {@code count} rows. */
    static void encode(String key, List<Label> labels, @Nullable Rows rows, long count, Consumer<byte[]> pieces) {
        FieldWriter out = new FieldWriter().number(FIRST).text(key);
        Label.write(labels, out);
        long left = count;
        for (long bits = PIECE_BITS; bits >= PIECE_BITS; out = new FieldWriter().number(FURTHER)) {
            Gorilla[] columns = new Gorilla[rows == null ? 0 : rows.columns()];
            Arrays.setAll(columns, _ -> new Gorilla(new long[0], 0, 0, 0));
            long written = 0;
            for (bits = 0; bits < PIECE_BITS && written < left && rows != null && rows.next(); written++) {
                bits = 0;
                for (int i = 0; i < columns.length; i++) {
                    columns[i].write(rows.timestamp(), Double.doubleToLongBits(rows.value(i)));
                    bits += columns[i].position();
                }
            }
            left -= written;
            out.number(written).number(columns.length);
            for (Gorilla column : columns) {
                int words = Gorilla.wordsOf(column.position());
                out.number(words).words(column.words(), words);
            }
            pieces.accept(out.toBytes());
        }
    }

    /** Encodes a result without its rows, whose estimated number is positive. */
    static byte[] defer(String key, List<Label> labels, long rows) {
        FieldWriter out = new FieldWriter().number(DEFERRED).text(key);
        Label.write(labels, out);
        return out.number(rows).toBytes();
    }

    /** Before the first row is read. */
    boolean isEmpty() {
        return left == 0;
    }

    @Override
    public boolean next() {
        if (left == 0 && pieces.hasNext()) {
            readRows(afterFlag(pieces.next()));
        }
        if (left == 0) {
            return false;
        }
        left--;
        for (Gorilla column : columns) {
            column.read();
        }
        return true;
    }

    @Override
    public long timestamp() {
        return columns[0].timestamp();
    }

    @Override
    public int columns() {
        return columns.length;
    }

    @Override
    public double value(int column) {
        return Double.longBitsToDouble(columns[column].value());
    }
}
