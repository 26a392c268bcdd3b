package io.granary.slots.pathhash;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * The beginning of a {@link PathEntry}: a path, or a path and a field. Zero bytes are escaped, and two bytes end each part. So the
 * order of the entries is that of the paths, and then that of the fields.
 *
 * <pre>
 * zero byte  00 FF
 * end        00 01; 00 02 is greater than all entries of the path before it
 * </pre>
 */
final class PathKey {
    static final byte END = 1;
    static final byte ESCAPED = (byte) 0xFF;

    private static final MemorySegment END_OF_PART = Layouts.nativeCopy(new byte[] {0, END});
    private static final MemorySegment BEHIND_PART = Layouts.nativeCopy(new byte[] {0, END + 1});
    private static final MemorySegment ZERO = Layouts.nativeCopy(new byte[] {0, ESCAPED});
    private static final int MARK_BYTES = 2;

    private final NativeBytes bytes;
    private long pathLength;

    /** @param into an empty string that becomes the key */
    PathKey(NativeBytes into) {
        bytes = into;
    }

    /** The key of the path in an argument. It uses the first buffer of the call. */
    static PathKey of(SlotCall call, int argument) {
        return new PathKey(call.buffer(0)).path(call.request(), argument);
    }

    NativeBytes bytes() {
        return bytes;
    }

    int length() {
        return (int) bytes.length();
    }

    PathKey path(Request request, int argument) {
        return path(request.bytes(), request.offset(argument), request.length(argument));
    }

    PathKey path(MemorySegment path, long offset, long length) {
        bytes.clear();
        part(path, offset, length);
        pathLength = bytes.length();
        return this;
    }

    /** Adds a field behind the path, in place of any other field. */
    PathKey field(Request request, int argument) {
        return field(request.bytes(), request.offset(argument), request.length(argument));
    }

    PathKey field(MemorySegment field, long offset, long length) {
        bytes.resize(pathLength);
        part(field, offset, length);
        return this;
    }

    private void part(MemorySegment text, long offset, long length) {
        escaped(text, offset, length);
        bytes.append(END_OF_PART, 0, MARK_BYTES);
    }

    private void escaped(MemorySegment text, long offset, long length) {
        long from = 0;
        for (long i = 0; i < length; i++) {
            if (getByte(text, offset + i) == 0) {
                bytes.append(text, offset + from, i - from);
                bytes.append(ZERO, 0, MARK_BYTES);
                from = i + 1;
            }
        }
        bytes.append(text, offset + from, length - from);
    }

    /** Makes this key greater than all entries of its path, or of its field, but not greater than the next ones. */
    PathKey behind() {
        bytes.resize(bytes.length() - MARK_BYTES);
        bytes.append(BEHIND_PART, 0, MARK_BYTES);
        return this;
    }

    /** Makes this key the beginning that all paths with a prefix have in common. */
    PathKey prefix(MemorySegment prefix, long offset, long length) {
        bytes.clear();
        escaped(prefix, offset, length);
        pathLength = bytes.length();
        return this;
    }
}
