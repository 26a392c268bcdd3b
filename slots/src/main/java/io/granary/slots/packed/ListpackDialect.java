package io.granary.slots.packed;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The two ways in which servers write the length after an element of 2^14 - 1, 2^21 - 1 or 2^28 - 1 bytes. These are the strings of 16,378,
 * 2,097,146 and 268,435,450 bytes. Each server reads only its own dialect, and no version number of an RDB or a payload names it.
 */
public enum ListpackDialect {
    /** The length has a leading zero: {@code 00 FF FF}. Granary stores and saves this dialect. */
    PADDED,
    /** The length is as short as possible: {@code 7F FF}. Redis from 8.8 on, and Valkey from 9.1 on. */
    SHORTEST;

    private static final int FIRST_BORDER = (1 << 14) - 1;
    private static final int LONG_STRING_HEADER_BYTES = 5;
    private static final Pattern SERVER = Pattern.compile("(redis|valkey) (\\d{1,3})\\.(\\d{1,3})");

    /** The dialect of a server with a name and a version, such as {@code redis 8.8.0}. */
    public static ListpackDialect ofServer(String server) {
        Matcher version = SERVER.matcher(server);
        if (!version.lookingAt()) {
            return PADDED;
        }
        int number = Integer.parseInt(version.group(2)) * 1000 + Integer.parseInt(version.group(3));
        return number >= (version.group(1).equals("redis") ? 8_008 : 9_001) ? SHORTEST : PADDED;
    }

    /** Whether the dialects differ for a valid listpack. */
    public static boolean differFor(MemorySegment memory, long listpack, long length) {
        long end = listpack + length - 1;
        for (long at = Listpack.first(listpack); end - at > FIRST_BORDER; at = Listpack.next(memory, at)) {
            if (tailAtBorder(memory, at, end) >= 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * Appends a listpack to an empty buffer in this dialect. Returns false, and appends nothing, if no element changes. The listpack may be
     * damaged; then the result is damaged, too.
     */
    public boolean translate(MemorySegment memory, long listpack, long length, NativeBytes into) {
        long end = listpack + length - 1;
        long copied = listpack;
        for (long at = Listpack.first(listpack); at >= 0 && at < end; ) {
            long tail = tailAtBorder(memory, at, end);
            if (tail < 0) {
                at = Listpack.checkedNext(memory, at, end);
                continue;
            }
            ListpackDialect found = Segments.getByte(memory, tail) == 0 ? PADDED : SHORTEST;
            at = tail + Listpack.lengthBytes(tail - at) - (found == PADDED ? 0 : 1);
            if (found != this) {
                into.append(memory, copied, tail - copied);
                copied = translateTail(memory, tail, into);
            }
        }
        if (copied == listpack) {
            return false;
        }
        into.append(memory, copied, end + 1 - copied);
        Segments.setInt(into.segment(), 0, (int) (Listpack.bytes(memory, listpack) + into.length() - length));
        return true;
    }

    /** Where the length after an element begins, if the dialects differ for it; otherwise -1. */
    private static long tailAtBorder(MemorySegment memory, long element, long end) {
        if (Segments.getByte(memory, element) != (byte) Listpack.STRING_32 || end - element < LONG_STRING_HEADER_BYTES) {
            return -1;
        }
        long bytes = Listpack.dataBytes(memory, element);
        boolean atBorder = bytes == FIRST_BORDER || bytes == (1 << 21) - 1 || bytes == (1 << 28) - 1;
        return atBorder && element + bytes + 1 < end ? element + bytes : -1;
    }

    /** Adds or drops the leading zero. The top bit of the next byte says whether one precedes it. Returns the offset after this byte. */
    private long translateTail(MemorySegment memory, long tail, NativeBytes into) {
        long group = this == PADDED ? tail : tail + 1;
        if (this == PADDED) {
            into.appendByte(0);
        }
        into.appendByte(Segments.getByte(memory, group) ^ 0x80);
        return group + 1;
    }
}
