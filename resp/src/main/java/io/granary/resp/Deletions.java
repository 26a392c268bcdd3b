package io.granary.resp;

import static io.granary.resp.Segments.getByte;

import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * Recognizes a request that only deletes keys or elements, before all of it has arrived. Such a request frees memory, so it must work on a
 * node that has too little for other requests of its size.
 */
public final class Deletions {

    /** A deletion may have so many arguments, whatever the limit for other requests is. Redis before version 7 allows as many. */
    public static final int ARGUMENTS_ASSURED = 1024 * 1024;

    private static final List<String> NAMES = List.of("$3\r\nDEL", "$6\r\nUNLINK", "$4\r\nHDEL", "$4\r\nSREM", "$4\r\nZREM");

    /** So many bytes after the first line of a request contain each of the names. */
    static final int NAME_BYTES_MAX = "$6\r\nUNLINK".length();

    private Deletions() {}

    /** Whether the bytes begin with a deletion. The decoder has accepted their first line. */
    public static boolean beginsAt(MemorySegment in, int from, int to) {
        int at = from;
        while (at < to && getByte(in, at) != '\n') {
            at++;
        }
        int name = at + 1;
        return to - name >= NAME_BYTES_MAX && NAMES.stream().anyMatch(each -> matches(in, name, each));
    }

    private static boolean matches(MemorySegment in, int at, String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.toUpperCase((char) getByte(in, at + (long) i)) != text.charAt(i)) {
                return false;
            }
        }
        return true;
    }
}
