package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.packed.Ascii.isDigit;

import io.granary.slots.command.CommandException;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses JSON text (RFC 8259) into the binary form. Errors have the texts and positions of the parser in Redis's JSON module (the
 * Rust crate serde_json), because clients show them to their users.
 */
public final class TextParser {

    private static final CommandException NOT_UTF_8 = new CommandException("Couldn't parse as UTF-8 string");
    private static final byte[] MARK = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};
    private static final int END = -1;
    private static final long UNSIGNED_MAX_TENTH = Long.divideUnsigned(-1, 10);
    private static final int UNSIGNED_MAX_LAST_DIGIT = 5;
    private static final int HEX_DIGITS = 4;

    private final DocumentBuilder out;
    private final boolean stored;
    private MemorySegment text = MemorySegment.NULL;
    private long start;
    private long at;
    private long end;

    /** The last string with an escape. */
    private @Nullable NativeBytes unescaped;

    private TextParser(DocumentBuilder out, boolean stored) {
        this.out = out;
        this.stored = stored;
    }

    /**
     * Adds the value in a text to a document.
     *
     * @param stored whether the text is of a stored document. Its names may be any bytes, because releases up to 0.4.0 took such names
     *     from paths
     * @throws CommandException if the text is not exactly one JSON value
     */
    public static void parse(MemorySegment text, long offset, long length, boolean stored, DocumentBuilder out) {
        TextParser parser = new TextParser(out, stored);
        parser.text = text;
        parser.start = offset;
        parser.at = length >= MARK.length && isMark(text, offset) ? offset + MARK.length : offset;
        parser.end = offset + length;
        try {
            parser.value(parser.next());
            if (parser.next() != END) {
                throw parser.errorAtNext("trailing characters");
            }
        } finally {
            NativeBytes buffer = parser.unescaped;
            if (buffer != null) {
                buffer.close();
            }
        }
    }

    /** Programs on Windows write a byte-order mark at the beginning of text files. It is ignored, as RFC 8259 allows. */
    private static boolean isMark(MemorySegment text, long offset) {
        for (int i = 0; i < MARK.length; i++) {
            if (text.get(BYTE, offset + i) != MARK[i]) {
                return false;
            }
        }
        return true;
    }

    // -- errors

    /** An error whose column is that of the byte that was read last. */
    private CommandException error(String reason) {
        return error(reason, at);
    }

    /** An error whose column is that of the next byte. */
    private CommandException errorAtNext(String reason) {
        return error(reason, Math.min(end, at + 1));
    }

    private CommandException error(String reason, long position) {
        // The error for text that is not UTF-8 comes before all others.
        if (!Utf8.isValid(text, start, end - start)) {
            return NOT_UTF_8;
        }
        long line = 1;
        long lineStart = start;
        for (long i = start; i < position; i++) {
            if (text.get(BYTE, i) == '\n') {
                line++;
                lineStart = i + 1;
            }
        }
        return new CommandException(reason + " at line " + line + " column " + (position - lineStart));
    }

    // -- values

    private int peek() {
        return at < end ? text.get(BYTE, at) & 0xFF : END;
    }

    /** Skips white space; returns the byte after it without reading it, or END. */
    private int next() {
        for (; at < end; at++) {
            int next = text.get(BYTE, at);
            if (next != ' ' && next != '\n' && next != '\t' && next != '\r') {
                return next & 0xFF;
            }
        }
        return END;
    }

    private void value(int first) {
        switch (first) {
            case '"' -> string(false);
            case '{' -> object();
            case '[' -> array();
            case 'n' -> {
                word("null");
                out.nothing();
            }
            case 't' -> {
                word("true");
                out.bool(true);
            }
            case 'f' -> {
                word("false");
                out.bool(false);
            }
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> number();
            case END -> throw errorAtNext("EOF while parsing a value");
            default -> throw errorAtNext("expected value");
        }
    }

    private void word(String word) {
        at++;
        for (int i = 1; i < word.length(); i++) {
            if (at == end) {
                throw error("EOF while parsing a value");
            }
            if (text.get(BYTE, at++) != word.charAt(i)) {
                throw error("expected ident");
            }
        }
    }

    private void descend() {
        if (!out.mayBegin()) {
            throw errorAtNext("recursion limit exceeded");
        }
        at++;
    }

    private void array() {
        descend();
        out.beginArray();
        int next = next();
        for (boolean first = true; next != ']'; first = false) {
            if (!first) {
                if (next != ',') {
                    throw errorAtNext(next == END ? "EOF while parsing a list" : "expected `,` or `]`");
                }
                at++;
                next = next();
                if (next == ']') {
                    throw errorAtNext("trailing comma");
                }
            } else if (next == END) {
                throw errorAtNext("EOF while parsing a list");
            }
            value(next);
            next = next();
        }
        at++;
        out.end();
    }

    private void object() {
        descend();
        out.beginObject();
        int next = next();
        for (boolean first = true; next != '}'; first = false) {
            if (!first) {
                if (next != ',') {
                    throw errorAtNext(next == END ? "EOF while parsing an object" : "expected `,` or `}`");
                }
                at++;
                next = next();
                if (next == '}') {
                    throw errorAtNext("trailing comma");
                }
            }
            if (next != '"') {
                throw errorAtNext(next != END ? "key must be a string"
                        : first ? "EOF while parsing an object" : "EOF while parsing a value");
            }
            string(true);
            next = next();
            if (next != ':') {
                throw errorAtNext(next == END ? "EOF while parsing an object" : "expected `:`");
            }
            at++;
            value(next());
            next = next();
        }
        at++;
        out.end();
    }

    // -- numbers

    private void number() {
        long first = at;
        boolean negative = peek() == '-';
        if (negative) {
            at++;
        }
        if (at == end) {
            throw error("EOF while parsing a value");
        }
        int digit = text.get(BYTE, at++) - '0';
        if (digit < 0 || digit > 9) {
            throw error("invalid number");
        }
        if (digit == 0 && isDigit(peek())) {
            throw errorAtNext("invalid number");
        }
        long number = digit;
        boolean fits = true;
        for (int next = peek(); isDigit(next); next = peek()) {
            int last = next - '0';
            fits &= Long.compareUnsigned(number, UNSIGNED_MAX_TENTH) < 0
                    || (number == UNSIGNED_MAX_TENTH && last <= UNSIGNED_MAX_LAST_DIGIT);
            number = number * 10 + last;
            at++;
        }
        int next = peek();
        if (next == '.' || next == 'e' || next == 'E') {
            fraction(first);
        } else if (!fits || (negative && ((number < 0 && number != Long.MIN_VALUE) || number == 0))) {
            decimal(first);
        } else if (number < 0 && !negative) {
            out.unsigned(number);
        } else {
            out.integer(negative ? -number : number);
        }
    }

    private void fraction(long first) {
        if (peek() == '.') {
            at++;
            if (!isDigit(peek())) {
                throw errorAtNext(at == end ? "EOF while parsing a value" : "invalid number");
            }
            skipDigits();
        }
        if (peek() == 'e' || peek() == 'E') {
            at++;
            if (peek() == '+' || peek() == '-') {
                at++;
            }
            if (at == end) {
                throw error("EOF while parsing a value");
            }
            if (!isDigit(text.get(BYTE, at++))) {
                throw error("invalid number");
            }
            skipDigits();
        }
        decimal(first);
    }

    private void skipDigits() {
        while (isDigit(peek())) {
            at++;
        }
    }

    /** Adds the double whose text begins at a position and ends here. */
    private void decimal(long first) {
        long digits = 0;
        int count = 0;
        int exponent = 0;
        boolean afterPoint = false;
        long i = first;
        boolean negative = text.get(BYTE, i) == '-';
        for (i += negative ? 1 : 0; i < at && count <= Numbers.DIGITS_MAX; i++) {
            int next = text.get(BYTE, i);
            if (next == '.') {
                afterPoint = true;
            } else if (isDigit(next)) {
                digits = digits * 10 + next - '0';
                count += digits == 0 ? 0 : 1;
                exponent -= afterPoint ? 1 : 0;
            } else {
                break;
            }
        }
        if (i < at || (digits == 0 && negative) || count > Numbers.DIGITS_MAX) {
            binary(first);
            return;
        }
        while (digits != 0 && digits % 10 == 0) {
            digits /= 10;
            exponent++;
        }
        if (digits == 0) {
            exponent = 0;
        }
        if (exponent == (byte) exponent) {
            out.decimal(negative ? -digits : digits, exponent);
        } else {
            binary(first);
        }
    }

    /** As {@link #decimal}, for an unusual number: one with many digits or an exponent. */
    private void binary(long first) {
        MemorySegment number = text.asSlice(first, at - first);
        double value = number.byteSize() > LongNumber.DIGITS_MAX ? LongNumber.parse(number)
                : Double.parseDouble(new String(number.toArray(BYTE), StandardCharsets.US_ASCII));
        if (Double.isInfinite(value)) {
            throw error("number out of range");
        }
        out.number(value);
    }

    // -- strings

    private void string(boolean isName) {
        at++;
        long first = at;
        while (true) {
            if (at == end) {
                throw error("EOF while parsing a string");
            }
            int next = text.get(BYTE, at);
            if (next == '"') {
                add(text, first, at - first, isName);
                at++;
                return;
            } else if (next == '\\') {
                escapedString(first, isName);
                return;
            }
            at = plainCharacter(next, isName);
        }
    }

    private long plainCharacter(int next, boolean isName) {
        if (next >= 0 && next < ' ') {
            at++;
            throw error("control character (\\u0000-\\u001F) found while parsing a string");
        }
        return next >= 0 || (stored && isName) ? at + 1 : afterCharacter(at);
    }

    private void add(MemorySegment memory, long offset, long length, boolean isName) {
        if (isName) {
            out.name(memory, offset, (int) length);
        } else {
            out.string(memory, offset, (int) length);
        }
    }

    /** Parses the rest of a string from its first escape on. */
    private void escapedString(long first, boolean isName) {
        NativeBytes buffer = unescaped;
        if (buffer == null) {
            buffer = new NativeBytes();
            unescaped = buffer;
        }
        buffer.clear();
        long plain = first;
        while (true) {
            if (at == end) {
                throw error("EOF while parsing a string");
            }
            int next = text.get(BYTE, at);
            if (next == '"') {
                buffer.append(text, plain, at - plain);
                add(buffer.segment(), 0, buffer.length(), isName);
                at++;
                return;
            } else if (next == '\\') {
                buffer.append(text, plain, at - plain);
                at++;
                escape(buffer);
                plain = at;
            } else {
                at = plainCharacter(next, isName);
            }
        }
    }

    private void escape(NativeBytes buffer) {
        if (at == end) {
            throw error("EOF while parsing a string");
        }
        int escaped = text.get(BYTE, at++);
        int character = switch (escaped) {
            case '"', '\\', '/' -> escaped;
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> codePoint();
            default -> throw error("invalid escape");
        };
        Utf8.append(character, buffer);
    }

    private int codePoint() {
        int first = hex();
        if (Character.isLowSurrogate((char) first)) {
            throw error("lone leading surrogate in hex escape");
        }
        if (!Character.isHighSurrogate((char) first)) {
            return first;
        }
        continueEscape('\\');
        continueEscape('u');
        int second = hex();
        if (!Character.isLowSurrogate((char) second)) {
            throw error("lone leading surrogate in hex escape");
        }
        return Character.toCodePoint((char) first, (char) second);
    }

    private void continueEscape(char expected) {
        if (peek() != expected) {
            at = Math.min(end, at + 1);
            throw error(at == end ? "EOF while parsing a string" : "unexpected end of hex escape");
        }
        at++;
    }

    private int hex() {
        if (end - at < HEX_DIGITS) {
            at = end;
            throw error("EOF while parsing a string");
        }
        int number = 0;
        boolean valid = true;
        for (int i = 0; i < HEX_DIGITS; i++) {
            int digit = Character.digit(text.get(BYTE, at++), 16);
            valid &= digit >= 0;
            number = number << 4 | digit;
        }
        if (!valid) {
            throw error("invalid escape");
        }
        return number;
    }

    private long afterCharacter(long position) {
        int length = Utf8.length(text, position, end);
        if (length == 0) {
            throw NOT_UTF_8;
        }
        return position + length;
    }
}
