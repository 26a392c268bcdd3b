package io.granary.modules.search.query;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import java.util.Map;

/**
 * The text of a query with the place that the parser has reached. The text has one character for each byte, because Redis counts bytes in
 * its errors.
 */
final class QueryText {

    /** The most bytes of a query that an error repeats. */
    private static final int ECHO_MAX = 128;

    /** Marks that separate words as spaces do. */
    private static final String SEPARATORS = " \t\n\u000b\f\r!#&'+,./<=>?^`";

    /** Marks that have a meaning of their own. */
    private static final String OPERATORS = "\"$%()*-:;@[]{}~|";

    /** Marks after the name of a field. Others may belong to the name, as in {@code metadata.id}. */
    private static final String NAME_ENDS = " \t\n\u000b\f\r:|=!<>(){}[]\"@$%*;~,";

    /** The most bytes of a query. */
    static final int LENGTH_MAX = 1 << 20;

    /** The most words, tags and numbers of a query. Each needs memory in the heap. */
    static final int WORDS_MAX = 1 << 16;

    /** With more bytes of parameters, a query asks for room in the heap. Each use counts, because it may need a copy. */
    private static final int FEW_PARAMETER_BYTES = 4 << 20;

    /** Marks after numbers and other values. */
    private static final String VALUE_ENDS = " \t\n\u000b\f\r,;()[]{}|";

    private final String text;
    private final Map<String, String> parameters;
    private int at;
    private int words;
    private long parameterBytes;

    /** The last word, which errors repeat. */
    private int wordStart;
    private int wordEnd;

    QueryText(String text, Map<String, String> parameters) {
        if (text.length() > LENGTH_MAX) {
            throw new CommandException("Query is longer than " + LENGTH_MAX + " bytes");
        }
        this.text = text;
        this.parameters = parameters;
    }

    // -- the place

    int position() {
        return at;
    }

    boolean isAtEnd() {
        return at >= text.length();
    }

    /** The character at a distance from the place, or 0 after the end. */
    char next(int distance) {
        return at + distance < text.length() ? text.charAt(at + distance) : 0;
    }

    char next() {
        return next(0);
    }

    void skip(int characters) {
        at = Math.min(text.length(), at + characters);
    }

    /** Returns to an earlier place. */
    void returnTo(int position) {
        at = position;
    }

    /** Skips this text, in letters of any case, if it comes next. */
    boolean accept(String expected) {
        boolean found = text.regionMatches(true, at, expected, 0, expected.length());
        at += found ? expected.length() : 0;
        return found;
    }

    /** Skips spaces and then this text, or refuses the query. */
    void expect(String expected) {
        skipSpaces();
        if (!accept(expected)) {
            throw error();
        }
    }

    void skipSpaces() {
        at = afterSpaces(at);
    }

    /** Skips spaces and separating marks, but not the arrow before attributes or KNN. */
    void skipSeparators() {
        while (!isAtEnd() && SEPARATORS.indexOf(next()) >= 0 && !isAtArrow() && !isAtEmptyText()) {
            at++;
        }
    }

    /** Whether two apostrophes come next that touch no word. */
    boolean isAtEmptyText() {
        return text.startsWith("''", at) && (at == 0 || " (:|{%-~".indexOf(text.charAt(at - 1)) >= 0) && "\0 )|}%=".indexOf(next(2)) >= 0;
    }

    private boolean isAtArrow() {
        return next() == '=' && (isBefore('{') || isBefore('['));
    }

    /** Whether an arrow and this bracket come next. */
    boolean isBefore(char bracket) {
        int arrow = afterSpaces(at);
        if (!text.startsWith("=>", arrow)) {
            return false;
        }
        int index = afterSpaces(arrow + 2);
        return index < text.length() && text.charAt(index) == bracket;
    }

    private int afterSpaces(int from) {
        int index = from;
        while (index < text.length() && isSpace(text.charAt(index))) {
            index++;
        }
        return index;
    }

    // -- words and names

    /** Whether a word comes next. A backslash makes any character a part of a word. */
    boolean isAtWord() {
        return !isAtEnd() && isWordCharacter(next());
    }

    private static boolean isWordCharacter(char character) {
        return SEPARATORS.indexOf(character) < 0 && OPERATORS.indexOf(character) < 0;
    }

    /** The next word. It is empty if none comes next. */
    String word() {
        count(1);
        StringBuilder word = new StringBuilder();
        wordStart = at;
        while (isAtWord()) {
            appendUnescaped(word);
        }
        wordEnd = at;
        return word.toString();
    }

    /** The next name. It may have marks that a word does not have. */
    String name() {
        StringBuilder name = new StringBuilder();
        wordStart = at;
        while (!isAtEnd() && NAME_ENDS.indexOf(next()) < 0) {
            appendUnescaped(name);
        }
        wordEnd = at;
        if (name.isEmpty()) {
            throw error();
        }
        return name.toString();
    }

    /** The text up to one of these characters, without escapes. */
    String until(String ends) {
        count(1);
        StringBuilder part = new StringBuilder();
        while (ends.indexOf(next()) < 0) {
            if (isAtEnd()) {
                throw error();
            }
            appendUnescaped(part);
        }
        return part.toString();
    }

    /** The text between the two quotes that come next. A backslash before a letter or a digit belongs to it. */
    String quoted() {
        count(1);
        char quote = text.charAt(at++);
        StringBuilder part = new StringBuilder();
        while (next() != quote) {
            if (isAtEnd()) {
                throw error();
            } else if (next() == '\\' && Character.isLetterOrDigit(next(1))) {
                part.append('\\');
            }
            appendUnescaped(part);
        }
        at++;
        return part.toString();
    }

    boolean isAtWildcard() {
        return next() == 'w' && next(1) == '\'';
    }

    /** The pattern in {@code w'h?l*'}. Its backslashes stay, because they keep a question mark from being a pattern. */
    String wildcard() {
        count(1);
        int start = at + 2;
        at = start;
        while (next() != '\'') {
            if (isAtEnd()) {
                throw error();
            }
            skip(next() == '\\' ? 2 : 1);
        }
        at++;
        String pattern = text.substring(start, at - 1);
        return pattern.startsWith("$") ? counted(parameters.getOrDefault(pattern.substring(1), pattern)) : pattern;
    }

    /** Counts the words of a parameter as those of the query. */
    void countWordsOf(QueryText parameter) {
        count(parameter.words);
    }

    private void count(int more) {
        words += more;
        if (words > WORDS_MAX) {
            throw new CommandException("Query has more than " + WORDS_MAX + " words");
        }
    }

    private void appendUnescaped(StringBuilder to) {
        if (next() == '\\' && at + 1 < text.length()) {
            at++;
        }
        to.append(next());
        at++;
    }

    // -- parameters

    /** Whether a parameter comes next that the request has. */
    boolean isAtKnownParameter() {
        int end = at + 1;
        while (end < text.length() && NAME_ENDS.indexOf(text.charAt(end)) < 0) {
            end++;
        }
        return next() == '$' && parameters.containsKey(text.substring(at + 1, end));
    }

    /** The value of the parameter whose name comes next, after its dollar sign. */
    String parameter() {
        expect("$");
        count(1);
        String name = name();
        String value = parameters.get(name);
        if (value == null) {
            throw new CommandException("No such parameter `" + name + "`");
        }
        return counted(value);
    }

    private String counted(String parameter) {
        parameterBytes += parameter.length();
        if (parameterBytes > FEW_PARAMETER_BYTES) {
            HeapRoom.require(parameterBytes);
        }
        return parameter;
    }

    /** The value of an option or attribute. It may be a parameter. */
    String value() {
        skipSpaces();
        if (next() == '$') {
            return parameter();
        }
        int start = at;
        while (!isAtEnd() && VALUE_ENDS.indexOf(next()) < 0 && !text.startsWith("..", at)) {
            at++;
        }
        if (at == start) {
            throw error();
        }
        count(1);
        return text.substring(start, at);
    }

    /** The next number. It may be a parameter, also with a sign. A space may follow the sign. */
    double number() {
        skipSpaces();
        if ((next(1) == '$' || next(1) == ' ') && (next() == '-' || next() == '+')) {
            return text.charAt(at++) == '-' ? -numberInOneWord() : numberInOneWord();
        }
        return numberInOneWord();
    }

    private double numberInOneWord() {
        skipSpaces();
        int start = at;
        boolean isParameter = next() == '$';
        String value = value();
        double number = Numbers.parse(value);
        if (Double.isNaN(number) && isParameter) {
            throw new CommandException("Invalid numeric value (" + value + ") for parameter `" + text.substring(start + 1, at) + "`");
        } else if (Double.isNaN(number)) {
            at = start;
            throw error();
        }
        return number;
    }

    // -- errors

    /** The error for what comes next. */
    CommandException error() {
        int offset = at;
        if (isAtWord()) {
            word();
        }
        return error(offset, text.substring(wordStart, wordEnd));
    }

    /** The error for something that this dialect does not have. */
    CommandException unknownArrow() {
        skipSpaces();
        return error(at, text.substring(at + 1, at + 3));
    }

    private static CommandException error(int offset, String near) {
        return new CommandException("Syntax error at offset " + offset + " near " + near.substring(0, Math.min(ECHO_MAX, near.length())));
    }
}
