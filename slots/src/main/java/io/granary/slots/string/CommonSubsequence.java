package io.granary.slots.string;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * The longest common subsequence of two texts. If there are several, this class finds the same one as Redis.
 *
 * <p>The usual table: {@code L(i, j)}, the length for the first {@code i} bytes of one text and the first {@code j} of the other,
 * is {@code L(i-1, j-1) + 1} where the two bytes are the same, else the greater of {@code L(i-1, j)} and {@code L(i, j-1)}. A
 * walk back from the end of the table finds the sequence itself. At a cell whose bytes differ, the walk only needs to know which
 * of the two neighbours is greater. So this class keeps one line of lengths, along the shorter text, and one bit for each cell.
 * That takes 1/32 of the memory of Redis's table.
 *
 * <p>Source for the walk, whose choice decides between sequences of the same length: lcsCommand in Redis's t_string.c.
 */
final class CommonSubsequence {
    /** A text in native memory. */
    record Text(MemorySegment memory, long offset, long length) {

        byte at(long i) {
            return getByte(memory, offset + i);
        }
    }

    /** A run of bytes that both texts contain, and its offset in each text. */
    record Range(long inFirst, long inSecond, long length) {}

    private final Text first;
    private final Text second;
    private final boolean firstIsShorter;
    private final MemorySegment choices;
    private final int length;

    /** @param arena provides the memory for the table, and must stay open as long as this object is used */
    CommonSubsequence(Text first, Text second, Arena arena) {
        this.first = first;
        this.second = second;
        firstIsShorter = first.length() < second.length();
        choices = arena.allocate((first.length() * second.length() + 7) / 8 + 1);
        length = fill();
    }

    private int fill() {
        Text shorter = firstIsShorter ? first : second;
        Text longer = firstIsShorter ? second : first;
        int width = (int) shorter.length();
        int[] line = new int[width + 1];
        long cell = 0;
        for (long i = 0; i < longer.length() && width > 0; i++) {
            byte b = longer.at(i);
            int diagonal = 0;
            for (int j = 1; j <= width; j++, cell++) {
                int above = line[j];
                int left = line[j - 1];
                if (shorter.at(j - 1) == b) {
                    line[j] = diagonal + 1;
                } else {
                    line[j] = Math.max(above, left);
                    // "above" is the cell for one byte less of the longer text, "left" the cell for one byte less of the shorter text.
                    if (firstIsShorter ? left > above : above > left) {
                        choose(cell);
                    }
                }
                diagonal = above;
            }
        }
        return line[width];
    }

    private void choose(long cell) {
        setByte(choices, cell >> 3, (byte) (getByte(choices, cell >> 3) | 1 << (cell & 7)));
    }

    /**
     * Whether the walk drops the last byte of the first text rather than that of the second, when {@code i} and {@code j} bytes
     * are left.
     */
    private boolean dropsFirst(long i, long j) {
        long cell = firstIsShorter ? (j - 1) * first.length() + i - 1 : (i - 1) * second.length() + j - 1;
        return (getByte(choices, cell >> 3) >> (cell & 7) & 1) != 0;
    }

    int length() {
        return length;
    }

    /** The sequence itself. */
    byte[] bytes() {
        byte[] bytes = new byte[length];
        int left = length;
        for (Range range : ranges()) {
            for (long i = range.length - 1; i >= 0; i--) {
                left--;
                bytes[left] = first.at(range.inFirst + i);
            }
        }
        return bytes;
    }

    /** The runs that make up the sequence. The last run comes first. */
    List<Range> ranges() {
        List<Range> ranges = new ArrayList<>();
        long i = first.length();
        long j = second.length();
        while (i > 0 && j > 0) {
            long run = 0;
            while (i > 0 && j > 0 && first.at(i - 1) == second.at(j - 1)) {
                i--;
                j--;
                run++;
            }
            if (run > 0) {
                ranges.add(new Range(i, j, run));
            } else if (dropsFirst(i, j)) {
                i--;
            } else {
                j--;
            }
        }
        return ranges;
    }
}
