package io.granary.modules.topk;

import io.granary.modules.sketch.Header;
import io.granary.slots.packed.NativeBytes;

/**
 * The first part of a Top-K list, and the layout of its one block.
 *
 * <pre>
 * header   k 4 | width 4 | depth 4 | decay 8 | draws 4 | length of all names 4
 * block    k entries | depth rows of width buckets | names
 *
 * entry    fingerprint 4 | count 4 | offset of the name 4 | length of the name 4
 * bucket   fingerprint 4 | count 4
 * </pre>
 *
 * <p>The entries are a heap, with the lowest count at the top. An unused entry consists of zeros. The names of the items follow each
 * other in any order, without gaps. An empty name has the offset 0.
 */
public final class TopKHeader extends Header {

    public static final int ENTRY_BYTES = 16;
    public static final int BUCKET_BYTES = 8;

    /** The fields of an entry. */
    public static final int FINGERPRINT = 0;
    public static final int COUNT = 4;
    public static final int NAME_OFFSET = 8;
    public static final int NAME_LENGTH = 12;

    /** In an RDB, an entry has 24 bytes, and all entries are one string. */
    private static final long K_MAX = BYTES_MAX / 24;

    private static final int K = 0;
    private static final int WIDTH = 4;
    private static final int DEPTH = 8;
    private static final int DECAY = 12;
    private static final int DRAWS = 20;
    private static final int NAMES_LENGTH = 24;
    private static final int BYTES = 28;

    public TopKHeader(NativeBytes bytes) {
        super(bytes);
    }

    /** Describes an empty list. If a number is too large, the header is not valid. */
    public TopKHeader begin(long k, long width, long depth, double decay) {
        clear();
        setInt(K, Math.clamp(k, 0, Integer.MAX_VALUE));
        setInt(WIDTH, Math.clamp(width, 0, Integer.MAX_VALUE));
        setInt(DEPTH, Math.clamp(depth, 0, Integer.MAX_VALUE));
        setDouble(DECAY, decay);
        return this;
    }

    @Override
    public long length() {
        return BYTES;
    }

    @Override
    public long blockLength(int block) {
        return names() + namesLength() - BYTES;
    }

    @Override
    public boolean isValid() {
        return k() >= 1 && k() <= K_MAX && width() >= 1 && depth() >= 1 && (long) width() * depth() <= BYTES_MAX
                && decay() > 0 && decay() <= 1 && namesLength() >= 0 && valueLength() <= BYTES_MAX;
    }

    public int k() {
        return getInt(K);
    }

    public int width() {
        return getInt(WIDTH);
    }

    public int depth() {
        return getInt(DEPTH);
    }

    public double decay() {
        return getDouble(DECAY);
    }

    /** How many random numbers the list has used. The next one follows from this. */
    public int draws() {
        return getInt(DRAWS);
    }

    public void draws(int draws) {
        setInt(DRAWS, draws);
    }

    public int namesLength() {
        return getInt(NAMES_LENGTH);
    }

    public void namesLength(int length) {
        setInt(NAMES_LENGTH, length);
    }

    // -- positions in the value

    public static long entry(long index) {
        return BYTES + index * ENTRY_BYTES;
    }

    public long buckets() {
        return entry(k());
    }

    public long names() {
        return buckets() + (long) width() * depth() * BUCKET_BYTES;
    }
}
