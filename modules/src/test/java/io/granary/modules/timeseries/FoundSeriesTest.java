package io.granary.modules.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The result for a long series travels in short pieces. */
class FoundSeriesTest {

    private static final int COLUMNS = 3;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100_000})
    void thePiecesAreShortAndHaveAllRows(int rows) {
        assertThat(roundTrip(rows)).allSatisfy(piece -> assertThat(piece).hasSizeLessThan(17 * 1024));
    }

    @Test
    void aSeriesMayEndAtTheBorderOfAPiece() {
        int border = IntStream.range(0, 2000).filter(rows -> encode(rows).size() == 2).findFirst().orElseThrow();
        assertThat(roundTrip(border - 1)).hasSize(1);
        assertThat(roundTrip(border)).hasSize(2);
        assertThat(roundTrip(border + 1)).hasSize(2);
    }

    private static List<byte[]> roundTrip(int rows) {
        List<byte[]> pieces = encode(rows);
        assertThat(pieces.stream().filter(FoundSeries::isFirst)).containsExactly(pieces.getFirst());
        FoundSeries found = new FoundSeries(pieces);
        assertThat(found.key).isEqualTo("key");
        assertThat(found.isEmpty()).isEqualTo(rows == 0);
        assertThat(read(found, rows + 1)).isEqualTo(read(new Noise(), rows));
        return pieces;
    }

    private static List<byte[]> encode(int rows) {
        List<byte[]> pieces = new ArrayList<>();
        FoundSeries.encode("key", List.of(), new Noise(), rows, pieces::add);
        return pieces;
    }

    private static List<Number> read(Rows rows, int count) {
        List<Number> numbers = new ArrayList<>();
        for (int i = 0; i < count && rows.next(); i++) {
            numbers.add(rows.timestamp());
            IntStream.range(0, rows.columns()).mapToObj(rows::value).forEach(numbers::add);
        }
        return numbers;
    }

    /** Only the first column compresses well. */
    private static final class Noise implements Rows {

        private final Random random = new Random(1);
        private long timestamp;

        @Override
        public boolean next() {
            timestamp++;
            return true;
        }

        @Override
        public long timestamp() {
            return timestamp;
        }

        @Override
        public int columns() {
            return COLUMNS;
        }

        @Override
        public double value(int column) {
            return column == 0 ? 1 : random.nextDouble();
        }
    }
}
