package io.granary.slots.array;

import static io.granary.resp.Segments.getByte;
import static io.granary.slots.memory.Layouts.BYTE;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Glob;
import io.granary.slots.command.RegexLimits;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** A condition of ARGREP for the text of an element. Texts are bytes, and only the letters of ASCII have two cases. */
@FunctionalInterface
interface TextCondition {

    boolean matches(PackedElement element);

    /** The words before the text of a condition. */
    enum Kind {
        /** The element is this text. */
        EXACT,
        /** The element contains this text. */
        MATCH,
        GLOB,
        /** A regular expression. The time of a search grows only with the product of its length and that of the element. */
        RE;

        private static final int EXPRESSION_BYTES_MAX = 2048;

        void requireLength(int length) {
            if (this == RE && length > EXPRESSION_BYTES_MAX) {
                throw Errors.err("regular expression is too long, maximum is " + EXPRESSION_BYTES_MAX + " bytes");
            }
        }

        TextCondition condition(byte[] text, boolean ignoreCase) {
            return switch (this) {
                case EXACT -> element -> element.length() == text.length && isEqual(element, text, ignoreCase);
                case MATCH -> {
                    int[] borders = borders(text, ignoreCase);
                    yield element -> contains(element, text, borders, ignoreCase);
                }
                case GLOB -> {
                    Glob glob = new Glob(text, ignoreCase);
                    yield element -> glob.matches(element.bytes(), element.offset(), element.length());
                }
                case RE -> expression(new String(text, StandardCharsets.ISO_8859_1), ignoreCase);
            };
        }
    }

    /**
     * Whether an element contains a text. The time grows only with the length of the element, so that no text can keep other clients
     * waiting (Knuth, Morris and Pratt).
     *
     * @param borders from {@link #borders}
     */
    private static boolean contains(PackedElement element, byte[] text, int[] borders, boolean ignoreCase) {
        MemorySegment bytes = element.bytes();
        int matched = 0;
        for (int i = 0; matched < text.length && i < element.length(); i++) {
            byte next = getByte(bytes, element.offset() + i);
            while (matched > 0 && !isSame(next, text[matched], ignoreCase)) {
                matched = borders[matched - 1];
            }
            matched += isSame(next, text[matched], ignoreCase) ? 1 : 0;
        }
        return matched == text.length;
    }

    /** For each beginning of a text, the length of the longest shorter beginning that also is its end. */
    private static int[] borders(byte[] text, boolean ignoreCase) {
        int[] borders = new int[text.length];
        int border = 0;
        for (int i = 1; i < text.length; i++) {
            while (border > 0 && !isSame(text[i], text[border], ignoreCase)) {
                border = borders[border - 1];
            }
            border += isSame(text[i], text[border], ignoreCase) ? 1 : 0;
            borders[i] = border;
        }
        return borders;
    }

    private static boolean isSame(byte one, byte other, boolean ignoreCase) {
        return one == other || (ignoreCase && lower(one) == lower(other));
    }

    private static boolean isEqual(PackedElement element, byte[] text, boolean ignoreCase) {
        MemorySegment bytes = element.bytes();
        long from = element.offset();
        for (int i = 0; i < text.length; i++) {
            if (!isSame(getByte(bytes, from + i), text[i], ignoreCase)) {
                return false;
            }
        }
        return true;
    }

    private static int lower(byte letter) {
        return letter >= 'A' && letter <= 'Z' ? letter + ('a' - 'A') : letter;
    }

    // -- regular expressions

    /** The texts of Redis's library for the errors of this one. */
    Map<String, String> EXPRESSION_ERRORS = Map.of(
            "missing closing )", "Missing ')'",
            "missing closing ]", "Missing ']'",
            "trailing backslash at end of expression", "Trailing backslash",
            "invalid character class range", "Invalid character range",
            "invalid repeat count", "Invalid contents of {}",
            "invalid nested repetition operator", "Invalid use of repetition operators",
            "missing argument to repetition operator", "Invalid use of repetition operators");

    private static TextCondition expression(String text, boolean ignoreCase) {
        if (text.isEmpty()) {
            throw Errors.err("regular expression is empty");
        }
        if (hasBackReference(text)) {
            throw Errors.err("regular expression backreferences are not supported");
        }
        RegexLimits.check(text, ignoreCase);
        Pattern pattern;
        try {
            pattern = Pattern.compile(text, Pattern.DOTALL | (ignoreCase ? Pattern.CASE_INSENSITIVE : 0));
        } catch (PatternSyntaxException e) {
            throw invalid(e);
        }
        return element -> pattern.matcher(new Characters(element.bytes(), element.offset(), element.length())).find();
    }

    private static CommandException invalid(PatternSyntaxException e) {
        return Errors.err("invalid regular expression: " + EXPRESSION_ERRORS.getOrDefault(e.getDescription(), "Invalid regexp"));
    }

    private static boolean hasBackReference(String text) {
        for (int i = text.indexOf('\\'); i >= 0 && i + 1 < text.length(); i = text.indexOf('\\', i + 2)) {
            if (text.charAt(i + 1) >= '1' && text.charAt(i + 1) <= '9') {
                return true;
            }
        }
        return false;
    }

    /** Bytes outside the heap as characters. */
    record Characters(MemorySegment bytes, long offset, int length) implements CharSequence {

        @Override
        public char charAt(int index) {
            return (char) (getByte(bytes, offset + index) & 0xFF);
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return new Characters(bytes, offset + start, end - start);
        }

        @Override
        public String toString() {
            return new String(bytes.asSlice(offset, length).toArray(BYTE), StandardCharsets.ISO_8859_1);
        }
    }
}
