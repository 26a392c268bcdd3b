package io.granary.persistence.rdb;

import io.granary.slots.bitmap.PortableContainer;
import java.io.IOException;

/** Writes the containers of a bitmap as one string ({@link PortableBitmap}). */
final class PortableBitmapWriter {

    private final BitmapContainers all;
    private final PortableContainer container;

    /** The present 32-bit bitmap: the places where it begins and ends, and facts about its containers. */
    private long from;
    private long to;
    private int containers;
    private boolean hasRuns;
    private long dataBytes;

    private PortableBitmapWriter(BitmapContainers all, PortableContainer container) {
        this.all = all;
        this.container = container;
    }

    static void write(BitmapContainers all, RdbOutput out) throws IOException {
        try (PortableContainer container = new PortableContainer()) {
            new PortableBitmapWriter(all, container).write(out);
        }
    }

    private long high(long at) {
        return all.number(at) >>> Short.SIZE;
    }

    private long show(long at) {
        return all.show(at, container);
    }

    /** Moves to the next 32-bit bitmap that has bits; returns false after the last one. */
    private boolean nextPart() {
        containers = 0;
        while (containers == 0 && to != BitmapContainers.END) {
            from = to;
            hasRuns = false;
            dataBytes = 0;
            for (long high = high(from); to != BitmapContainers.END && high(to) == high; ) {
                to = show(to);
                containers += container.ones() > 0 ? 1 : 0;
                hasRuns |= container.hasRuns();
                dataBytes += container.bytes();
            }
        }
        return containers > 0;
    }

    private boolean hasOffsets() {
        return !hasRuns || containers >= PortableBitmap.CONTAINERS_WITH_OFFSETS;
    }

    /** The bytes of the present 32-bit bitmap before its first container. */
    private long headBytes() {
        return (hasRuns ? Integer.BYTES + (containers + 7) / Byte.SIZE : 2 * Integer.BYTES)
                + (long) containers * (PortableBitmap.DESCRIPTION_BYTES + (hasOffsets() ? Integer.BYTES : 0));
    }

    private void write(RdbOutput out) throws IOException {
        long parts = 0;
        long bytes = Long.BYTES;
        to = all.first();
        while (nextPart()) {
            parts++;
            bytes += Integer.BYTES + headBytes() + dataBytes;
        }
        out.length(bytes);
        out.littleEndianLong(parts);
        to = all.first();
        while (nextPart()) {
            writePart(out);
        }
    }

    private void writePart(RdbOutput out) throws IOException {
        out.littleEndianInt((int) high(from));
        if (hasRuns) {
            out.littleEndianInt(PortableBitmap.WITH_RUNS | (containers - 1) << Short.SIZE);
            writeRunFlags(out);
        } else {
            out.littleEndianInt(PortableBitmap.WITHOUT_RUNS);
            out.littleEndianInt(containers);
        }
        for (long at = from; at != to; ) {
            long key = all.number(at) & 0xFFFF;
            at = show(at);
            if (container.ones() > 0) {
                out.littleEndianInt((int) key | (container.ones() - 1) << Short.SIZE);
            }
        }
        if (hasOffsets()) {
            writeOffsets(out);
        }
        for (long at = from; at != to; ) {
            at = show(at);
            if (container.ones() > 0) {
                out.bytes(container.written(), 0, container.bytes());
            }
        }
    }

    private void writeRunFlags(RdbOutput out) throws IOException {
        int flags = 0;
        int count = 0;
        for (long at = from; at != to; ) {
            at = show(at);
            if (container.ones() > 0) {
                flags |= container.hasRuns() ? 1 << count % Byte.SIZE : 0;
                count++;
                if (count % Byte.SIZE == 0 || count == containers) {
                    out.unsignedByte(flags);
                    flags = 0;
                }
            }
        }
    }

    /** Writes where each container begins. The numbers have 32 bits, also in bitmaps that are longer. */
    private void writeOffsets(RdbOutput out) throws IOException {
        long offset = headBytes();
        for (long at = from; at != to; ) {
            at = show(at);
            if (container.ones() > 0) {
                out.littleEndianInt((int) offset);
                offset += container.bytes();
            }
        }
    }
}
