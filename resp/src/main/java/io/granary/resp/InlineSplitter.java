package io.granary.resp;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import java.lang.foreign.MemorySegment;

/**
 * Splits an inline request into its arguments as a shell does. The unquoted arguments are written to separate memory of the
 * same size, because the line itself may have to be read again.
 *
 * <p>Blanks separate the arguments. In double quotes, {@code \n \r \t \b \a \xHH} have the same meaning as in C, and a
 * backslash before any other character is removed. In single quotes, {@code \'} is the only escape. An argument may consist
 * of several parts with and without quotes. A zero byte ends the line.
 *
 * <p>Source: {@code sdssplitargs} of Valkey.
 */
final class InlineSplitter {

    private final MemorySegment in;
    private final int end;
    private final MemorySegment target;
    private int read;
    private int written;

    /**
     * Splits the bytes from {@code from} up to {@code end}, without the end of the line.
     *
     * @param target receives the arguments from its first byte on; it must have room for as many bytes as the line
     */
    InlineSplitter(MemorySegment in, int from, int end, MemorySegment target) {
        this.in = in;
        this.end = end;
        this.target = target;
        this.read = from;
    }

    /** Stores the request in {@code out}. Returns false if the quotes are not balanced. */
    boolean split(Request out) {
        out.begin(target);
        while (true) {
            while (isSpace(peek(0))) {
                read++;
            }
            if (peek(0) == 0) {
                return true;
            }
            int start = written;
            if (!argument()) {
                return false;
            }
            out.add(start, written - start);
        }
    }

    private boolean argument() {
        while (true) {
            int b = peek(0);
            switch (b) {
                case 0, ' ', '\n', '\r', '\t' -> {
                    return true;
                }
                case '"', '\'' -> {
                    read++;
                    boolean closed = b == '"' ? doubleQuoted() : singleQuoted();
                    read++;
                    if (!closed || isSpace(peek(0))) {
                        return closed;
                    }
                }
                default -> take(b, 1);
            }
        }
    }

    /** Reads up to the closing quote. Returns false if there is none. */
    private boolean doubleQuoted() {
        while (true) {
            int b = peek(0);
            if (b == 0) {
                return false;
            }
            if (b == '"') {
                return true;
            }
            if (b != '\\' || peek(1) == 0) {
                take(b, 1);
            } else if (peek(1) == 'x' && hex(peek(2)) >= 0 && hex(peek(3)) >= 0) {
                take(hex(peek(2)) << 4 | hex(peek(3)), 4);
            } else {
                take(unescaped(peek(1)), 2);
            }
        }
    }

    private boolean singleQuoted() {
        while (true) {
            int b = peek(0);
            if (b == 0) {
                return false;
            }
            if (b == '\'') {
                return true;
            }
            if (b == '\\' && peek(1) == '\'') {
                take('\'', 2);
            } else {
                take(b, 1);
            }
        }
    }

    private void take(int b, int length) {
        setByte(target, written++, (byte) b);
        read += length;
    }

    /** The byte at this distance from the present one; 0 at the end of the line. */
    private int peek(int ahead) {
        return read + ahead < end ? getByte(in, read + (long) ahead) & 0xFF : 0;
    }

    private static int unescaped(int b) {
        return switch (b) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> b;
        };
    }

    private static int hex(int b) {
        return b < 128 ? Character.digit(b, 16) : -1;
    }

    private static boolean isSpace(int b) {
        return b == ' ' || b >= '\t' && b <= '\r';
    }
}
