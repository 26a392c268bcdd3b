package io.granary.slots.command;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the regular expressions with which RE2/J would stop a node. It has no limit of its own. It writes each repetition out, so that
 * <code>((a{1000}){1000}){1000}</code> would fill the heap. It also calls itself for each operator, which would fill the stack. This
 * class leaves all errors of syntax to RE2/J.
 */
public final class RegexLimits {

    private static final int SIZE_MAX = 100_000;

    /** The size of an operator, a parenthesis or a class. An ordinary character has size 1, because it needs no stack. */
    private static final int OPERATOR = 10;

    /** The size of a class such as {@code \pL}, whose table takes kilobytes. The copies of a repetition share it. */
    private static final int UNICODE_TABLE = 100;

    /** Old forms of Cyrillic letters. RE2/J 1.8 searches their other cases for ever, unless a range has all letters with cases. */
    private static final int FIRST_ENDLESS = 0x1c80;
    private static final int LAST_ENDLESS = 0x1c88;
    private static final int LAST_WITH_CASES = 0x1044f;

    /** In place of a character: a class such as {@code \d}, or a border such as {@code \b}. */
    private static final int CLASS = -1;

    private static final int REPETITIONS_MAX = 1000;
    private static final Pattern REPETITION = Pattern.compile("\\{(0|[1-9]\\d{0,3})(,(0|[1-9]\\d{0,3})?)?}");
    private static final Pattern FLAGS = Pattern.compile("\\(\\?[imsU-]*+\\)");
    private static final Pattern NAMED_CLASS = Pattern.compile("\\[:\\^?[a-z]++:]");
    private static final Pattern UNICODE_CLASS = Pattern.compile("\\\\[pP](\\w|\\{\\^?\\w++})");
    private static final Pattern CODE_POINT = Pattern.compile("\\\\(?:x\\{0*(\\p{XDigit}{1,6})}|x(\\p{XDigit}{2})|([0-7]{1,3}))");
    private static final Pattern IGNORE_CASE = Pattern.compile("\\(\\?[msU]*+i");

    private final String text;
    private int at;
    private long size;
    private long tables;
    private boolean hasEndlessLetter;

    /** The part of the size that a repetition at this position multiplies. */
    private long operand;

    /** The size before each open parenthesis. */
    private final Deque<Long> groups = new ArrayDeque<>();

    private RegexLimits(String text) {
        this.text = text;
    }

    /** Throws the error for the client if RE2/J must not get this expression. */
    public static void check(String text, boolean ignoreCase) {
        RegexLimits expression = new RegexLimits(text);
        if (text.length() > SIZE_MAX || !expression.fits()) {
            throw Errors.err("a regular expression may have a size of " + SIZE_MAX + ", with its repetitions written out");
        }
        if (expression.hasEndlessLetter && (ignoreCase || IGNORE_CASE.matcher(text).find())) {
            throw Errors.err("a regular expression that ignores case must not have U+1C80 to U+1C88, also not within a range");
        }
    }

    private boolean fits() {
        while (at < text.length() && size + tables <= SIZE_MAX) {
            switch (text.charAt(at++)) {
                case '(' -> open();
                case ')' -> {
                    size += OPERATOR;
                    operand = groups.isEmpty() ? size : size - groups.pop();
                }
                case '?', '*', '+' -> grow(OPERATOR);
                case '{' -> repetition();
                case '[' -> characterClass();
                case '\\' -> escape();
                case '|', '.', '^', '$' -> add(OPERATOR);
                default -> literal(text.charAt(at - 1));
            }
        }
        return size + tables <= SIZE_MAX;
    }

    private void add(int next) {
        operand = next;
        size += next;
    }

    private void literal(int character) {
        range(character, character);
        add(1);
    }

    private void range(int first, int last) {
        hasEndlessLetter |= first <= LAST_ENDLESS && last >= FIRST_ENDLESS && (first > 'A' || last < LAST_WITH_CASES);
    }

    private void grow(long more) {
        operand += more;
        size += more;
    }

    private void open() {
        // a repetition after flags belongs to the operand before them
        if (take(FLAGS) == null) {
            groups.push(size);
            add(OPERATOR);
        }
    }

    private void repetition() {
        MatchResult counts = take(REPETITION);
        if (counts == null) {
            add(1);
            return;
        }
        int least = Integer.parseInt(counts.group(1));
        int most = counts.group(3) == null ? least : Integer.parseInt(counts.group(3));
        if (least <= most && most <= REPETITIONS_MAX) {
            // each optional copy is an operator
            grow(operand * Math.max(0, most - 1) + (long) OPERATOR * (most - least + 1));
        }
    }

    private void characterClass() {
        skip("^");
        for (int start = at; at < text.length() && (at == start || !skip("]")); ) {
            int first = member();
            boolean isRange = first != CLASS && at + 1 < text.length() && text.charAt(at + 1) != ']' && skip("-");
            range(first, isRange ? member() : first);
        }
        add(OPERATOR);
    }

    /** Reads a member of a class. Returns its character, or {@link #CLASS}. */
    private int member() {
        int next = text.codePointAt(at);
        at += Character.charCount(next);
        return next == '\\' ? escaped() : next == '[' && take(NAMED_CLASS) != null ? CLASS : next;
    }

    private void escape() {
        if (skip("Q")) {
            while (at < text.length() && !skip("\\E")) {
                literal(text.charAt(at++));
            }
            return;
        }
        int character = escaped();
        if (character == CLASS) {
            add(OPERATOR);
        } else {
            literal(character);
        }
    }

    /** Reads what follows a backslash. Returns its character, or {@link #CLASS}. */
    private int escaped() {
        if (take(UNICODE_CLASS) != null) {
            tables += UNICODE_TABLE;
            return CLASS;
        }
        MatchResult code = take(CODE_POINT);
        if (code != null) {
            String hexadecimal = code.group(1) != null ? code.group(1) : code.group(2);
            return hexadecimal != null ? Integer.parseInt(hexadecimal, 16) : Integer.parseInt(code.group(3), 8);
        }
        char next = at < text.length() ? text.charAt(at++) : '\\';
        int control = "atnvfr".indexOf(next);
        return control >= 0 ? "\7\t\n\13\f\r".charAt(control) : next <= 'z' && Character.isLetter(next) ? CLASS : next;
    }

    private boolean skip(String expected) {
        boolean found = text.startsWith(expected, at);
        at += found ? expected.length() : 0;
        return found;
    }

    /** Reads a form that begins with the last character that was read. Returns null if the text has another form. */
    private @Nullable MatchResult take(Pattern form) {
        Matcher matcher = form.matcher(text).region(at - 1, text.length());
        if (!matcher.lookingAt()) {
            return null;
        }
        at = matcher.end();
        return matcher;
    }
}
