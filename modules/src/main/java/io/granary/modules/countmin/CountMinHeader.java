package io.granary.modules.countmin;

import io.granary.modules.sketch.Header;
import io.granary.slots.packed.NativeBytes;

/**
 * The first part of a Count-Min sketch. Its one block has {@link #depth} rows of {@link #width} unsigned counters, which have 4 bytes
 * unless CELL_SIZE says otherwise. The usual size is stored as 0, so that 0.6.0, whose depth has 8 bytes, reads exactly these sketches.
 *
 * <pre>
 * width 8 | depth 4 | size of a counter 4 | sum of all increments 8
 * </pre>
 */
public final class CountMinHeader extends Header {

    public static final int USUAL_CELL_BYTES = Integer.BYTES;

    private static final int WIDTH = 0;
    private static final int DEPTH = 8;
    private static final int CELL_BYTES = 12;
    private static final int TOTAL = 16;
    private static final int BYTES = 24;

    public CountMinHeader(NativeBytes bytes) {
        super(bytes);
    }

    /** Describes an empty sketch. */
    public CountMinHeader begin(long width, long depth, long cellBytes) {
        clear();
        setLong(WIDTH, width);
        // what does not fit becomes invalid
        setInt(DEPTH, Math.clamp(depth, 0, Integer.MAX_VALUE));
        setInt(CELL_BYTES, cellBytes == USUAL_CELL_BYTES ? 0 : isCellSize(cellBytes) ? (int) cellBytes : -1);
        return this;
    }

    static boolean isCellSize(long bytes) {
        return bytes == 1 || bytes == 2 || bytes == 4 || bytes == 8;
    }

    @Override
    public long length() {
        return BYTES;
    }

    @Override
    public long blockLength(int block) {
        return width() * depth() * cellBytes();
    }

    @Override
    public boolean isValid() {
        return isCellSize(cellBytes()) && width() >= 1 && depth() >= 1 && width() <= (BYTES_MAX - BYTES) / cellBytes() / depth();
    }

    public long width() {
        return getLong(WIDTH);
    }

    public long depth() {
        return getInt(DEPTH);
    }

    public int cellBytes() {
        return getInt(CELL_BYTES) == 0 ? USUAL_CELL_BYTES : getInt(CELL_BYTES);
    }

    /** The highest value of a counter. */
    long countMax() {
        return cellBytes() == Long.BYTES ? Long.MAX_VALUE : (1L << (Byte.SIZE * cellBytes())) - 1;
    }

    /** The sum of all increments. It is unsigned, and wraps around. */
    public long total() {
        return getLong(TOTAL);
    }

    public void total(long total) {
        setLong(TOTAL, total);
    }
}
