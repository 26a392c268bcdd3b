package io.granary.modules.vector.filter;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.packed.Ascii.isDigit;
import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.slots.packed.DoubleParser;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field of a JSON object and reads its value: a text, a number, true, false, null, or a list of these. Each method returns null
 * or false if the text is damaged at this place. Other fields are skipped without a complete check, as in Redis.
 */
final class AttributeReader {

    private static final int NESTING_MAX = 32;

    /** A value with more bytes is not read. It would fill the heap. */
    private static final int VALUE_BYTES_MAX = 1 << 20;

    private final MemorySegment json;
    private final long end;
    private long at;

    AttributeReader(MemorySegment json, long start, long end) {
        this.json = json;
        this.at = start;
        this.end = end;
    }

    /** The byte at the present place, or 0 at the end. */
    private int next() {
        return at < end ? json.get(BYTE, at) & 0xFF : 0;
    }

    private int afterSpaces() {
        while (isSpace(next())) {
            at++;
        }
        return next();
    }

    private boolean skip(char expected) {
        if (afterSpaces() != expected) {
            return false;
        }
        at++;
        return true;
    }

    /** The value of a field; null if there is no such field, or if it has another kind of value. */
    @Nullable Operand field(String name) {
        if (!skip('{')) {
            return null;
        }
        do {
            afterSpaces();
            long start = at + 1;
            if (!skipText()) {
                return null;
            }
            boolean found = isText(start, at - 1, name);
            if (!skip(':')) {
                return null;
            }
            if (found) {
                return value(0);
            }
            if (!skipValue()) {
                return null;
            }
        } while (skip(','));
        return null;
    }

    private boolean isText(long from, long to, String text) {
        if (to - from != text.length()) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            if ((json.get(BYTE, from + i) & 0xFF) != text.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    // -- skipping

    private boolean skipText() {
        if (next() != '"') {
            return false;
        }
        at++;
        while (at < end && next() != '"') {
            at += next() == '\\' ? 2 : 1;
        }
        at++;
        return at <= end;
    }

    private boolean skipValue() {
        return switch (afterSpaces()) {
            case '"' -> skipText();
            case '{' -> skipNested('{', '}');
            case '[' -> skipNested('[', ']');
            default -> {
                long start = at;
                while (next() > ' ' && next() != ',' && next() != '}' && next() != ']') {
                    at++;
                }
                yield at > start;
            }
        };
    }

    private boolean skipNested(char opening, char closing) {
        int depth = 0;
        do {
            int character = next();
            if (character == '"') {
                if (!skipText()) {
                    return false;
                }
                continue;
            }
            depth += character == opening ? 1 : character == closing ? -1 : 0;
            at++;
        } while (depth > 0 && at < end);
        return depth == 0;
    }

    // -- values

    private @Nullable Operand value(int depth) {
        int first = afterSpaces();
        return switch (first) {
            case '"' -> text();
            case '[' -> depth < NESTING_MAX ? sequence(depth) : null;
            case 't' -> word("true", Operand.of(true));
            case 'f' -> word("false", Operand.of(false));
            case 'n' -> word("null", Operand.Null.NULL);
            default -> isDigit(first) || first == '-' || first == '+' ? number() : null;
        };
    }

    private @Nullable Operand word(String word, Operand meaning) {
        long start = at;
        while (next() >= 'a' && next() <= 'z') {
            at++;
        }
        return isText(start, at, word) ? meaning : null;
    }

    private @Nullable Operand number() {
        long start = at;
        while (isDigit(next()) || (next() != 0 && "+-.eE".indexOf(next()) >= 0)) {
            at++;
        }
        double number = at - start > Operand.NUMBER_CHARS_MAX ? Double.NaN : DoubleParser.parse(json, start, (int) (at - start));
        return Double.isNaN(number) ? null : new Operand.Numeric(number);
    }

    /** Escapes for lines, tabs, quotes and backslashes are replaced. Of other escapes, only the backslash is removed, as in Redis. */
    private @Nullable Operand text() {
        long start = at + 1;
        if (!skipText()) {
            return null;
        }
        if (at - 1 - start > VALUE_BYTES_MAX) {
            return null;
        }
        byte[] bytes = json.asSlice(start, at - 1 - start).toArray(BYTE);
        int length = 0;
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '\\' && i + 1 < bytes.length) {
                i++;
                bytes[length++] = switch (bytes[i]) {
                    case 'n' -> '\n';
                    case 'r' -> '\r';
                    case 't' -> '\t';
                    default -> bytes[i];
                };
            } else {
                bytes[length++] = bytes[i];
            }
        }
        return new Operand.Text(new String(bytes, 0, length, StandardCharsets.ISO_8859_1));
    }

    private @Nullable Operand sequence(int depth) {
        List<Operand> values = new ArrayList<>();
        long start = at;
        at++;
        if (skip(']')) {
            return new Operand.Sequence(values);
        }
        do {
            Operand value = value(depth + 1);
            if (value == null || at - start > VALUE_BYTES_MAX) {
                return null;
            }
            values.add(value);
        } while (skip(','));
        return skip(']') ? new Operand.Sequence(values) : null;
    }
}
