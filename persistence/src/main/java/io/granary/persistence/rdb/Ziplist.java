package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * Reads ziplists, which Redis has written before version 7. Source: ziplist.c of Redis.
 *
 * <pre>
 * total bytes 4 | offset of the last entry 4 | number of entries 2 | entries | FF
 *
 * entry: length of the entry before it, 1 byte or FE and 4 | encoding | data
 * </pre>
 */
final class Ziplist {

    private static final int HEADER_BYTES = 10;
    private static final int COUNT_OFFSET = 8;
    private static final int UNKNOWN_COUNT = 0xFFFF;
    private static final int END = 0xFF;
    private static final int LONG_LENGTH = 0xFE;

    private static final int STRING_32 = 0x80;
    private static final int INTEGER_16 = 0xC0;
    private static final int INTEGER_32 = 0xD0;
    private static final int INTEGER_64 = 0xE0;
    private static final int INTEGER_24 = 0xF0;
    private static final int INTEGER_8 = 0xFE;
    private static final int INTEGER_0 = 0xF1;
    private static final int INTEGER_12 = 0xFD;

    private final MemorySegment memory;
    private final long end;
    private final ListpackBuilder into;
    private long at = HEADER_BYTES;

    private Ziplist(NativeBytes bytes, ListpackBuilder into) {
        memory = bytes.segment();
        end = bytes.length() - 1;
        this.into = into;
    }

    /** Appends all entries to a listpack. Returns false if the bytes are not exactly one valid ziplist. */
    static boolean copy(NativeBytes bytes, ListpackBuilder into) {
        if (bytes.length() <= HEADER_BYTES || bytes.segment().get(INT, 0) != bytes.length()) {
            return false;
        }
        return new Ziplist(bytes, into).copy();
    }

    private boolean copy() {
        long count = 0;
        long previous = 0;
        while (at < end) {
            long entry = at;
            if (!previousLengthIs(previous) || !copyEntry()) {
                return false;
            }
            previous = at - entry;
            count++;
        }
        int told = memory.get(SHORT, COUNT_OFFSET) & 0xFFFF;
        return at == end && unsigned(end) == END && (told == UNKNOWN_COUNT || told == count);
    }

    private int unsigned(long offset) {
        return memory.get(BYTE, offset) & 0xFF;
    }

    /** Checks the length of the previous entry. Lengths below 254 may also be stored in five bytes. */
    private boolean previousLengthIs(long length) {
        int first = unsigned(at++);
        if (first != LONG_LENGTH) {
            return first == length;
        }
        at += Integer.BYTES;
        return at <= end && Integer.toUnsignedLong(memory.get(INT, at - Integer.BYTES)) == length;
    }

    private boolean copyEntry() {
        if (at >= end) {
            return false;
        }
        int encoding = unsigned(at++);
        return switch (encoding >>> 6) {
            case 0 -> string(encoding & 0x3F);
            case 1 -> at < end && string((encoding & 0x3F) << 8 | unsigned(at++));
            case 2 -> encoding == STRING_32 && end - at >= Integer.BYTES
                    && string(Integer.toUnsignedLong(Integer.reverseBytes(memory.get(INT, (at += Integer.BYTES) - Integer.BYTES))));
            default -> integer(encoding);
        };
    }

    private boolean string(long length) {
        if (length > end - at) {
            return false;
        }
        into.add(memory, at, (int) length);
        at += length;
        return true;
    }

    private boolean integer(int encoding) {
        if (encoding >= INTEGER_0 && encoding <= INTEGER_12) {
            into.add(encoding - INTEGER_0);
            return true;
        }
        int bytes = switch (encoding) {
            case INTEGER_8 -> 1;
            case INTEGER_16 -> 2;
            case INTEGER_24 -> 3;
            case INTEGER_32 -> 4;
            case INTEGER_64 -> 8;
            default -> Integer.MAX_VALUE;
        };
        if (bytes > end - at) {
            return false;
        }
        into.add(switch (bytes) {
            case 1 -> memory.get(BYTE, at);
            case 2 -> memory.get(SHORT, at);
            case 3 -> (memory.get(SHORT, at) & 0xFFFF) | memory.get(BYTE, at + 2) << 16;
            case 4 -> memory.get(INT, at);
            default -> memory.get(LONG, at);
        });
        at += bytes;
        return true;
    }
}
