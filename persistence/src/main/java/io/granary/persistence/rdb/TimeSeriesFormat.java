package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Gorilla;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Samples;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.modules.timeseries.storage.Words;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The format of time series in an RDB. This class writes encoding 9, with one chunk for each block, and reads all earlier encodings.
 *
 * <pre>
 * key | retention | chunk size | options | last timestamp | last value | samples | duplicate policy | has source | [source]
 *     | ignored time | ignored difference | labels | rules | chunks
 * rule                destination | duration | alignment | aggregator | open bucket | has samples | state
 * compressed chunk    bytes | samples | bits | first value | first timestamp | last timestamp | last delta | last value
 *                     | leading zeros | trailing zeros | stream
 * uncompressed chunk  first timestamp | samples | bytes | pairs of a timestamp and a value
 * </pre>
 */
final class TimeSeriesFormat extends ByteFormat {

    static final int ENCODING = 9;
    static final int UNCOMPRESSED = 1;
    static final int SAMPLE_BYTES = 16;

    private static final int COMPRESSED = 2;

    /** Stands for a value that a slot migration has not completed. The log brings the whole value later. */
    private static final SeriesOptions OF_INCOMPLETE = new SeriesOptions(0, 4096, false, DuplicatePolicy.BLOCK, 0, 0);

    TimeSeriesFormat() {
        super(ValueType.TIME_SERIES, ValueType.TIME_SERIES.text(), ENCODING, "time series");
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        try (NativeBytes string = new NativeBytes()) {
            new TimeSeriesReader(encoding, in, string).read(into);
        }
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        write(new Series(new Words(bytes, offset, length)), out);
    }

    @Override
    boolean writeTree(Trees trees, RdbOutput out) throws IOException {
        write(new Series(new Words(trees.bytes())), out);
        return true;
    }

    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        write(new Series(new Words(out.collected().segment(), 0, out.collected().length())), out);
        out.collected().clear();
    }

    private void write(Series series, RdbOutput out) throws IOException {
        try (NativeBytes string = new NativeBytes()) {
            if (series.isComplete()) {
                write(series, string, out);
                return;
            }
            try (NativeBytes empty = new NativeBytes()) {
                write(SeriesEditor.create(empty, OF_INCOMPLETE, List.of()), string, out);
            }
        }
    }

    private void write(Series series, NativeBytes string, RdbOutput out) throws IOException {
        SeriesOptions options = series.options();
        Links links = series.links();
        out.length(ModuleData.id(module(), ENCODING));
        // RESTORE gives a series the name of its key, so a payload needs a name only for its rules
        out.length(ModuleData.STRING);
        if (!out.repeatKey()) {
            out.string(copy(links.key(), string), 0, links.key().length());
        }
        unsigned(out, options.retentionMs(), options.chunkBytes(), options.uncompressed() ? UNCOMPRESSED : COMPRESSED,
                series.lastTimestamp());
        ModuleData.decimal(series.lastValue(), out);
        unsigned(out, series.size(), options.policy().ordinal(), links.source() == null ? 0 : 1);
        if (links.source() != null) {
            text(links.source(), string, out);
        }
        unsigned(out, options.ignoredMs());
        ModuleData.decimal(options.ignoredDifference(), out);
        List<Label> labels = series.labels();
        unsigned(out, labels.size());
        for (Label label : labels) {
            text(label.name(), string, out);
            text(label.value(), string, out);
        }
        unsigned(out, links.rules().size());
        for (Rule rule : links.rules()) {
            writeRule(rule, string, out);
        }
        writeChunks(series, string, out);
        out.length(ModuleData.END);
    }

    private static void writeRule(Rule rule, NativeBytes string, RdbOutput out) throws IOException {
        Accumulator state = rule.accumulator();
        text(rule.destination(), string, out);
        unsigned(out, rule.buckets().duration(), rule.buckets().alignment(), state.aggregator().code(), rule.openBucket(),
                state.hasSamples() ? 1 : 0);
        for (int i = 0; i < state.state().length; i++) {
            if (state.aggregator().isDouble(i)) {
                ModuleData.decimal(Double.longBitsToDouble(state.state()[i]), out);
            } else {
                unsigned(out, state.state()[i]);
            }
        }
    }

    /** An empty series has one empty chunk. */
    private static void writeChunks(Series series, NativeBytes string, RdbOutput out) throws IOException {
        long first = series.firstRetainedBlock();
        long chunks = Math.max(1, series.blocks() - first);
        unsigned(out, chunks);
        Samples samples = new Samples();
        for (long block = first; block < first + chunks; block++) {
            samples.clear();
            Gorilla stored = series.isEmpty() ? null : series.readStream(block, samples);
            long[] words = series.options().uncompressed() ? beginUncompressed(samples, out) : beginCompressed(samples, stored, out);
            MemorySegment.copy(words, 0, string.resize((long) words.length * Long.BYTES), LONG, 0, words.length);
            out.length(ModuleData.STRING);
            out.string(string.segment(), 0, string.length());
        }
    }

    /** Writes the numbers of a chunk, and returns its data. */
    private static long[] beginUncompressed(Samples samples, RdbOutput out) throws IOException {
        long[] words = new long[2 * Math.max(1, samples.size())];
        for (int i = 0; i < samples.size(); i++) {
            words[2 * i] = samples.timestamp(i);
            words[2 * i + 1] = Double.doubleToLongBits(samples.value(i));
        }
        unsigned(out, words[0], samples.size(), (long) words.length * Long.BYTES);
        return words;
    }

    /** @param stored the stream of the samples, if they need not be encoded again */
    private static long[] beginCompressed(Samples samples, @Nullable Gorilla stored, RdbOutput out) throws IOException {
        long firstTimestamp = samples.size() == 0 ? 0 : samples.timestamp(0);
        long firstValue = samples.size() == 0 ? 0 : Double.doubleToLongBits(samples.value(0));
        Gorilla stream = stored;
        if (stream == null) {
            stream = new Gorilla(new long[Series.BLOCK_BYTES / Long.BYTES], 0, firstTimestamp, firstValue);
            for (int i = 1; i < samples.size(); i++) {
                stream.write(samples.timestamp(i), Double.doubleToLongBits(samples.value(i)));
            }
        }
        long[] words = Arrays.copyOf(stream.words(), Gorilla.wordsOf(stream.position() + 1));
        unsigned(out, (long) words.length * Long.BYTES, samples.size(), stream.position(), firstValue, firstTimestamp, stream.timestamp(),
                stream.delta(), stream.value(), stream.leading(), stream.trailing());
        return words;
    }

    private static void unsigned(RdbOutput out, long... numbers) throws IOException {
        for (long number : numbers) {
            ModuleData.unsigned(number, out);
        }
    }

    private static void text(String text, NativeBytes string, RdbOutput out) throws IOException {
        out.length(ModuleData.STRING);
        out.string(copy(text, string), 0, text.length());
    }

    private static MemorySegment copy(String text, NativeBytes into) {
        return into.resize(text.length()).copyFrom(MemorySegment.ofArray(text.getBytes(StandardCharsets.ISO_8859_1)));
    }
}
