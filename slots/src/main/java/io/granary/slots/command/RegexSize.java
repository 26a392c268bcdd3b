package io.granary.slots.command;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The size of a client's regular expression. RE2/J has no limit of its own. It writes each repetition out, so that
 * <code>((a{1000}){1000}){1000}</code> would fill the heap. It also calls itself for each operator, which would fill the stack. This
 * class leaves all errors of syntax to RE2/J.
 */
public final class RegexSize {

    private static final int SIZE_MAX = 100_000;

    /** The size of an operator, a parenthesis or a class. An ordinary character has size 1, because it needs no stack. */
    private static final int OPERATOR = 10;

    /** The size of a class such as {@code \pL}, whose table takes kilobytes. The copies of a repetition share it. */
    private static final int UNICODE_TABLE = 100;

    private static final int REPETITIONS_MAX = 1000;
    private static final Pattern REPETITION = Pattern.compile("\\{(0|[1-9]\\d{0,3})(,(0|[1-9]\\d{0,3})?)?}");
    private static final Pattern FLAGS = Pattern.compile("\\(\\?[imsU-]*+\\)");
    private static final Pattern NAMED_CLASS = Pattern.compile("\\[:\\^?[a-z]++:]");
    private static final Pattern UNICODE_CLASS = Pattern.compile("\\\\[pP](\\w|\\{\\^?\\w++})");
    private static final Pattern CODE_POINT = Pattern.compile("\\\\x\\{\\w++}");

    private final String text;
    private int at;
    private long size;
    private long tables;

    /** The part of the size that a repetition at this position multiplies. */
    private long operand;

    /** The size before each open parenthesis. */
    private final Deque<Long> groups = new ArrayDeque<>();

    private RegexSize(String text) {
        this.text = text;
    }

    /** Refuses an expression that is too large for RE2/J. */
    public static void check(String text) {
        if (text.length() > SIZE_MAX || !new RegexSize(text).fits()) {
            throw Errors.err("a regular expression may have a size of " + SIZE_MAX + ", with its repetitions written out");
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
                default -> add(1);
            }
        }
        return size + tables <= SIZE_MAX;
    }

    private void add(int next) {
        operand = next;
        size += next;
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
        skip("]");
        while (at < text.length() && !skip("]")) {
            char next = text.charAt(at++);
            if (next == '\\') {
                skipEscaped();
            } else if (next == '[') {
                take(NAMED_CLASS);
            }
        }
        add(OPERATOR);
    }

    private void escape() {
        if (skip("Q")) {
            for (; at < text.length() && !skip("\\E"); at++) {
                add(1);
            }
        } else {
            add(at < text.length() && Character.isLetter(text.charAt(at)) ? OPERATOR : 1);
            skipEscaped();
        }
    }

    /** Skips what follows a backslash. */
    private void skipEscaped() {
        if (take(UNICODE_CLASS) != null) {
            tables += UNICODE_TABLE;
        } else if (take(CODE_POINT) == null) {
            at++;
        }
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
