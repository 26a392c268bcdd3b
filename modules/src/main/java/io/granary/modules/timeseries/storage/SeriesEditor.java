package io.granary.modules.timeseries.storage;

import io.granary.modules.search.schema.Field;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.util.ArrayList;
import java.util.List;

/**
 * Changes a time series. A method that runs out of memory has changed no unexpired sample.
 *
 * <p>Most samples are appended to the stream of the last block. Every other change decodes the blocks that it concerns, and encodes
 * them again.
 */
public final class SeriesEditor extends Series {

    /** A sample begins in the last word of a stream, and ends within so many words. */
    private static final int TAIL_WORDS = Gorilla.wordsOf(Long.SIZE + Gorilla.SAMPLE_BITS_MAX);

    private final WritableWords words;

    private SeriesEditor(WritableWords words) {
        super(words);
        this.words = words;
    }

    /** Opens the series in a record. Several open series may share a tree object. */
    public static SeriesEditor of(SlotStore store, long record, ByteTree tree) {
        return new SeriesEditor(new StoredWords(store, record, tree));
    }

    /** Opens the series in a buffer. */
    public static SeriesEditor of(NativeBytes buffer) {
        return new SeriesEditor(new BufferedWords(buffer));
    }

    /** Begins a series without samples in an empty buffer. */
    public static SeriesEditor create(NativeBytes buffer, SeriesOptions options, List<Label> labels) {
        BufferedWords words = new BufferedWords(buffer);
        words.grow(HEADER_WORDS);
        SeriesEditor series = new SeriesEditor(words);
        series.set(Field.FORMAT, FORMAT);
        series.alter(options, labels);
        return series;
    }

    /** The record of a stored series. Each change may move it. */
    public long record() {
        return ((StoredWords) words).record();
    }

    private void set(Field field, long number) {
        header[field.word] = (header[field.word] & ~(field.mask << field.shift)) | (number << field.shift);
    }

    private void beginChange() {
        words.reopen();
        words.own(0, HEADER_WORDS);
    }

    private void endChange() {
        words.set(0, header, HEADER_WORDS);
    }

    // -- metadata

    public void alter(SeriesOptions options, List<Label> labels) {
        beginChange();
        purge();
        FieldWriter out = new FieldWriter();
        if (!labels.isEmpty()) {
            Label.write(labels, out);
        }
        replace(labelsIndex(), Field.LABEL_WORDS, out.toWords());
        set(Field.RETENTION, options.retentionMs());
        set(Field.CHUNK_BYTES, options.chunkBytes());
        set(Field.UNCOMPRESSED, options.uncompressed() ? 1 : 0);
        set(Field.POLICY, options.policy().ordinal());
        set(Field.IGNORED_TIME, options.ignoredMs());
        set(Field.IGNORED_DIFFERENCE, Double.doubleToLongBits(options.ignoredDifference()));
        endChange();
        try {
            removeExpiredBlocks();
        } catch (MemoryExhaustedException _) {
            // The change is complete, and must be replicated. No command shows these blocks, and a later write removes them.
        }
    }

    public void links(Links links) {
        beginChange();
        replace(HEADER_WORDS, Field.LINK_WORDS, links.toWords());
        endChange();
    }

    private void replace(long index, Field length, long[] content) {
        words.replace(index, get(length), content, content.length);
        set(length, content.length);
    }

    // -- samples

    /** Whether a sample with this timestamp would be the newest one. */
    public boolean isNew(long timestamp) {
        return isEmpty() || timestamp > lastTimestamp();
    }

    /** Adds a sample, which must not have expired. Returns false if the policy refuses it. */
    public boolean put(long timestamp, double value, DuplicatePolicy policy) {
        beginChange();
        if (isNew(timestamp) && appendToStream(timestamp, value)) {
            return true;
        }
        removeExpiredBlocks();
        Samples samples = new Samples();
        long block = 0;
        if (!isEmpty()) {
            block = blockOf(timestamp);
            decode(block, samples);
        }
        int index = samples.ceiling(timestamp);
        boolean exists = index < samples.size() && samples.timestamp(index) == timestamp;
        if (exists && policy.refuses(samples.value(index), value)) {
            return false;
        }
        samples.put(timestamp, exists ? policy.merge(samples.value(index), value) : value);
        rewrite(block, Math.min(block + 1, blocks()), samples);
        return true;
    }

    /** Adds ascending samples, the first of which {@link #isNew}. */
    public void append(Samples added) {
        beginChange();
        Samples samples = new Samples();
        if (!isEmpty()) {
            decode(blocks() - 1, samples);
        }
        for (int i = 0; i < added.size(); i++) {
            samples.add(added.timestamp(i), added.value(i));
        }
        rewrite(Math.max(0, blocks() - 1), blocks(), samples);
    }

    /** Returns false if the last block is full, or should get another scale. */
    private boolean appendToStream(long timestamp, double value) {
        if (isEmpty()) {
            return false;
        }
        long block = indexOf(blocks() - 1);
        long countWord = words.get(block + Block.COUNT_WORD);
        int scale = Block.scale(countWord);
        if (!Block.isInteger(value, scale) && (scale > 0 || Block.isInteger(lastValue(), 0))) {
            return false;
        }
        int position = (int) get(Field.POSITION);
        int fullWords = position / Long.SIZE;
        int fullBits = fullWords * Long.SIZE;
        Gorilla stream = new Gorilla(new long[TAIL_WORDS], position - fullBits, lastTimestamp(), Block.scaled(lastValue(), scale));
        stream.resume(get(Field.LAST_DELTA), (int) get(Field.LEADING), (int) get(Field.TRAILING));
        if (!stream.write(timestamp, Block.scaled(value, scale), Block.BITS - fullBits)) {
            return false;
        }
        int tailWords = Gorilla.wordsOf(stream.position());
        words.own(block, words.size() - block);
        int missing = (int) (block + fullWords + tailWords - words.size());
        if (missing > 0) {
            words.grow(missing);
        }
        words.set(block + Block.COUNT_WORD, countWord + 1);
        stream.words()[0] |= words.get(block + fullWords);
        words.set(block + fullWords, stream.words(), tailWords);
        set(Field.SAMPLES, get(Field.SAMPLES) + 1);
        setLast(stream, fullBits, value);
        endChange();
        return true;
    }

    private void setLast(Gorilla stream, int bitsBefore, double value) {
        set(Field.POSITION, bitsBefore + stream.position());
        set(Field.LEADING, stream.leading());
        set(Field.TRAILING, stream.trailing());
        set(Field.LAST_DELTA, stream.delta());
        set(Field.LAST_TIMESTAMP, stream.timestamp());
        set(Field.LAST_VALUE, Double.doubleToLongBits(value));
    }

    /** Removes the samples between two timestamps, both inclusive. Returns their number. */
    public long delete(long from, long to) {
        beginChange();
        purge();
        if (isEmpty() || from > to) {
            return 0;
        }
        long first = blockOf(from);
        long last = blockOf(to);
        Samples kept = new Samples();
        decode(first, kept);
        if (last > first) {
            decode(last, kept);
        }
        kept.remove(kept.ceiling(from), kept.higher(to));
        if (kept.size() == 0 && first > 0 && last + 1 == blocks()) {
            // the previous block becomes the last one
            decode(--first, kept);
        }
        long before = get(Field.SAMPLES);
        rewrite(first, last + 1, kept);
        return before - get(Field.SAMPLES);
    }

    private void removeExpiredBlocks() {
        long first = retainedFrom() == 0 ? 0 : blockOf(retainedFrom());
        if (first > 0) {
            rewrite(0, first, new Samples());
        }
    }

    /** Removes all expired samples. */
    private void purge() {
        removeExpiredBlocks();
        if (!isEmpty() && firstTimestamp(0) < retainedFrom()) {
            Samples retained = new Samples();
            decode(0, retained);
            rewrite(0, 1, retained);
        }
    }

    /** Replaces the blocks from one up to another one. The samples may be empty unless they replace only the end of the series. */
    private void rewrite(long from, long to, Samples samples) {
        boolean atEnd = to == blocks();
        List<Block> blocks = encode(samples, samples.size());
        if (!atEnd && blocks.size() > 1) {
            // A full block with a nearly empty neighbor would be split again by the next late sample.
            blocks = encode(samples, Math.ceilDiv(samples.size(), blocks.size()));
        }
        long[] encoded = new long[blocks.size() * Block.WORDS];
        for (int i = 0; i < blocks.size(); i++) {
            System.arraycopy(blocks.get(i).stream().words(), 0, encoded, i * Block.WORDS, Block.WORDS);
        }
        Gorilla last = blocks.isEmpty() ? new Gorilla(encoded, 0, 0, 0) : blocks.getLast().stream();
        int unused = atEnd && !blocks.isEmpty() ? Block.WORDS - Gorilla.wordsOf(last.position()) : 0;
        long removed = count(from, to);
        words.replace(indexOf(from), indexAfter(to) - indexOf(from), encoded, encoded.length - unused);
        set(Field.BLOCKS, blocks() - (to - from) + blocks.size());
        set(Field.SAMPLES, get(Field.SAMPLES) - removed + samples.size());
        if (atEnd) {
            setLast(last, 0, blocks.isEmpty() ? 0 : samples.value(samples.size() - 1));
        }
        endChange();
    }

    private static List<Block> encode(Samples samples, int samplesMax) {
        List<Block> blocks = new ArrayList<>();
        for (int next = 0; next < samples.size(); next += blocks.getLast().count()) {
            blocks.add(Block.of(samples, next, Math.min(samples.size(), next + samplesMax)));
        }
        return blocks;
    }
}
