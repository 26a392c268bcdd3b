package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.slots.bitmap.BitmapKind;
import io.granary.slots.bitmap.PortableContainer;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Reads a compressed bitmap container by container, and checks every byte ({@link PortableBitmap}). The string with the bitmap is read
 * first, because its bytes may be packed. It stays in the input until the next bitmap.
 */
final class PortableBitmapReader implements RdbEntries.Reader {

    private static final int NUMBER = 0xFFFF;

    /** The bitmap's length in bytes. */
    private final long length;
    private final RdbInput in;
    private final NativeBytes bytes;
    private final MemorySegment memory;
    private long at;
    /** The first byte of the present part's containers that still has its memory. */
    private long kept;

    /** The parts that have not begun yet, and the present one. */
    private long parts;
    private long high = -1;
    private int containers;
    private int next;
    private boolean runs;
    private long runFlags;
    private long descriptions;

    /** The present container. */
    private long index = -1;
    private boolean hasRuns;
    /** The number of its bits that are 1, or of its runs. */
    private int size;
    private long data;

    /** Whether container 0 does not exist in the RDB. */
    private final boolean lacksFirst;

    private boolean begun;

    private PortableBitmapReader(long length, boolean lacksFirst, RdbInput in) throws IOException {
        this.length = length;
        this.lacksFirst = lacksFirst;
        this.in = in;
        bytes = in.collected();
        memory = bytes.segment();
        parts = number(Long.BYTES);
    }

    /** Reads the string with the bitmap. Its containers become the entries; the first one always exists. */
    static RdbEntries begin(RdbInput in) throws IOException {
        long length = in.length(Long.MAX_VALUE >>> 3, "the length of a bitmap");
        in.longString(in.collected());
        PortableBitmapReader counting = new PortableBitmapReader(length, false, in);
        long count = 0;
        boolean lacksFirst = true;
        for (; counting.nextContainer(); count++) {
            lacksFirst &= counting.index != 0;
        }
        counting.require(counting.at == counting.bytes.length());
        return new RdbEntries(lacksFirst ? count + 1 : count, new PortableBitmapReader(length, lacksFirst, in));
    }

    private void require(boolean condition) throws IOException {
        if (!condition) {
            throw in.refusal("a compressed bitmap is damaged");
        }
    }

    /** Moves behind the next bytes, and returns where they begin. */
    private long skip(long count) throws IOException {
        require(count >= 0 && count <= bytes.length() - at);
        at += count;
        return at - count;
    }

    private long number(int width) throws IOException {
        long from = skip(width);
        return switch (width) {
            case Short.BYTES -> memory.get(SHORT, from) & NUMBER;
            case Integer.BYTES -> memory.get(INT, from) & 0xFFFFFFFFL;
            default -> memory.get(LONG, from);
        };
    }

    private void beginPart() throws IOException {
        long before = high;
        high = number(Integer.BYTES);
        long cookie = number(Integer.BYTES);
        runs = (cookie & NUMBER) == PortableBitmap.WITH_RUNS;
        require(high > before && (runs || cookie == PortableBitmap.WITHOUT_RUNS));
        long count = runs ? (cookie >>> Short.SIZE) + 1 : number(Integer.BYTES);
        require(count <= PortableBitmap.CONTAINERS_MAX);
        containers = (int) count;
        next = 0;
        runFlags = skip(runs ? (count + 7) / Byte.SIZE : 0);
        descriptions = skip(count * PortableBitmap.DESCRIPTION_BYTES);
        skip(runs && count < PortableBitmap.CONTAINERS_WITH_OFFSETS ? 0 : count * Integer.BYTES);
        kept = at;
    }

    /** Moves to the next container; returns false if there is none. */
    private boolean nextContainer() throws IOException {
        while (next == containers) {
            if (parts == 0) {
                return false;
            }
            parts--;
            beginPart();
        }
        long description = descriptions + (long) next * PortableBitmap.DESCRIPTION_BYTES;
        long before = index;
        index = high << Short.SIZE | (memory.get(SHORT, description) & NUMBER);
        require(index > before);
        hasRuns = runs && (memory.get(BYTE, runFlags + next / Byte.SIZE) >>> next % Byte.SIZE & 1) != 0;
        size = hasRuns ? (int) number(Short.BYTES) : (memory.get(SHORT, description + Short.BYTES) & NUMBER) + 1;
        data = skip(hasRuns ? (long) size * PortableContainer.RUN_BYTES
                : size <= PortableContainer.ARRAY_MAX ? (long) size * Short.BYTES : PortableContainer.ALL_BYTES);
        next++;
        return true;
    }

    @Override
    public void next(ListpackBuilder into) throws IOException {
        try (PortableContainer container = new PortableContainer()) {
            if (!begun) {
                begun = true;
                into.add(BitmapKind.LENGTH);
                into.add(length);
                if (lacksFirst) {
                    into.add(0);
                    container.addEmpty(into);
                    return;
                }
            }
            require(nextContainer());
            require(hasRuns ? container.readRuns(memory, data, size)
                    : size <= PortableContainer.ARRAY_MAX ? container.readArray(memory, data, size)
                    : container.readAll(memory, data, size));
            require((index << Short.SIZE | container.last()) >>> 3 < length);
            into.add(index);
            container.addTo(into);
            kept = bytes.release(kept, at);
        }
    }
}
