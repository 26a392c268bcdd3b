package io.granary.slots.bitmap;

import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/** Packs the bits of a chunk into the form of a {@link Container} that needs the least memory. */
final class ContainerWriter {
    private ContainerWriter() {}

    /** Writes a container. Returns its number of bytes, or 0 if all bits are 0: then nothing is written. */
    static int write(BitString chunk, MemorySegment to, long offset) {
        int ones = 0;
        int runs = 0;
        long before = 0;
        for (long bit = 0; bit < chunk.length() * Byte.SIZE; bit += Long.SIZE) {
            long word = chunk.word(bit);
            ones += Long.bitCount(word);
            runs += Long.bitCount(word & ~(word >>> 1 | before << (Long.SIZE - 1)));
            before = word;
        }
        if (ones == 0) {
            return 0;
        }
        int single = ones <= Container.ARRAY_MAX ? ones * Short.BYTES : Container.BYTES;
        if (Short.BYTES + runs * Container.RUN_BYTES < single) {
            return runs(chunk, to, offset);
        }
        return ones <= Container.ARRAY_MAX ? array(chunk, to, offset) : all(chunk, ones, to, offset);
    }

    private static int array(BitString chunk, MemorySegment to, long offset) {
        setByte(to, offset, Container.ARRAY);
        long at = offset + 1;
        for (long bit = 0; bit < chunk.length() * Byte.SIZE; bit += Long.SIZE) {
            for (long word = chunk.word(bit); word != 0; word &= ~Long.highestOneBit(word)) {
                setShort(to, at, (short) (bit + Long.numberOfLeadingZeros(word)));
                at += Short.BYTES;
            }
        }
        return (int) (at - offset);
    }

    private static int runs(BitString chunk, MemorySegment to, long offset) {
        setByte(to, offset, Container.RUNS);
        long at = offset + 1;
        long last = chunk.length() * Byte.SIZE - 1;
        long first = chunk.find(true, 0, last);
        while (first >= 0) {
            long end = first == last ? -1 : chunk.find(false, first, last);
            long behind = end < 0 ? last + 1 : end;
            setShort(to, at, (short) first);
            setShort(to, at + Short.BYTES, (short) (behind - first - 1));
            at += Container.RUN_BYTES;
            first = behind > last ? -1 : chunk.find(true, behind, last);
        }
        return (int) (at - offset);
    }

    private static int all(BitString chunk, int ones, MemorySegment to, long offset) {
        setByte(to, offset, Container.ALL);
        setShort(to, offset + 1, (short) (ones - 1));
        long at = offset + 1 + Short.BYTES;
        Segments.copy(chunk.memory(), chunk.offset(), to, at, chunk.length());
        to.asSlice(at + chunk.length(), Container.BYTES - chunk.length()).fill((byte) 0);
        return Container.BYTES_MAX;
    }
}
