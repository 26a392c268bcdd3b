package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.FieldReader;
import io.granary.modules.timeseries.storage.FieldWriter;
import io.granary.modules.timeseries.storage.Gorilla;
import io.granary.modules.timeseries.storage.Label;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.RowMemory;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a label query for one series, as nodes exchange it. Its rows are compressed, because the node that merges the results
 * keeps all of them on the Java heap.
 *
 * <pre>
 * key | labels | rows | columns | for each column: its length, and a {@link Gorilla} stream that begins after a sample of zeros
 * </pre>
 */
final class FoundSeries implements Rows {

    /** {@link FieldWriter} makes up to four copies of the streams, and the reply to the merging node is a further one. */
    private static final int COPIES = 5;

    final String key;
    final List<Label> labels;

    private final Gorilla[] columns;
    private long left;

    FoundSeries(byte[] encoded) {
        FieldReader in = new FieldReader(encoded);
        key = in.text();
        labels = Label.read(in);
        left = in.number();
        columns = new Gorilla[in.count()];
        Arrays.setAll(columns, _ -> new Gorilla(in.words(in.count()), 0, 0, 0));
    }

    static String keyOf(byte[] encoded) {
        return new FieldReader(encoded).text();
    }

    /** Encodes at most {@code count} rows. */
    static byte[] encode(String key, List<Label> labels, @Nullable Rows rows, long count, RowMemory memory) {
        Gorilla[] columns = new Gorilla[rows == null ? 0 : rows.columns()];
        Arrays.setAll(columns, _ -> new Gorilla(new long[0], 0, 0, 0));
        long before = memory.used();
        long written = 0;
        for (; rows != null && written < count && rows.next(); written++) {
            for (int i = 0; i < columns.length; i++) {
                int capacity = columns[i].words().length;
                columns[i].write(rows.timestamp(), Double.doubleToLongBits(rows.value(i)));
                if (columns[i].words().length > capacity) {
                    // the words are copied below, and the array may double again
                    memory.take(3L * (columns[i].words().length - capacity) * Long.BYTES);
                    HeapRoom.requireIfLong(2L * columns.length * columns[i].words().length * Long.BYTES);
                }
            }
        }
        HeapRoom.requireIfLong(COPIES * Arrays.stream(columns).mapToLong(column -> column.position() / Byte.SIZE).sum());
        FieldWriter out = new FieldWriter().text(key);
        Label.write(labels, out);
        out.number(written).number(columns.length);
        for (Gorilla column : columns) {
            int words = Gorilla.wordsOf(column.position());
            out.number(words).words(column.words(), words);
        }
        memory.give(memory.used() - before);
        return out.toBytes();
    }

    boolean isEmpty() {
        return left == 0;
    }

    @Override
    public boolean next() {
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
