package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Gorilla;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Samples;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads a time series in the {@link TimeSeriesFormat}. It decodes every sample, and ignores the fields that follow from them. */
final class TimeSeriesReader {

    // The encodings that have added or removed a field.
    private static final int WITH_OPTIONS = 1;
    private static final int WITH_CHUNKS = 2;
    private static final int WITH_POLICY = 3;
    private static final int WITH_OVERFLOW = 4;
    private static final int WITH_ALIGNMENT = 6;
    private static final int WITHOUT_RESET_FLAG = 7;
    private static final int WITH_IGNORE = 8;
    private static final int WITH_NAN = 9;

    /** A chunk is copied to the Java heap. Current servers create chunks of up to about 1 MiB. */
    private static final int CHUNK_BYTES_MAX = 16 << 20;

    private static final int SAMPLES_AT_ONCE = 4096;

    private final int encoding;
    private final RdbInput in;
    private final NativeBytes string;
    private final Samples pending = new Samples();
    private long previous = -1;

    TimeSeriesReader(int encoding, RdbInput in, NativeBytes string) {
        this.encoding = encoding;
        this.in = in;
        this.string = string;
    }

    void read(NativeBytes into) throws IOException {
        String key = text();
        long retentionMs = unsigned();
        long chunkBytes = unsigned() * (encoding < WITH_CHUNKS ? TimeSeriesFormat.SAMPLE_BYTES : 1);
        // early versions accepted any chunk size, which is only reported
        chunkBytes = Math.clamp(chunkBytes, Long.BYTES, Integer.MAX_VALUE) & -Long.BYTES;
        boolean uncompressed = (since(WITH_OPTIONS, TimeSeriesFormat.UNCOMPRESSED) & TimeSeriesFormat.UNCOMPRESSED) != 0;
        if (encoding >= WITH_CHUNKS) {
            unsigned();
            ModuleData.decimal(in);
            unsigned();
        }
        DuplicatePolicy policy = present(DuplicatePolicy.of(since(WITH_POLICY, 0)));
        String source = since(WITH_CHUNKS, 0) != 0 ? text() : null;
        SeriesOptions options = new SeriesOptions(retentionMs, (int) chunkBytes, uncompressed, policy, since(WITH_IGNORE, 0),
                encoding >= WITH_IGNORE ? ModuleData.decimal(in) : 0);
        require(options.isValid());
        SeriesEditor series = SeriesEditor.create(into, options, labels());
        Links links = new Links(key, source, rules());
        requireShort(links.isEmpty() ? 0 : links.bytes());
        series.links(links);
        for (long left = unsigned(); left != 0; left--) {
            if (encoding < WITH_CHUNKS) {
                add(unsigned(), ModuleData.decimal(in), series);
            } else if (uncompressed) {
                readUncompressed(series);
            } else {
                readCompressed(series);
            }
        }
        appendPending(series);
    }

    private List<Label> labels() throws IOException {
        List<Label> labels = new ArrayList<>();
        long bytes = 0;
        for (long left = unsigned(); left != 0; left--) {
            labels.add(new Label(text(), text()));
            bytes += labels.getLast().bytes();
            requireShort(bytes);
        }
        return labels;
    }

    private List<Rule> rules() throws IOException {
        List<Rule> rules = new ArrayList<>();
        long bytes = 0;
        for (long left = unsigned(); left != 0; left--) {
            String destination = text();
            Buckets buckets = new Buckets(unsigned(), since(WITH_ALIGNMENT, 0));
            Aggregator aggregator = present(Aggregator.of(unsigned()));
            long openBucket = unsigned();
            boolean hasSamples = since(WITH_NAN, 1) != 0 && openBucket != Rule.NO_BUCKET;
            rules.add(new Rule(destination, buckets, new Accumulator(aggregator, state(aggregator), hasSamples), openBucket));
            require(rules.getLast().isValid());
            bytes += rules.getLast().bytes();
            requireShort(bytes);
        }
        return rules;
    }

    private long[] state(Aggregator aggregator) throws IOException {
        long[] state = new long[aggregator.stateWords()];
        boolean lacksFlag = aggregator == Aggregator.AVG ? encoding < WITH_OVERFLOW
                : aggregator == Aggregator.FIRST && encoding < WITH_POLICY;
        for (int i = 0; i < state.length - (lacksFlag ? 1 : 0); i++) {
            state[i] = aggregator.isDouble(i) ? Double.doubleToLongBits(ModuleData.decimal(in)) : unsigned();
        }
        boolean extremes = aggregator == Aggregator.MIN || aggregator == Aggregator.MAX || aggregator == Aggregator.RANGE;
        if (extremes && encoding < WITH_ALIGNMENT) {
            // these encodings mark an empty bucket with a byte, and not with the initial extremes
            return text().equals("\1") ? new Accumulator(aggregator, false).state() : state;
        }
        if (state.length == 1 && encoding >= WITH_POLICY && encoding < WITHOUT_RESET_FLAG) {
            unsigned();
        }
        return state;
    }

    private void readUncompressed(SeriesEditor series) throws IOException {
        unsigned();
        long count = unsigned();
        long bytes = unsigned();
        ModuleData.string(in, string);
        require(bytes == string.length() && count >= 0 && count <= bytes / TimeSeriesFormat.SAMPLE_BYTES);
        for (long at = 0; at < count * TimeSeriesFormat.SAMPLE_BYTES; at += TimeSeriesFormat.SAMPLE_BYTES) {
            add(string.segment().get(LONG, at), Double.longBitsToDouble(string.segment().get(LONG, at + Long.BYTES)), series);
        }
    }

    private void readCompressed(SeriesEditor series) throws IOException {
        long bytes = unsigned();
        long count = unsigned();
        long bits = unsigned();
        long firstValue = unsigned();
        long firstTimestamp = unsigned();
        long lastTimestamp = unsigned();
        // the rest of the state for appending
        ModuleData.unsigned(in, new long[4], 0, 4);
        ModuleData.string(in, string);
        require(bytes == string.length() && bytes <= CHUNK_BYTES_MAX && bits >= 0 && bits <= bytes * Byte.SIZE && count >= 0);
        long[] words = new long[Gorilla.wordsOf(bits)];
        MemorySegment.copy(string.resize((long) words.length * Long.BYTES), LONG, 0, words, 0, words.length);
        Gorilla stream = new Gorilla(words, 0, firstTimestamp, firstValue);
        for (long i = 0; i < count; i++) {
            require(i == 0 || (stream.read() && stream.position() <= bits));
            add(stream.timestamp(), Double.longBitsToDouble(stream.value()), series);
        }
        require(count == 0 || (stream.position() == bits && stream.timestamp() == lastTimestamp));
    }

    private void add(long timestamp, double value, SeriesEditor series) throws IOException {
        require(timestamp >= 0);
        if (timestamp > previous) {
            previous = timestamp;
            pending.add(timestamp, value);
            if (pending.size() == SAMPLES_AT_ONCE) {
                appendPending(series);
            }
            return;
        }
        // RedisTimeSeries up to 1.6 appended an aggregate without looking at the destination's samples, and later versions keep these.
        appendPending(series);
        if (timestamp >= series.retainedFrom()) {
            series.put(timestamp, value, DuplicatePolicy.LAST);
        }
    }

    private void appendPending(SeriesEditor series) {
        if (pending.size() > 0) {
            series.append(pending);
            pending.clear();
        }
    }

    private long unsigned() throws IOException {
        return ModuleData.unsigned(in);
    }

    /** Reads a number that older encodings lack. */
    private long since(int firstEncoding, long absent) throws IOException {
        return encoding >= firstEncoding ? unsigned() : absent;
    }

    /** A longer text is cut off, and then exceeds the limit of its labels or rules. */
    private String text() throws IOException {
        ModuleData.string(in, string);
        return string.text(Series.METADATA_BYTES_MAX + 1);
    }

    private <T> T present(@Nullable T value) throws IOException {
        require(value != null);
        return Objects.requireNonNull(value);
    }

    private void require(boolean valid) throws IOException {
        if (!valid) {
            throw ModuleData.damage("a time series is corrupt", in);
        }
    }

    private void requireShort(long metadataBytes) throws IOException {
        if (metadataBytes > Series.METADATA_BYTES_MAX) {
            throw ModuleData.damage("the labels or the rules of a time series exceed 1 MiB", in);
        }
    }
}
