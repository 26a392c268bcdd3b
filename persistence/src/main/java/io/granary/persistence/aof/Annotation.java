package io.granary.persistence.aof;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The lines of an incremental file that begin with {@code #}. Redis skips these lines. In Granary they protect the commands
 * with checksums, and state the positions of the commands in the replication log. Numbers are hexadecimal and have a fixed
 * width.
 *
 * <pre>
 * #HISTORY id offset check            the next commands follow this offset in the history with this ID
 * #LOG offset length checksum check   the next {@code length} bytes end at this offset of the log and have this CRC32C
 * #REPL *1\r\n$4\r\nPING\r\n          a request of the log that is for replicas only, with escaped line ends
 * #TS:1700000000                      the time of the next commands, in the format of Redis: aof-timestamp-enabled
 * </pre>
 *
 * The check is the CRC32C of the part of the line in front of it. So the reader can trust a length before it reads the bytes
 * behind the line, and can tell the torn end of a file from a damaged length.
 */
final class Annotation {

    static final String HISTORY = "#HISTORY ";
    static final String LOG = "#LOG ";
    static final String OF_REPLICAS = "#REPL ";
    static final String TIME = "#TS:";

    static final int ID_CHARS = 40;
    private static final int LONG_CHARS = 16;
    private static final int LENGTH_CHARS = 10;
    private static final int INT_CHARS = 8;

    /** The length of a {@code #HISTORY} line. */
    static final int HISTORY_BYTES = HISTORY.length() + ID_CHARS + 1 + LONG_CHARS + 1 + INT_CHARS + 2;

    /** The length of a {@code #LOG} line. */
    static final int LOG_BYTES = LOG.length() + LONG_CHARS + 1 + LENGTH_CHARS + 1 + INT_CHARS + 1 + INT_CHARS + 2;

    /** The maximum length of a line. Redis 7.0 reads lines of up to 1023 bytes, but other tools may support less. */
    private static final int LINE_BYTES_MAX = 120;
    /** The space that {@link #ofReplicas} needs. */
    static final int QUOTED_BYTES_MIN = 2 * LINE_BYTES_MAX;
    private static final byte[] REPLICAS_WORD = ascii(OF_REPLICAS);
    private static final byte[] LINE_END = ascii("\r\n");

    private Annotation() {}

    /** The content of a {@code #HISTORY} line. */
    record History(String id, long offset) {}

    /** The content of a {@code #LOG} line. */
    record Log(long offset, long length, int checksum) {}

    // ---- writing ----

    static byte[] history(String id, long offset) {
        return checked(HISTORY + id + ' ' + HexFormat.of().toHexDigits(offset));
    }

    static byte[] log(long offset, long length, int checksum) {
        HexFormat hex = HexFormat.of();
        return checked(LOG + hex.toHexDigits(offset) + ' ' + hex.toHexDigits(length, LENGTH_CHARS) + ' '
                + hex.toHexDigits(checksum));
    }

    private static byte[] checked(String line) {
        byte[] bytes = ascii(line);
        return ascii(line + ' ' + HexFormat.of().toHexDigits(checksum(ByteBuffer.wrap(bytes))) + "\r\n");
    }

    static byte[] time(long unixSeconds) {
        return ascii(TIME + unixSeconds + "\r\n");
    }

    /**
     * Writes the lines that represent a request for replicas only. A published message can be long, so its lines are produced
     * piece by piece. All bytes stay as they are, except for line ends and backslashes.
     *
     * @param lines space for at least {@link #QUOTED_BYTES_MIN} bytes
     */
    static void ofReplicas(List<ByteBuffer> request, ByteBuffer lines, IncrementWriter.Output output) throws IOException {
        lines.clear().put(REPLICAS_WORD);
        int column = REPLICAS_WORD.length;
        for (ByteBuffer piece : request) {
            for (int i = piece.position(); i < piece.limit(); i++) {
                byte b = piece.get(i);
                int escaped = switch (b) {
                    case '\\' -> '\\';
                    case '\r' -> 'r';
                    case '\n' -> 'n';
                    default -> 0;
                };
                if (escaped == 0) {
                    lines.put(b);
                } else {
                    lines.put((byte) '\\').put((byte) escaped);
                }
                column += escaped == 0 ? 1 : 2;
                if (column >= LINE_BYTES_MAX) {
                    lines.put(LINE_END).put(REPLICAS_WORD);
                    column = REPLICAS_WORD.length;
                }
                if (lines.remaining() < LINE_BYTES_MAX) {
                    output.take(lines.flip());
                    lines.clear();
                }
            }
        }
        output.take(lines.put(LINE_END).flip());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The CRC32C of the bytes from the buffer's position to its limit. The buffer does not change. */
    static int checksum(ByteBuffer bytes) {
        CRC32C sum = new CRC32C();
        sum.update(bytes.duplicate());
        return (int) sum.getValue();
    }

    // ---- reading ----

    /** Whether the bytes at an index begin with this word. */
    static boolean begins(ByteBuffer bytes, int at, int to, String word) {
        if (to - at < word.length()) {
            return false;
        }
        return differences(bytes, at, word) == 0;
    }

    /** The number of bytes that differ from the word. */
    static int differences(ByteBuffer bytes, int at, String word) {
        int count = 0;
        for (int i = 0; i < word.length(); i++) {
            count += bytes.get(at + i) == word.charAt(i) ? 0 : 1;
        }
        return count;
    }

    /** Reads a complete {@code #HISTORY} line at an index. Returns null if it is damaged. */
    static @Nullable History readHistory(ByteBuffer bytes, int at) {
        String line = checkedLine(bytes, at, HISTORY_BYTES, HISTORY);
        if (line == null) {
            return null;
        }
        int offset = HISTORY.length() + ID_CHARS + 1;
        return new History(line.substring(HISTORY.length(), offset - 1), number(line, offset, LONG_CHARS));
    }

    /** Reads a complete {@code #LOG} line at an index. Returns null if it is damaged. */
    static @Nullable Log readLog(ByteBuffer bytes, int at) {
        String line = checkedLine(bytes, at, LOG_BYTES, LOG);
        if (line == null) {
            return null;
        }
        int length = LOG.length() + LONG_CHARS + 1;
        int checksum = length + LENGTH_CHARS + 1;
        return new Log(number(line, LOG.length(), LONG_CHARS), number(line, length, LENGTH_CHARS),
                (int) number(line, checksum, INT_CHARS));
    }

    /** The length in a complete {@code #LOG} line at an index, or -1 if there is none. Much faster than {@link #readLog}. */
    static long uncheckedLength(ByteBuffer bytes, int at) {
        long length = differences(bytes, at, LOG) == 0 ? 0 : -1;
        for (int i = 0; i < LENGTH_CHARS && length >= 0; i++) {
            int digit = Character.digit(bytes.get(at + LOG.length() + LONG_CHARS + 1 + i), 16);
            length = digit < 0 ? -1 : 16 * length + digit;
        }
        return length;
    }

    private static @Nullable String checkedLine(ByteBuffer bytes, int at, int length, String word) {
        byte[] line = new byte[length];
        bytes.get(at, line);
        String text = new String(line, StandardCharsets.ISO_8859_1);
        int check = length - 2 - INT_CHARS;
        String expected = HexFormat.of().toHexDigits(checksum(ByteBuffer.wrap(line, 0, check - 1))) + "\r\n";
        boolean whole = text.startsWith(word) && text.charAt(check - 1) == ' ' && text.substring(check).equals(expected);
        return whole ? text : null;
    }

    private static long number(String line, int from, int digits) {
        return HexFormat.fromHexDigitsToLong(line, from, from + digits);
    }

    /**
     * Writes the bytes that a {@code #REPL} line represents. Its text lies between two indexes. Files of earlier versions also
     * contain bytes as {@code \xff}.
     *
     * @return false if {@link #ofReplicas} cannot have written the line
     */
    static boolean unquote(ByteBuffer bytes, int from, int to, ByteBuffer into) {
        int at = from + OF_REPLICAS.length();
        int end = to - 2;
        while (at < end) {
            byte b = bytes.get(at++);
            if (b == '\\') {
                int kind = at < end ? bytes.get(at++) : 0;
                boolean hex = kind == 'x' && at + 2 <= end;
                b = (byte) switch (kind) {
                    case 'r' -> '\r';
                    case 'n' -> '\n';
                    case '\\' -> '\\';
                    default -> hex ? Character.digit(bytes.get(at), 16) * 16 + Character.digit(bytes.get(at + 1), 16) : -1;
                };
                at += hex ? 2 : 0;
                if (b < 0 && !hex) {
                    return false;
                }
            }
            if (!into.hasRemaining()) {
                return false;
            }
            into.put(b);
        }
        return true;
    }
}
