package io.granary.modules.timeseries.storage;

import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tree.ByteTree;
import java.nio.BufferUnderflowException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a time series.
 *
 * <p>Expired samples are removed block by block, so a value may still contain some. No method shows them, and they are purged before
 * a change that would bring them back into the retention period.
 */
public class Series implements SampleSource {

    /** The most bytes of the labels of a series, and of its rules. Commands copy them to the Java heap. */
    public static final int METADATA_BYTES_MAX = 1 << 20;

    /** The size of a full block. */
    public static final int BLOCK_BYTES = Block.WORDS * Long.BYTES;

    /** A field of the header: its word, its lowest bit, and its number of bits. */
    enum Field {
        FORMAT(0, 0, 8),
        UNCOMPRESSED(0, 8, 1),
        POLICY(0, 9, 3),

        // These two, the position and the last three fields are the state of the last block's stream.
        LEADING(0, 12, 6),
        TRAILING(0, 18, 6),
        CHUNK_BYTES(0, 32, 32),
        POSITION(1, 0, 16),
        LINK_WORDS(1, 16, 24),
        LABEL_WORDS(1, 40, 24),
        BLOCKS(2, 0, 64),

        /** Includes the expired samples that are still stored. */
        SAMPLES(3, 0, 64),
        RETENTION(4, 0, 64),
        IGNORED_TIME(5, 0, 64),
        IGNORED_DIFFERENCE(6, 0, 64),
        LAST_TIMESTAMP(7, 0, 64),
        LAST_VALUE(8, 0, 64),
        LAST_DELTA(9, 0, 64);

        final int word;
        final int shift;
        final long mask;

        Field(int word, int shift, int bits) {
            this.word = word;
            this.shift = shift;
            this.mask = -1L >>> -bits;
        }
    }

    static final int HEADER_WORDS = 10;
    static final int FORMAT = 1;

    /** With the lengths of its fields, encoded metadata are a little longer than their limit. */
    private static final int METADATA_WORDS_MAX = 2 * METADATA_BYTES_MAX / Long.BYTES;

    final long[] header;
    private final Words words;

    public Series(Words words) {
        this.words = words;
        header = words.size() < HEADER_WORDS ? new long[HEADER_WORDS] : words.get(0, HEADER_WORDS);
    }

    /** Opens the series in a record. Several open series may share a tree object. */
    public static Series of(SlotStore store, long record, ByteTree tree) {
        return new Series(new StoredWords(store, record, tree));
    }

    final long get(Field field) {
        return (header[field.word] >>> field.shift) & field.mask;
    }

    public final SeriesOptions options() {
        return new SeriesOptions(get(Field.RETENTION), (int) get(Field.CHUNK_BYTES), get(Field.UNCOMPRESSED) != 0,
                Objects.requireNonNull(DuplicatePolicy.of(get(Field.POLICY))), get(Field.IGNORED_TIME),
                Double.longBitsToDouble(get(Field.IGNORED_DIFFERENCE)));
    }

    public final boolean hasLinks() {
        return get(Field.LINK_WORDS) > 0;
    }

    public final Links links() {
        return hasLinks() ? Links.read(fields(HEADER_WORDS, Field.LINK_WORDS)) : Links.NONE;
    }

    public final List<Label> labels() {
        return get(Field.LABEL_WORDS) == 0 ? List.of() : Label.read(fields(labelsIndex(), Field.LABEL_WORDS));
    }

    private FieldReader fields(long index, Field length) {
        words.reopen();
        return new FieldReader(words.get(index, (int) get(length)));
    }

    final long labelsIndex() {
        return HEADER_WORDS + get(Field.LINK_WORDS);
    }

    // -- samples

    public final boolean isEmpty() {
        return blocks() == 0;
    }

    /** 0 if the series is empty. */
    public final long lastTimestamp() {
        return get(Field.LAST_TIMESTAMP);
    }

    /** 0 if the series is empty. */
    public final double lastValue() {
        return Double.longBitsToDouble(get(Field.LAST_VALUE));
    }

    /** Samples before this timestamp have expired. */
    public final long retainedFrom() {
        return get(Field.RETENTION) == 0 ? 0 : Math.max(0, lastTimestamp() - get(Field.RETENTION));
    }

    /** The number of unexpired samples. */
    public final long size() {
        if (retainedFrom() == 0) {
            return get(Field.SAMPLES);
        }
        long first = firstRetainedBlock();
        Samples retained = new Samples();
        readBlock(first, retained);
        return get(Field.SAMPLES) - count(0, first + 1) + retained.size();
    }

    /** No stored sample is before this timestamp; 0 if the series is empty. */
    public final long storedFrom() {
        words.reopen();
        return isEmpty() ? 0 : firstTimestamp(0);
    }

    /** About the number of samples in the blocks that a range overlaps. Decodes no block. */
    public final long estimateSamples(long from, long to) {
        words.reopen();
        return isEmpty() || from > to ? 0 : (blockOf(to) - blockOf(from) + 1) * Math.ceilDiv(get(Field.SAMPLES), blocks());
    }

    /** Whether so many unexpired samples are at or after a timestamp. Decodes one block. */
    public final boolean hasSamples(long from, long wanted) {
        long found = 0;
        if (!isEmpty()) {
            words.reopen();
            long block = blockOf(Math.max(from, retainedFrom()));
            Samples first = new Samples();
            decode(block, first);
            found = (long) first.size() - first.ceiling(from);
            while (found < wanted && ++block < blocks()) {
                found += count(block, block + 1);
            }
        }
        return found >= wanted;
    }

    @Override
    public final long read(long timestamp, boolean reverse, Samples into) {
        if (isEmpty()) {
            return END;
        }
        words.reopen();
        long block = blockOf(Math.max(timestamp, retainedFrom()));
        decode(block, into);
        if (reverse) {
            return block == 0 || firstTimestamp(block) <= retainedFrom() ? END : firstTimestamp(block) - 1;
        }
        return block + 1 == blocks() ? END : firstTimestamp(block + 1);
    }

    // -- blocks

    public final long blocks() {
        return get(Field.BLOCKS);
    }

    /** The first block with an unexpired sample; 0 if the series is empty. */
    public final long firstRetainedBlock() {
        if (retainedFrom() == 0) {
            return 0;
        }
        words.reopen();
        long block = blockOf(retainedFrom());
        Samples retained = new Samples();
        decode(block, retained);
        return retained.size() == 0 ? block + 1 : block;
    }

    /** Appends the unexpired samples of a block. */
    public final void readBlock(long block, Samples into) {
        words.reopen();
        decode(block, into);
    }

    /**
     * As {@link #readBlock}, and returns the stream of these samples after the last one. Returns null if the stored stream differs from it,
     * because the block has a scale or expired samples.
     */
    public final @Nullable Gorilla readStream(long block, Samples into) {
        words.reopen();
        Gorilla stream = decode(block, into);
        if (firstTimestamp(block) < retainedFrom() || Block.scale(words.get(indexOf(block) + Block.COUNT_WORD)) > 0) {
            return null;
        }
        stream.removeBefore(Block.HEADER_BITS);
        return stream;
    }

    final Gorilla decode(long block, Samples into) {
        int before = into.size();
        Gorilla stream = decodeAll(block, into);
        if (stream == null) {
            throw new IllegalStateException("a block of a time series is corrupt");
        }
        int expired = before;
        while (expired < into.size() && into.timestamp(expired) < retainedFrom()) {
            expired++;
        }
        if (expired > before) {
            into.remove(before, expired);
        }
        return stream;
    }

    private @Nullable Gorilla decodeAll(long block, Samples into) {
        return Block.decode(words.get(indexOf(block), (int) (indexAfter(block + 1) - indexOf(block))), into);
    }

    /** The index of a block's first word. */
    final long indexOf(long block) {
        return labelsIndex() + get(Field.LABEL_WORDS) + block * Block.WORDS;
    }

    /** The index of the word after so many blocks. The last block has only the words that it needs. */
    final long indexAfter(long count) {
        return count > 0 && count == blocks() ? indexOf(count - 1) + Gorilla.wordsOf(get(Field.POSITION)) : indexOf(count);
    }

    final long firstTimestamp(long block) {
        return words.get(indexOf(block));
    }

    /** The last block that starts at or before a timestamp, or else the first one. The series is not empty. */
    final long blockOf(long timestamp) {
        long high = blocks() - 1;
        long low = firstTimestamp(high) <= timestamp ? high : 0;
        while (low < high) {
            long middle = (low + high + 1) >>> 1;
            if (firstTimestamp(middle) <= timestamp) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The number of stored samples in the blocks from one up to another one. */
    final long count(long from, long to) {
        long count = 0;
        for (long block = from; block < to; block++) {
            count += Block.count(words.get(indexOf(block) + Block.COUNT_WORD));
        }
        return count;
    }

    // -- values from other nodes

    /** Whether the value has at least as many bytes as its header announces. A slot migration brings a large value in parts. */
    public final boolean isComplete() {
        return words.size() >= HEADER_WORDS && words.size() >= indexAfter(blocks());
    }

    /** Checks every byte that a command relies on. */
    public final boolean isValid() {
        boolean fits = get(Field.FORMAT) == FORMAT && blocks() >= 0 && blocks() <= words.size()
                && get(Field.LINK_WORDS) <= METADATA_WORDS_MAX && get(Field.LABEL_WORDS) <= METADATA_WORDS_MAX
                && words.bytes == indexAfter(blocks()) * Long.BYTES;
        if (!fits || DuplicatePolicy.of(get(Field.POLICY)) == null || !options().isValid()) {
            return false;
        }
        try {
            return labels().stream().mapToLong(Label::bytes).sum() <= METADATA_BYTES_MAX
                    && links().rules().stream().allMatch(Rule::isValid) && hasValidBlocks();
        } catch (BufferUnderflowException _) {
            return false;
        }
    }

    private boolean hasValidBlocks() {
        if (isEmpty()) {
            return get(Field.SAMPLES) == 0 && lastTimestamp() == 0;
        }
        if (get(Field.POSITION) < Block.HEADER_BITS || get(Field.POSITION) > Block.BITS) {
            return false;
        }
        Samples samples = new Samples();
        long previous = -1;
        Gorilla stream = null;
        for (long block = 0; block < blocks(); block++) {
            samples.clear();
            stream = decodeAll(block, samples);
            if (stream == null) {
                return false;
            }
            for (int i = 0; i < samples.size(); i++) {
                if (samples.timestamp(i) <= previous) {
                    return false;
                }
                previous = samples.timestamp(i);
            }
        }
        return stream != null && count(0, blocks()) == get(Field.SAMPLES) && endsWith(stream, samples.value(samples.size() - 1));
    }

    private boolean endsWith(Gorilla stream, double value) {
        long position = stream.position();
        boolean padded = position % Long.SIZE == 0 || words.get(words.size() - 1) >>> position == 0;
        return padded && position == get(Field.POSITION) && stream.timestamp() == lastTimestamp() && stream.delta() == get(Field.LAST_DELTA)
                && stream.leading() == get(Field.LEADING) && stream.trailing() == get(Field.TRAILING)
                && Double.doubleToLongBits(value) == get(Field.LAST_VALUE);
    }
}
