package io.granary.slots.pathhash;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.ReplyWriter;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * A field of a path with its value, as one string: the {@link PathKey} of path and field, and the value behind it. One instance reads
 * one entry after another.
 */
final class PathEntry {
    private final NativeBytes unescaped = NativeBytes.lasting();
    private MemorySegment bytes = MemorySegment.NULL;
    private long start;
    private long pathEnd;
    private long fieldEnd;
    private long end;

    /** Reads an entry. Returns false if the bytes are not one. */
    boolean read(MemorySegment memory, long offset, long length) {
        bytes = memory;
        start = offset;
        end = offset + length;
        pathEnd = endOfPart(start);
        fieldEnd = pathEnd < 0 ? -1 : endOfPart(pathEnd + 2);
        return fieldEnd >= 0;
    }

    private long endOfPart(long from) {
        for (long at = from; at < end - 1; at++) {
            if (getByte(bytes, at) == 0) {
                byte mark = getByte(bytes, at + 1);
                if (mark != PathKey.ESCAPED) {
                    return mark == PathKey.END ? at : -1;
                }
                at++;
            }
        }
        return -1;
    }

    /** The bytes of the path, as the client has sent them. Valid until the next call of this object. */
    NativeBytes path() {
        return text(start, pathEnd);
    }

    /** As {@link #path}, for the field. */
    NativeBytes field() {
        return text(pathEnd + 2, fieldEnd);
    }

    private NativeBytes text(long from, long to) {
        unescaped.clear();
        long copied = from;
        for (long at = from; at < to; at++) {
            if (getByte(bytes, at) == 0) {
                unescaped.append(bytes, copied, at + 1 - copied);
                at++;
                copied = at + 1;
            }
        }
        unescaped.append(bytes, copied, to - copied);
        return unescaped;
    }

    void replyPath(ReplyWriter reply) {
        NativeBytes path = path();
        reply.bulk(path.segment(), 0, path.length());
    }

    void replyField(ReplyWriter reply) {
        NativeBytes field = field();
        reply.bulk(field.segment(), 0, field.length());
    }

    void replyValue(ReplyWriter reply) {
        reply.bulk(bytes, fieldEnd + 2, end - fieldEnd - 2);
    }

    MemorySegment bytes() {
        return bytes;
    }

    long valueOffset() {
        return fieldEnd + 2;
    }

    long valueLength() {
        return end - fieldEnd - 2;
    }

    boolean beginsWith(PathKey key) {
        return key.length() <= end - start && Layouts.equal(bytes, start, key.bytes().segment(), 0, key.length());
    }

    /** Whether the whole entry equals some bytes. */
    boolean isEqual(NativeBytes other) {
        return end - start == other.length() && Layouts.equal(bytes, start, other.segment(), 0, (int) other.length());
    }
}
