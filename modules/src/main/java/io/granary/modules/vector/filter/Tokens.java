package io.granary.modules.vector.filter;

import static io.granary.slots.packed.Ascii.isDigit;
import static io.granary.slots.packed.Ascii.isSpace;

import java.util.ArrayList;
import java.util.List;

/** Divides a filter expression into its parts: {@link Operand}s, {@link Operator}s and {@link Field}s. */
final class Tokens {

    /** A field of the attributes. */
    record Field(String name) {}

    private static final String OPERATOR_SIGNS = "+-*%/!()<>=|&";

    private final String text;
    private final List<Object> tokens = new ArrayList<>();
    private int at;

    private Tokens(String text) {
        this.text = text;
    }

    static List<Object> of(String text) throws ExpressionException {
        Tokens tokens = new Tokens(text);
        tokens.skipSpaces();
        while (tokens.at < text.length()) {
            tokens.tokens.add(tokens.next());
            tokens.skipSpaces();
        }
        return tokens.tokens;
    }

    private char character(int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }

    private void skipSpaces() {
        while (at < text.length() && isSpace(text.charAt(at))) {
            at++;
        }
    }

    private ExpressionException error() {
        return new ExpressionException(at);
    }

    private static boolean isLetter(char character) {
        return (character | 0x20) >= 'a' && (character | 0x20) <= 'z';
    }

    private static boolean isFieldCharacter(char character) {
        return isLetter(character) || isDigit(character) || character == '_' || character == '-';
    }

    private Object next() throws ExpressionException {
        char first = text.charAt(at);
        if (isDigit(first) || (first == '-' && isDigit(character(at + 1)) && isSignExpected())) {
            return number();
        } else if (first == '"' || first == '\'') {
            return string();
        } else if (first == '.' && isFieldCharacter(character(at + 1))) {
            return field();
        } else if (first == '[') {
            return sequence();
        } else if (isOperatorCharacter(first)) {
            return operator();
        }
        throw error();
    }

    /** Whether a minus belongs to a number: at the beginning, and after an operator. */
    private boolean isSignExpected() {
        Object last = tokens.isEmpty() ? Operator.OPEN : tokens.getLast();
        return last instanceof Operator && last != Operator.CLOSE;
    }

    private Operand number() throws ExpressionException {
        int start = at;
        while (isDigit(character(at)) || character(at) == '.' || (character(at) | 0x20) == 'e' || (at == start && character(at) == '-')) {
            at++;
        }
        try {
            return new Operand.Numeric(Double.parseDouble(text.substring(start, at)));
        } catch (NumberFormatException _) {
            throw error();
        }
    }

    /** A backslash keeps the next character from ending the text. Both stay in the text. */
    private Operand string() throws ExpressionException {
        char quote = text.charAt(at++);
        int start = at;
        while (at < text.length() && text.charAt(at) != quote) {
            at += text.charAt(at) == '\\' && at + 1 < text.length() ? 2 : 1;
        }
        if (at >= text.length()) {
            throw error();
        }
        return new Operand.Text(text.substring(start, at++));
    }

    private Field field() {
        int start = ++at;
        while (isFieldCharacter(character(at))) {
            at++;
        }
        return new Field(text.substring(start, at));
    }

    private Operand sequence() throws ExpressionException {
        List<Operand> values = new ArrayList<>();
        at++;
        skipSpaces();
        while (character(at) != ']') {
            char first = character(at);
            if (isDigit(first) || first == '-') {
                values.add(number());
            } else if (first == '"' || first == '\'') {
                values.add(string());
            } else {
                throw error();
            }
            skipSpaces();
            if (character(at) == ',') {
                at++;
                skipSpaces();
            } else if (character(at) != ']') {
                throw error();
            }
        }
        at++;
        return new Operand.Sequence(List.copyOf(values));
    }

    private static boolean isOperatorCharacter(char character) {
        return isLetter(character) || (character != 0 && OPERATOR_SIGNS.indexOf(character) >= 0);
    }

    private Object operator() throws ExpressionException {
        int end = at;
        while (isOperatorCharacter(character(end))) {
            end++;
        }
        String signs = text.substring(at, end);
        if (signs.equals("null")) {
            at = end;
            return Operand.Null.NULL;
        }
        Operator found = Operator.at(signs);
        at = found == null ? end : at + found.text.length();
        if (found == null) {
            throw error();
        }
        return found;
    }
}
