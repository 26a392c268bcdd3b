package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Changes the contents of arrays and objects, and keeps the headers of all arrays and objects around them correct.
 *
 * <p>A change that runs out of memory changes no value. It first gives long headers to those containers that outgrow their short
 * ones, from the outermost to the innermost. Each of these steps leaves an equal document. Then it makes sure that the headers
 * can be written, replaces the contents, and writes the headers.
 */
public final class DocumentEditor {

    /** The memory that an editor needs for headers. */
    public static final int SCRATCH_BYTES = 2 * Form.LONG_HEADER_BYTES;

    private static final int INITIAL_DEPTH = 8;
    private static final int WIDENING_BYTES = Form.LONG_HEADER_BYTES - Form.SHORT_HEADER_BYTES;

    private final EditableDocument bytes;
    private final Document document;
    private final MemorySegment scratch;

    /** The positions of the containers around the place of the change, from the root on. */
    private long[] around = new long[INITIAL_DEPTH];

    private int depth;

    /** @param scratch native memory of at least {@link #SCRATCH_BYTES} bytes */
    public DocumentEditor(EditableDocument bytes, MemorySegment scratch) {
        this.bytes = bytes;
        this.document = bytes.document();
        this.scratch = scratch;
    }

    public Document document() {
        return document;
    }

    /** Selects the place outside of all containers. */
    public void leaveAll() {
        depth = 0;
    }

    /** Selects the contents of a container, which lies in the container that was entered before. */
    public void enter(long container) {
        if (depth == around.length) {
            around = Arrays.copyOf(around, 2 * depth);
        }
        around[depth++] = container;
    }

    /** The number of containers around the place. */
    public int depth() {
        return depth;
    }

    /**
     * Replaces bytes in the contents of the innermost container. If they grow, the containers and all their contents may move.
     *
     * @param at where the bytes begin
     * @param from memory outside of the document
     * @param elements how many more elements or members the container has afterwards
     */
    public void replace(long at, long removed, MemorySegment from, long offset, long added, long elements) {
        if (added == removed && elements == 0) {
            // No header changes.
            bytes.replace(at, removed, from, offset, added);
            return;
        }
        long shifted = added > removed ? at + widen(added - removed) : at;
        for (int i = 0; i < depth; i++) {
            own(around[i]);
        }
        bytes.replace(shifted, removed, from, offset, added);
        for (int i = 0; i < depth; i++) {
            grow(around[i], added - removed, i == depth - 1 ? elements : 0);
        }
    }

    /** Removes bytes from the contents of the innermost container. No header changes its size, so all earlier positions stay valid. */
    public void remove(long at, long removed, long elements) {
        replace(at, removed, scratch, 0, 0, -elements);
    }

    /** Gives long headers to the containers that need them. Returns by how many bytes the innermost contents have moved. */
    private long widen(long more) {
        long moved = 0;
        for (int i = 0; i < depth; i++) {
            around[i] += moved;
            long at = around[i];
            if (document.hasLongHeader(at)) {
                continue;
            }
            long length = document.end(at) - document.first(at);
            // If the contents fit, so does their count, and so do the contents of all containers within them.
            if (length + more > Form.SHORT_MAX) {
                widen(i, length, document.count(at));
                moved += WIDENING_BYTES;
            }
        }
        return moved;
    }

    private void widen(int level, long length, long count) {
        long at = around[level];
        DocumentBuilder.writeLongHeader(scratch, 0, document.type(at) == JsonType.OBJECT, length, count);
        for (int i = 0; i < level; i++) {
            own(around[i]);
        }
        bytes.replace(at, Form.SHORT_HEADER_BYTES, scratch, 0, Form.LONG_HEADER_BYTES);
        for (int i = 0; i < level; i++) {
            grow(around[i], WIDENING_BYTES, 0);
        }
    }

    private void own(long container) {
        bytes.own(container, document.first(container) - container);
    }

    /** Adds to the length and the count in a header. Both may be negative. */
    private void grow(long at, long more, long elements) {
        boolean isLong = document.hasLongHeader(at);
        long length = document.end(at) - document.first(at) + more;
        long count = document.count(at) + elements;
        if (isLong) {
            scratch.set(INT, 0, (int) length);
            scratch.set(INT, Integer.BYTES, (int) count);
            bytes.write(at + 1, scratch, 0, 2L * Integer.BYTES);
        } else {
            scratch.set(BYTE, 0, (byte) length);
            scratch.set(BYTE, 1, (byte) count);
            bytes.write(at + 1, scratch, 0, 2);
        }
    }
}
