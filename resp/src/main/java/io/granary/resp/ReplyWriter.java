package io.granary.resp;

import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Writes replies in the client's protocol, RESP2 or RESP3. An aggregate consists of a header with the number of elements, and
 * the elements themselves. Types that do not exist in RESP2 are replaced as in Redis: a map to a flat array, a double to a bulk
 * string, a boolean to an integer, a null to {@code $-1} or {@code *-1}.
 *
 * <p>Short replies and headers are words of up to eight bytes. A single store always writes all eight bytes, and only the bytes
 * of the reply count as written.
 *
 * <p>Source: the RESP specification (RESP2 and RESP3), and networking.c of Redis for the fall-backs.
 */
public final class ReplyWriter {

    /** The room for any line with a single integer, and for a word that is stored after it. */
    private static final int INTEGER_LINE_BYTES = 32;
    /** For integers below this number, the text and the line end are precomputed. */
    private static final int READY_INTEGERS = 1000;
    /**
     * The maximum length of a bulk string that is written to a single chunk together with its header and line end. This may
     * leave the end of the previous chunk unused.
     */
    private static final int WHOLE_BULK_BYTES = READY_INTEGERS - 1;

    /**
     * The precomputed words for small integers. The lowest bytes contain the text and the line end, with room for a type in
     * front of them. The highest byte contains the length, including the type.
     */
    private static final long[] READY = new long[READY_INTEGERS];

    private static final long OK = word("+OK\r\n");
    private static final long PONG = word("+PONG\r\n");
    private static final long QUEUED = word("+QUEUED");
    private static final long NULL_BULK = word("$-1\r\n");
    private static final long NULL_ARRAY = word("*-1\r\n");
    private static final long NULL = word("_\r\n");
    private static final long TRUE = word("#t\r\n");
    private static final long FALSE = word("#f\r\n");

    static {
        for (int i = 0; i < READY_INTEGERS; i++) {
            String line = i + "\r\n";
            READY[i] = word("\0" + line) | (long) (line.length() + 1) << 56;
        }
    }

    private final ReplyBuffer out;
    private final DoubleText doubleText = new DoubleText();
    private boolean resp3;
    private long errors;
    private String lastError = "";

    public ReplyWriter(ReplyBuffer out) {
        this.out = out;
    }

    private static long word(String ascii) {
        long word = 0;
        for (int i = 0; i < ascii.length(); i++) {
            word |= (long) ascii.charAt(i) << 8 * i;
        }
        return word;
    }

    public ReplyBuffer buffer() {
        return out;
    }

    /** Selects the protocol for the following replies. */
    public void resp3(boolean on) {
        resp3 = on;
    }

    public boolean resp3() {
        return resp3;
    }

    /** The number of error replies so far. Compare it before and after a command to find out whether the command has failed. */
    public long errors() {
        return errors;
    }

    /** The text of the last error reply, or an empty text if there was none. It is used for the error statistics. */
    public String lastError() {
        return lastError;
    }

    public void ok() {
        shortLine(OK, 5);
    }

    public void queued() {
        shortLine(QUEUED, 7);
        lineEnd();
    }

    public void pong() {
        shortLine(PONG, 7);
    }

    /** A simple string (status reply). Carriage returns and line feeds are replaced by spaces. */
    public void status(String text) {
        line('+', text);
    }

    /**
     * An error. {@code text} begins with its code, such as {@code ERR} or {@code WRONGTYPE}. Carriage returns and line feeds
     * are replaced by spaces, or removed at the end of the text.
     */
    public void error(String text) {
        errors++;
        lastError = text;
        int length = text.length();
        while (length > 0 && (text.charAt(length - 1) == '\r' || text.charAt(length - 1) == '\n')) {
            length--;
        }
        line('-', text.substring(0, length));
    }

    public void integer(long value) {
        header(':', value);
    }

    public void bulk(byte[] value) {
        header('$', value.length);
        out.put(value, 0, value.length);
        lineEnd();
    }

    /** A bulk string with one byte for each character of the text (ISO 8859-1). */
    public void bulk(String text) {
        bulk(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public void bulk(MemorySegment source, long offset, long length) {
        if (length >= 0 && length <= WHOLE_BULK_BYTES) {
            out.ensure(WHOLE_BULK_BYTES + INTEGER_LINE_BYTES);
            ready('$', (int) length);
            out.putWhole(source, offset, (int) length);
            out.putLineEnd();
        } else {
            header('$', length);
            out.put(source, offset, length);
            lineEnd();
        }
    }

    /** Begins a string of so many bytes. Its {@linkplain #bulkPiece pieces} and {@link #endBulk} must follow. */
    public void beginBulk(long length) {
        header('$', length);
    }

    public void bulkPiece(MemorySegment source, long offset, long length) {
        out.put(source, offset, length);
    }

    public void endBulk() {
        lineEnd();
    }

    public void bulkInteger(long value) {
        out.ensure(2 * INTEGER_LINE_BYTES);
        ready('$', Decimal.length(value));
        out.putDecimal(value);
        out.putLineEnd();
    }

    /** The null reply for a missing string. */
    public void nullBulk() {
        if (resp3) {
            shortLine(NULL, 3);
        } else {
            shortLine(NULL_BULK, 5);
        }
    }

    /** The null reply for a missing array. */
    public void nullArray() {
        if (resp3) {
            shortLine(NULL, 3);
        } else {
            shortLine(NULL_ARRAY, 5);
        }
    }

    /** The header of an array with {@code size} elements. The elements must follow. */
    public void array(long size) {
        header('*', size);
    }

    /** Inserts the header of an array in front of its {@code size} elements, which were written since the mark. */
    public void arrayBefore(long mark, long size) {
        headerBefore(mark, '*', size);
    }

    /** Inserts the header of a set in front of its {@code size} members, which were written since the mark. */
    public void setBefore(long mark, long size) {
        headerBefore(mark, resp3 ? '~' : '*', size);
    }

    /** Inserts the header of a map in front of its {@code pairs} keys and values, which were written since the mark. */
    public void mapBefore(long mark, long pairs) {
        headerBefore(mark, resp3 ? '%' : '*', resp3 ? pairs : pairs * 2);
    }

    /** Inserts an integer in front of everything that was written since the mark. */
    public void integerBefore(long mark, long value) {
        headerBefore(mark, ':', value);
    }

    /** Inserts a bulk string of ASCII text in front of everything that was written since the mark. */
    public void bulkBefore(long mark, String text) {
        out.insert(mark, ("$" + text.length() + "\r\n" + text + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /** The header of a map with {@code pairs} entries. Their keys and values must follow, alternating. */
    public void map(long pairs) {
        header(resp3 ? '%' : '*', resp3 ? pairs : pairs * 2);
    }

    /** The header of a set with {@code size} members. The members must follow. */
    public void set(long size) {
        header(resp3 ? '~' : '*', size);
    }

    /** Writes complete replies or pushes that are already encoded. */
    public void raw(byte[] encoded) {
        out.put(encoded, 0, encoded.length);
    }

    /** As {@link #raw(byte[])}, from the beginning of a native segment. */
    public void raw(MemorySegment encoded, long length) {
        out.put(encoded, 0, length);
    }

    /** As {@link #raw(byte[])}. The buffer does not change, unless it is a spilled chunk of a {@link ReplyBuffer}. */
    public void raw(ByteBuf encoded) {
        if (encoded.isReadOnly()) {
            out.putSpilled(encoded);
            return;
        }
        if (encoded.hasArray()) {
            out.put(encoded.array(), encoded.arrayOffset() + encoded.readerIndex(), encoded.readableBytes());
            return;
        }
        for (ByteBuffer part : encoded.nioBuffers()) {
            out.put(MemorySegment.ofBuffer(part), 0, part.remaining());
        }
    }

    /** The header of a push with {@code size} elements. In RESP2, it is an array. */
    public void push(long size) {
        header(resp3 ? '>' : '*', size);
    }

    /** The header of {@code pairs} attributes for the next reply. The attributes must follow. RESP2 has no attributes. */
    public void attribute(long pairs) {
        if (!resp3) {
            throw new IllegalStateException("attributes need RESP3");
        }
        header('|', pairs);
    }

    public void bool(boolean value) {
        if (resp3) {
            shortLine(value ? TRUE : FALSE, 4);
        } else {
            integer(value ? 1 : 0);
        }
    }

    /** A double in the format of {@link DoubleText}. */
    public void dbl(double value) {
        doubleText.write(value);
        out.ensure(3 * INTEGER_LINE_BYTES);
        if (resp3) {
            out.put(',');
        } else {
            ready('$', doubleText.length());
        }
        out.put(doubleText.bytes(), 0, doubleText.length());
        out.putLineEnd();
    }

    /** A double as text, which may have more digits than {@link DoubleText} writes. */
    public void dbl(String decimal) {
        if (resp3) {
            line(',', decimal);
        } else {
            bulk(decimal);
        }
    }

    /** A number that is too large for an integer reply, as decimal digits. */
    public void bigNumber(String decimal) {
        if (resp3) {
            line('(', decimal);
        } else {
            bulk(decimal);
        }
    }

    /** A text with a format of three letters, such as {@code txt}. In RESP2, it is a bulk string. */
    public void verbatim(String format, byte[] text) {
        if (!resp3) {
            bulk(text);
            return;
        }
        header('=', text.length + format.length() + 1L);
        characters(format + ":");
        out.put(text, 0, text.length);
        lineEnd();
    }

    private void shortLine(long word, int length) {
        out.ensure(Long.BYTES);
        out.putWord(word, length);
    }

    private void line(char type, String text) {
        out.ensure(1);
        out.put(type);
        characters(text);
        lineEnd();
    }

    /** Writes one byte for each character, and replaces line ends by spaces. */
    private void characters(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            out.ensure(1);
            out.put(c == '\r' || c == '\n' ? ' ' : c);
        }
    }

    private void lineEnd() {
        out.ensure(2);
        out.putLineEnd();
    }

    private void header(char type, long count) {
        out.ensure(INTEGER_LINE_BYTES);
        if (count >= 0 && count < READY_INTEGERS) {
            ready(type, (int) count);
        } else {
            out.put(type);
            out.putDecimal(count);
            out.putLineEnd();
        }
    }

    private void headerBefore(long mark, char type, long count) {
        byte[] line = new byte[Decimal.length(count) + 3];
        int end = Decimal.write(count, line, 1);
        line[0] = (byte) type;
        line[end] = '\r';
        line[end + 1] = '\n';
        out.insert(mark, line);
    }

    /** Writes a line with a type and a small integer. The caller must have made room for a word. */
    private void ready(char type, int value) {
        long line = READY[value];
        out.putWord(line | type, (int) (line >>> 56));
    }
}
