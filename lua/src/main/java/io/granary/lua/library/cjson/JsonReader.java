package io.granary.lua.library.cjson;

import io.granary.lua.LightUserdata;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.NumberParser;

/** Reads the tokens of a JSON text. A zero byte ends the text. */
final class JsonReader {

    private final byte[] json;
    private final boolean invalidNumbers;
    private final LuaState state;
    private final NumberParser numbers;
    private int at;

    /** The start of the token that {@link #next} has read, or the position of its error. */
    private int index;

    /** The string, number, boolean or null in the last token. */
    private Object value;

    /** The error in the last token. */
    private String error;

    /** @param invalidNumbers whether to accept numbers in formats that C supports and JSON does not */
    JsonReader(LuaState state, byte[] json, boolean invalidNumbers) {
        this.state = state;
        this.json = json;
        this.invalidNumbers = invalidNumbers;
        this.numbers = new NumberParser(json);
    }

    Object value() {
        return value;
    }

    /** How many bytes have been read. */
    int position() {
        return at;
    }

    /** The position of the last token, counted from 1. */
    int character() {
        return index + 1;
    }

    String error() {
        return error;
    }

    private int peek(int position) {
        return position < json.length ? json[position] : 0;
    }

    JsonToken next() {
        int character = peek(at);
        while (character == ' ' || character == '\t' || character == '\n' || character == '\r') {
            character = peek(++at);
        }
        index = at;
        return switch (character) {
            case '{' -> step(JsonToken.OBJ_BEGIN);
            case '}' -> step(JsonToken.OBJ_END);
            case '[' -> step(JsonToken.ARR_BEGIN);
            case ']' -> step(JsonToken.ARR_END);
            case ',' -> step(JsonToken.COMMA);
            case ':' -> step(JsonToken.COLON);
            case 0 -> JsonToken.END;
            case '"' -> string();
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' ->
                    !invalidNumbers && isInvalidNumber() ? fail("invalid number") : number();
            case 't', 'f', 'n', 'N', 'i', 'I', '+' -> word();
            default -> fail("invalid token");
        };
    }

    private JsonToken step(JsonToken token) {
        at++;
        return token;
    }

    private JsonToken fail(String reason) {
        index = at;
        error = reason;
        return JsonToken.ERROR;
    }

    // -- words and numbers

    private JsonToken word() {
        if (skip("true")) {
            value = true;
            return JsonToken.BOOLEAN;
        }
        if (skip("false")) {
            value = false;
            return JsonToken.BOOLEAN;
        }
        if (skip("null")) {
            value = LightUserdata.NULL;
            return JsonToken.NULL;
        }
        return invalidNumbers && isInvalidNumber() ? number() : fail("invalid token");
    }

    private boolean skip(String word) {
        for (int i = 0; i < word.length(); i++) {
            if (peek(at + i) != word.charAt(i)) {
                return false;
            }
        }
        at += word.length();
        return true;
    }

    /** Whether a number has a format that JSON does not allow. */
    private boolean isInvalidNumber() {
        int digit = peek(at) == '-' ? at + 1 : at;
        if (peek(digit) == '0') {
            int second = peek(digit + 1);
            return (second | 0x20) == 'x' || (second >= '0' && second <= '9');
        }
        return peek(at) == '+' || isWord(digit, "inf") || isWord(digit, "nan");
    }

    private boolean isWord(int from, String word) {
        for (int i = 0; i < word.length(); i++) {
            if ((peek(from + i) | 0x20) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private JsonToken number() {
        value = numbers.numberAt(at);
        if (value == null) {
            return fail("invalid number");
        }
        at = numbers.end();
        return JsonToken.NUMBER;
    }

    // -- strings

    private JsonToken string() {
        int start = ++at;
        while (true) {
            int character = peek(at);
            if (character == '"') {
                state.reserve(at - start);
                value = LuaString.copyOf(json, start, at++);
                return JsonToken.STRING;
            }
            if (character == '\\' || character == 0) {
                return escapedString(start);
            }
            at++;
        }
    }

    private JsonToken escapedString(int start) {
        JsonText text = new JsonText(state, json, start, at);
        while (peek(at) != '"') {
            if (peek(at) == 0) {
                return fail("unexpected end of string");
            }
            if (peek(at) != '\\') {
                text.append(json[at++]);
            } else if (peek(at + 1) == 'u') {
                int length = text.appendUnicode(at);
                if (length == 0) {
                    return fail("invalid unicode escape code");
                }
                at += length;
            } else if (text.appendEscaped(peek(at + 1))) {
                at += 2;
            } else {
                return fail("invalid escape code");
            }
        }
        at++;
        value = text.toLuaString();
        return JsonToken.STRING;
    }
}
