package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Gorilla;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Samples;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.modules.timeseries.storage.Words;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The format of time series. Redis 8.8 with RedisTimeSeries 8.10 has written the two payloads. */
class TimeSeriesFormatTest {

    private static final String COMPRESSED = "07814d20c1f9360f10090501610280000186a002300202028000011170047dc39425ad49b25402050205020002"
            + "0204000000000000e03f020105016c05017602000201023002050240c202813ff80000000000000243e80280000111700280000105b6028154b249ad"
            + "2594c37d0202020005c3213019873e854193ff1f06cb7fbfda82008045df374c59d29aa4b40200e00b0001000000";
    private static final String UNCOMPRESSED = "07814d20c1f9360f10090501750200023002010204040000000000001040020402010200020004000000000000"
            + "000002000200020202010203023005c31a30010100e0030002f03f02e0030e03000040032004e0010001084002040201023005c31130010400e00300"
            + "011040e0030de00a00000000";

    private static RdbValue read(byte[] payload) throws RdbException {
        MemorySegment bytes = Layouts.nativeCopy(payload);
        return DumpPayload.read(bytes, 0, bytes.byteSize(), 1000);
    }

    private static byte[] payload(String hex) {
        return HexFormat.of().parseHex(hex + "0b00" + "00".repeat(8));
    }

    private static Series series(RdbValue value) {
        return new Series(new Words(value.bytes().segment(), 0, value.bytes().length()));
    }

    private static String text(byte[] payload) throws RdbException {
        try (RdbValue value = read(payload)) {
            Series series = series(value);
            assertThat(series.isValid()).isTrue();
            Samples samples = new Samples();
            series.read(0, false, samples);
            return series.options() + " " + series.labels() + " " + series.links().rules().stream().map(Rule::latest).toList() + " "
                    + IntStream.range(0, samples.size()).mapToObj(i -> samples.timestamp(i) + "=" + samples.value(i)).toList();
        }
    }

    private static byte[] rewritten(byte[] payload, long missingBytes) throws RdbException {
        try (RdbValue value = read(payload); Arena arena = Arena.ofConfined()) {
            return DumpPayload.of(value.type(), Encoding.RAW, value.bytes().segment(), 0, value.bytes().length() - missingBytes, false,
                    arena)
                    .toArray(Layouts.BYTE);
        }
    }

    @Test
    void payloadsOfRedisAreReadAndWrittenAgain() throws RdbException {
        assertThat(text(payload(COMPRESSED))).isEqualTo(text(rewritten(payload(COMPRESSED), 0))).isEqualTo(
                "SeriesOptions[retentionMs=100000, chunkBytes=48, uncompressed=false, policy=MAX, ignoredMs=2, ignoredDifference=0.5] "
                        + "[Label[name=l, value=v]] [] [1000=1.5, 2000=1.5, 3001=-7.0, 3002=NaN, 70000=1.0E100]");
        assertThat(text(payload(UNCOMPRESSED))).isEqualTo(text(rewritten(payload(UNCOMPRESSED), 0)))
                .contains("uncompressed=true").endsWith("[1=1.0, 2=2.0, 3=3.0, 4=4.0]");
    }

    /** Redis appends to the last chunk, so a stream that is copied must have the bits and the state of one that is encoded. */
    @Test
    void theStoredStreamOfEachBlockIsThatOfItsSamples() {
        try (NativeBytes buffer = new NativeBytes()) {
            SeriesEditor series = SeriesEditor.create(buffer, new SeriesOptions(0, 4096, false, DuplicatePolicy.LAST, 0, 0), List.of());
            for (int i = 0; i < 2000; i++) {
                assertThat(series.put(1000L * i + i % 7 / 6, i < 1000 ? i % 13 : Math.sqrt(i), DuplicatePolicy.LAST)).isTrue();
            }
            assertThat(series.blocks()).isGreaterThan(10);
            for (long block = 0; block < series.blocks(); block++) {
                Samples samples = new Samples();
                Gorilla stored = Objects.requireNonNull(series.readStream(block, samples));
                Gorilla encoded = new Gorilla(new long[0], 0, samples.timestamp(0), Double.doubleToLongBits(samples.value(0)));
                for (int i = 1; i < samples.size(); i++) {
                    encoded.write(samples.timestamp(i), Double.doubleToLongBits(samples.value(i)));
                }
                assertThat(stored).usingRecursiveComparison().ignoringFields("words").isEqualTo(encoded);
                assertThat(stored.words()).isEqualTo(Arrays.copyOf(encoded.words(), Gorilla.wordsOf(encoded.position())));
            }
        }
    }

    @Test
    void aValueThatHasNotArrivedCompletelyIsWrittenAsAnEmptySeries() throws RdbException {
        assertThat(text(rewritten(payload(COMPRESSED), 9))).endsWith("[] [] []");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void eachEncodingIsRead(int encoding) throws RdbException {
        try (Arena arena = Arena.ofConfined()) {
            byte[] payload = DumpPayload.payload(9, out -> writeWithTwoRules(encoding, out), 1000, false, arena).toArray(Layouts.BYTE);
            assertThat(text(payload)).contains("chunkBytes=64", encoding < 3 ? "policy=NONE" : "policy=LAST")
                    .endsWith("[Sample[timestamp=0, value=2.5], Sample[timestamp=0, value=2.5]] [7=2.5]");
        }
    }

    /** The destination of a rule, in which a client had backfilled buckets before RedisTimeSeries 1.6 appended to it. */
    @Test
    void repeatedAndEarlierTimestampsAndAnyChunkSizeOfAnOldSeriesAreRead() throws RdbException {
        long[] timestamps = {10, 20, 20, 40, 30, 40, 50};
        ByteBuffer chunk = ByteBuffer.allocate(timestamps.length * TimeSeriesFormat.SAMPLE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < timestamps.length; i++) {
            chunk.putLong(timestamps[i]).putDouble(i);
        }
        try (Arena arena = Arena.ofConfined()) {
            byte[] payload = DumpPayload.payload(9, out -> {
                out.unsignedByte(RdbFormat.TYPE_MODULE);
                out.length(ModuleData.id("TSDB-TYPE", 5));
                for (String field : "key 0 100 1 50 6.0 7 0 0 0 0 1 10 7 112".split(" ", -1)) {
                    writeField(field, out);
                }
                writeString(chunk.array(), out);
                out.length(ModuleData.END);
            }, 1000, false, arena).toArray(Layouts.BYTE);
            assertThat(text(payload)).contains("chunkBytes=96").endsWith("[10=0.0, 20=2.0, 30=4.0, 40=5.0, 50=6.0]");
        }
    }

    private static void writeWithTwoRules(int encoding, RdbOutput out) throws IOException {
        out.unsignedByte(RdbFormat.TYPE_MODULE);
        out.length(ModuleData.id("TSDB-TYPE", encoding));
        // a field is a text, a double or an integer, and may be limited to a range of encodings
        String fields = "key 0 4:0-1 64:2-9 1:1-9 7:2-9 2.5:2-9 1:2-9 2:3-9 0:2-9 0:8-9 0.0:8-9 0 2 "
                + "sum 10 0:6-9 3 0 1:9-9 2.5 0:3-6 max 10 0:6-9 2 0 1:9-9 2.5 2.5 no:0-5 1 7 2.5:0-1 1:2-9 16:2-9";
        for (String field : fields.split(" ", -1)) {
            String[] parts = (field.contains(":") ? field : field + ":0-9").split("[:-]", -1);
            if (encoding >= Integer.parseInt(parts[1]) && encoding <= Integer.parseInt(parts[2])) {
                writeField(parts[0], out);
            }
        }
        if (encoding >= 2) {
            writeString(ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN).putLong(7).putDouble(2.5).array(), out);
        }
        out.length(ModuleData.END);
    }

    private static void writeField(String field, RdbOutput out) throws IOException {
        if (field.contains(".")) {
            ModuleData.decimal(Double.parseDouble(field), out);
        } else if (Character.isDigit(field.charAt(0))) {
            ModuleData.unsigned(Long.parseLong(field), out);
        } else {
            writeString(field.getBytes(StandardCharsets.US_ASCII), out);
        }
    }

    private static void writeString(byte[] bytes, RdbOutput out) throws IOException {
        out.length(ModuleData.STRING);
        out.string(Layouts.nativeCopy(bytes), 0, bytes.length);
    }

    @Test
    void aCorruptPayloadIsRefusedOrGivesAValidSeries() throws RdbException {
        int refused = 0;
        for (byte[] intact : List.of(rewritten(payload(COMPRESSED), 0), rewritten(payload(UNCOMPRESSED), 0))) {
            for (int bit = 10 * Byte.SIZE; bit < (intact.length - DumpPayload.FOOTER_BYTES) * Byte.SIZE; bit++) {
                byte[] corrupt = intact.clone();
                corrupt[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
                try {
                    text(corrupt);
                } catch (RdbException _) {
                    refused++;
                }
            }
        }
        assertThat(refused).isPositive();
    }

    @Test
    void aCorruptValueFromAnotherNodeIsRefusedOrReadable() throws RdbException {
        try (RdbValue value = read(payload(COMPRESSED))) {
            MemorySegment bytes = value.bytes().segment();
            for (long bit = 0; bit < value.bytes().length() * Byte.SIZE; bit++) {
                byte intact = bytes.get(Layouts.BYTE, bit / Byte.SIZE);
                bytes.set(Layouts.BYTE, bit / Byte.SIZE, (byte) (intact ^ (1 << (bit % Byte.SIZE))));
                if (series(value).isValid()) {
                    assertThat(series(value).size()).isBetween(1L, 5L);
                }
                bytes.set(Layouts.BYTE, bit / Byte.SIZE, intact);
            }
        }
    }
}
