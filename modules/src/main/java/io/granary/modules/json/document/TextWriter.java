package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.resp.Decimal;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** Appends values of documents to a string as JSON text. */
public final class TextWriter {

    private static final String HEX = "0123456789abcdef";

    /** For each byte a bit pattern that is the same in all eight bytes of a word. */
    private static final long ONES = 0x0101010101010101L;

    private static final long HIGH_BITS = ONES << 7;
    private static final int ESCAPE_BYTES = 6;

    private final NativeBytes out;
    private final Layout layout;
    private int depth;
    private long fullBytes = Long.MAX_VALUE;
    private Runnable whenFull = () -> { };

    /**
     * The text between the parts of a value.
     *
     * @param indent for each array or object that is open, at the beginning of a line
     * @param newline before each element or member, and before the end of an array or object that is not empty
     * @param space between the name and the value of a member
     */
    public record Layout(byte[] indent, byte[] newline, byte[] space) {

        /** No text at all. */
        public static final Layout COMPACT = new Layout(new byte[0], new byte[0], new byte[0]);
    }

    public TextWriter(NativeBytes out) {
        this(out, Layout.COMPACT);
    }

    public TextWriter(NativeBytes out, Layout layout) {
        this.out = out;
        this.layout = layout;
    }

    /** Sets what runs between two elements or members if the string has so many bytes. It may take them away. Returns this object. */
    public TextWriter whenFull(long bytes, Runnable task) {
        fullBytes = bytes;
        whenFull = task;
        return this;
    }

    // -- parts of a value that the caller puts together

    /** Begins an array or object that does not come from a document. */
    public void begin(char bracket) {
        out.appendByte(bracket);
        depth++;
    }

    /** Writes what comes before an element or member. */
    public void separate(boolean first) {
        if (out.length() >= fullBytes) {
            whenFull.run();
        }
        if (!first) {
            out.appendByte(',');
        }
        line();
    }

    /** Writes the name of a member. */
    public void name(MemorySegment bytes, long offset, long length) {
        text(bytes, offset, length);
        colon();
    }

    private void colon() {
        out.appendByte(':');
        append(layout.space);
    }

    /** Ends an array or object. */
    public void end(char bracket, boolean empty) {
        depth--;
        if (!empty) {
            line();
        }
        out.appendByte(bracket);
    }

    private void line() {
        append(layout.newline);
        if (layout.indent.length > 0) {
            for (int i = 0; i < depth; i++) {
                append(layout.indent);
            }
        }
    }

    private void append(byte[] bytes) {
        if (bytes.length > 0) {
            out.append(bytes);
        }
    }

    // -- values

    /** Writes the value at a position. Returns the position after the value. */
    public long write(Document document, long at) {
        switch (document.type(at)) {
            case NULL -> word("null");
            case BOOLEAN -> word(document.isTrue(at) ? "true" : "false");
            case INTEGER -> integer(document, at);
            case NUMBER -> number(document, at);
            case STRING -> text(document, at);
            case ARRAY -> {
                return array(document, at);
            }
            case OBJECT -> {
                return object(document, at);
            }
        }
        return document.end(at);
    }

    private long array(Document document, long at) {
        long end = document.end(at);
        begin('[');
        long first = document.first(at);
        for (long next = first; next != end; ) {
            separate(next == first);
            next = write(document, next);
        }
        end(']', first == end);
        return end;
    }

    private long object(Document document, long at) {
        long end = document.end(at);
        begin('{');
        long first = document.first(at);
        for (long next = first; next < end; ) {
            separate(next == first);
            text(document, next);
            colon();
            next = write(document, document.end(next));
        }
        end('}', first == end);
        return end;
    }

    private void word(String word) {
        append(word.getBytes(StandardCharsets.US_ASCII));
    }

    private void integer(Document document, long at) {
        long value = document.integer(at);
        if (document.isUnsigned(at)) {
            word(Long.toUnsignedString(value));
            return;
        }
        long from = out.length();
        out.resize(Decimal.write(value, out.resize(from + Numbers.TEXT_BYTES_MAX), from));
    }

    private void number(Document document, long at) {
        long from = out.length();
        MemorySegment room = out.resize(from + Numbers.TEXT_BYTES_MAX);
        long end = document.isDecimal(at) ? Numbers.write(document.digits(at), document.exponent(at), room, from)
                : Numbers.write(document.number(at), room, from);
        out.resize(end);
    }

    // -- strings

    private void text(Document document, long at) {
        if (document.text(at)) {
            text(document.textMemory(), document.textOffset(), document.textLength());
            return;
        }
        // the buffer grows once, not piece by piece
        long from = out.length();
        out.resize(from + document.textLength() + 2);
        out.resize(from);
        out.appendByte('"');
        document.passText(at, this::escaped);
        out.appendByte('"');
    }

    private void text(MemorySegment bytes, long offset, long length) {
        long from = out.length();
        long end = offset + length;
        long next = plain(bytes, offset, end);
        MemorySegment room = out.resize(from + length + 2);
        room.set(BYTE, from, (byte) '"');
        if (next == end) {
            Layouts.copy(bytes, offset, room, from + 1, length);
            room.set(BYTE, from + 1 + length, (byte) '"');
            return;
        }
        out.resize(from + 1);
        escaped(bytes, offset, length);
        out.appendByte('"');
    }

    private void escaped(MemorySegment bytes, long offset, long length) {
        long end = offset + length;
        long next = plain(bytes, offset, end);
        long plain = offset;
        while (next < end) {
            out.append(bytes, plain, next - plain);
            escape(bytes.get(BYTE, next));
            plain = next + 1;
            next = plain(bytes, plain, end);
        }
        out.append(bytes, plain, end - plain);
    }

    /** The position of the next byte that needs an escape, or the end. */
    private static long plain(MemorySegment bytes, long from, long end) {
        long at = from;
        while (at < end) {
            if (at + Long.BYTES <= end && !mayNeedEscape(bytes.get(LONG, at))) {
                at += Long.BYTES;
                continue;
            }
            for (long stop = Math.min(end, at + Long.BYTES); at < stop; at++) {
                int next = bytes.get(BYTE, at);
                if ((next >= 0 && next < ' ') || next == '"' || next == '\\') {
                    return at;
                }
            }
        }
        return end;
    }

    /** Whether one of eight bytes is below a space, a quotation mark or a backslash. Other bytes may be reported, too. */
    private static boolean mayNeedEscape(long word) {
        long quotes = word ^ (ONES * '"');
        long slashes = word ^ (ONES * '\\');
        long found = ((word - ONES * ' ') & ~word) | ((quotes - ONES) & ~quotes) | ((slashes - ONES) & ~slashes);
        return (found & HIGH_BITS) != 0;
    }

    private void escape(byte character) {
        char letter = switch (character) {
            case '"', '\\' -> (char) character;
            case '\b' -> 'b';
            case '\f' -> 'f';
            case '\n' -> 'n';
            case '\r' -> 'r';
            case '\t' -> 't';
            default -> 'u';
        };
        long at = out.length();
        MemorySegment room = out.resize(at + ESCAPE_BYTES);
        room.set(BYTE, at, (byte) '\\');
        room.set(BYTE, at + 1, (byte) letter);
        if (letter != 'u') {
            out.resize(at + 2);
            return;
        }
        room.set(BYTE, at + 2, (byte) '0');
        room.set(BYTE, at + 3, (byte) '0');
        room.set(BYTE, at + 4, (byte) HEX.charAt(character >> 4));
        room.set(BYTE, at + 5, (byte) HEX.charAt(character & 0xF));
    }
}
