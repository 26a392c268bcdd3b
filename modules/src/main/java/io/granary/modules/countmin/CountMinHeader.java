package io.granary.modules.countmin;

import io.granary.modules.sketch.Header;
import io.granary.slots.packed.NativeBytes;

/**
 * The first part of a Count-Min sketch. Its one block has {@link #depth} rows of {@link #width} unsigned counters of 32 bits.
 *
 * <pre>
 * width 8 | depth 8 | sum of all increments 8
 * </pre>
 */
public final class CountMinHeader extends Header {

    private static final int WIDTH = 0;
    private static final int DEPTH = 8;
    private static final int TOTAL = 16;
    private static final int BYTES = 24;

    public CountMinHeader(NativeBytes bytes) {
        super(bytes);
    }

    /** Describes an empty sketch. */
    public CountMinHeader begin(long width, long depth) {
        clear();
        setLong(WIDTH, width);
        setLong(DEPTH, depth);
        return this;
    }

    @Override
    public long length() {
        return BYTES;
    }

    @Override
    public long blockLength(int block) {
        return width() * depth() * Integer.BYTES;
    }

    @Override
    public boolean isValid() {
        return width() >= 1 && depth() >= 1 && width() <= (BYTES_MAX - BYTES) / Integer.BYTES / depth();
    }

    public long width() {
        return getLong(WIDTH);
    }

    public long depth() {
        return getLong(DEPTH);
    }

    /** The sum of all increments. It is unsigned, and wraps around. */
    public long total() {
        return getLong(TOTAL);
    }

    public void total(long total) {
        setLong(TOTAL, total);
    }
}
