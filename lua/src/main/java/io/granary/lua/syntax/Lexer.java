package io.granary.lua.syntax;

import io.granary.lua.ChunkName;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.NumberText;
import java.util.Arrays;

/** Splits the text of a chunk into tokens. */
final class Lexer {

    private static final int END = -1;

    private final byte[] source;
    private final String chunkName;
    private int at;
    private int current;

    /** The text of the last token, up to the last character that was read. Error messages contain it. */
    private byte[] buffer = new byte[32];
    private int length;

    /** The line of the next character. */
    private int line = 1;

    private Object value;

    Lexer(LuaString source, String chunkName) {
        this.source = source.bytes();
        this.chunkName = chunkName;
        advance();
    }

    int line() {
        return line;
    }

    /** The end of the last token in the text. */
    int position() {
        return at - 1;
    }

    /** The value of the last token if it is a number, a name or a string. */
    Object value() {
        return value;
    }

    private void advance() {
        current = at < source.length ? source[at] & 0xff : END;
        at++;
    }

    private void save(int character) {
        if (length == buffer.length) {
            buffer = Arrays.copyOf(buffer, length * 2);
        }
        buffer[length++] = (byte) character;
    }

    private void saveAndAdvance() {
        save(current);
        advance();
    }

    /** Reads the next character if it is in a set. As in C, each set contains the zero byte. */
    private boolean take(String set) {
        if (current == END || (current != 0 && set.indexOf(current) < 0)) {
            return false;
        }
        saveAndAdvance();
        return true;
    }

    // ---- errors

    /** An error at a token. The message contains the text of the token, unless the token is a zero byte. */
    LuaError error(String message, int token) {
        if (token == 0) {
            return error(message);
        }
        String shown = token == Token.NAME.code || token == Token.STRING.code || token == Token.NUMBER.code
                ? bufferUpToZero() : Token.describe(token);
        return error(message + " near '" + shown + "'");
    }

    LuaError error(String message) {
        return new LuaError(ChunkName.displayInSyntaxError(chunkName) + ":" + line + ": " + message);
    }

    private String bufferUpToZero() {
        int end = 0;
        while (end < length && buffer[end] != 0) {
            end++;
        }
        return LuaString.copyOf(buffer, 0, end).toString();
    }

    // ---- tokens

    /** Reads the next token and returns its number. */
    int next() {
        length = 0;
        while (true) {
            switch (current) {
                case '\n', '\r' -> newLine();
                case ' ', '\t', '\f', 0x0b -> advance();
                case '-' -> {
                    advance();
                    if (current != '-') {
                        return '-';
                    }
                    skipComment();
                }
                default -> {
                    return token();
                }
            }
        }
    }

    private void newLine() {
        int first = current;
        advance();
        if (isNewLine(current) && current != first) {
            advance();
        }
        line++;
    }

    private static boolean isNewLine(int character) {
        return character == '\n' || character == '\r';
    }

    private void skipComment() {
        advance();
        if (current == '[') {
            int level = longBracket();
            length = 0;
            if (level >= 0) {
                readLongString(level, true);
                length = 0;
                return;
            }
        }
        while (!isNewLine(current) && current != END) {
            advance();
        }
    }

    private int token() {
        return switch (current) {
            case END -> Token.EOF.code;
            case '=' -> orWithEquals('=', Token.EQ);
            case '<' -> orWithEquals('<', Token.LE);
            case '>' -> orWithEquals('>', Token.GE);
            case '~' -> orWithEquals('~', Token.NE);
            case '[' -> openingBracket();
            case '"', '\'' -> string();
            case '.' -> dots();
            default -> {
                if (isDigit(current)) {
                    yield number();
                }
                if (isLetter(current)) {
                    yield word();
                }
                int character = current;
                advance();
                yield character;
            }
        };
    }

    private int orWithEquals(int single, Token withEquals) {
        advance();
        if (current != '=') {
            return single;
        }
        advance();
        return withEquals.code;
    }

    private int dots() {
        saveAndAdvance();
        if (take(".")) {
            return take(".") ? Token.DOTS.code : Token.CONCAT.code;
        }
        return isDigit(current) ? number() : '.';
    }

    private static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    private static boolean isLetter(int character) {
        return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') || character == '_';
    }

    private int word() {
        do {
            saveAndAdvance();
        } while (isLetter(current) || isDigit(current));
        LuaString text = LuaString.copyOf(buffer, 0, length);
        value = text;
        return Token.ofWord(text);
    }

    private int number() {
        while (isDigit(current) || current == '.') {
            saveAndAdvance();
        }
        if (take("Ee")) {
            take("+-");
        }
        while (isLetter(current) || isDigit(current)) {
            saveAndAdvance();
        }
        value = NumberText.parse(LuaString.copyOf(buffer, 0, length));
        if (value == null) {
            throw error("malformed number", Token.NUMBER.code);
        }
        return Token.NUMBER.code;
    }

    // ---- strings

    private int openingBracket() {
        int level = longBracket();
        if (level >= 0) {
            readLongString(level, false);
            return Token.STRING.code;
        }
        if (level == -1) {
            return '[';
        }
        throw error("invalid long string delimiter", Token.STRING.code);
    }

    /** Reads a bracket and the equals signs after it. Returns the number of signs if a second bracket follows, else a negative number. */
    private int longBracket() {
        int bracket = current;
        saveAndAdvance();
        int level = 0;
        while (current == '=') {
            saveAndAdvance();
            level++;
        }
        return current == bracket ? level : -level - 1;
    }

    private void readLongString(int level, boolean comment) {
        saveAndAdvance();
        if (isNewLine(current)) {
            newLine();
        }
        int start = length;
        while (true) {
            switch (current) {
                case END -> throw error(comment ? "unfinished long comment" : "unfinished long string", Token.EOF.code);
                case ']' -> {
                    int end = length;
                    if (longBracket() == level) {
                        saveAndAdvance();
                        value = LuaString.copyOf(buffer, start, end);
                        return;
                    }
                }
                case '\n', '\r' -> {
                    save('\n');
                    newLine();
                }
                default -> saveAndAdvance();
            }
        }
    }

    private int string() {
        int quote = current;
        saveAndAdvance();
        while (current != quote) {
            switch (current) {
                case END -> throw error("unfinished string", Token.EOF.code);
                case '\n', '\r' -> throw error("unfinished string", Token.STRING.code);
                case '\\' -> escape();
                default -> saveAndAdvance();
            }
        }
        saveAndAdvance();
        value = LuaString.copyOf(buffer, 1, length - 1);
        return Token.STRING.code;
    }

    private void escape() {
        advance();
        int special = "abfnrtv".indexOf(current);
        if (current == END) {
            return;
        }
        if (special >= 0) {
            save("\7\b\f\n\r\t\13".charAt(special));
            advance();
        } else if (isNewLine(current)) {
            save('\n');
            newLine();
        } else if (isDigit(current)) {
            int code = 0;
            for (int i = 0; i < 3 && isDigit(current); i++) {
                code = code * 10 + current - '0';
                advance();
            }
            if (code > 255) {
                throw error("escape sequence too large", Token.STRING.code);
            }
            save(code);
        } else {
            saveAndAdvance();
        }
    }
}
