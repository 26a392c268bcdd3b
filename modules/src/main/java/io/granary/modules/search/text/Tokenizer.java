package io.granary.modules.search.text;

import org.jspecify.annotations.Nullable;

/**
 * Divides a text into words in lower case. Spaces and most marks separate them; a backslash makes the next character a part of the word.
 * Redis deletes line breaks and so joins two words. Here a line break separates them.
 */
final class Tokenizer {

    private static final String MARKS = " ,./(){}[]:;~!@#$%^&*-=+|'`\"<>?";
    private static final boolean[] SEPARATES = new boolean[1 << Byte.SIZE];

    static {
        for (int i = 0; i < MARKS.length(); i++) {
            SEPARATES[MARKS.charAt(i)] = true;
        }
        for (char space = '\t'; space <= '\r'; space++) {
            SEPARATES[space] = true;
        }
    }

    private final String text;
    private int at;
    private int start;

    Tokenizer(String text) {
        this.text = text;
    }

    /** The next word; null at the end of the text. */
    @Nullable String next() {
        while (at < text.length() && SEPARATES[text.charAt(at)]) {
            at++;
        }
        if (at == text.length()) {
            return null;
        }
        start = at;
        boolean escapes = false;
        while (at < text.length() && !SEPARATES[text.charAt(at)]) {
            boolean escape = text.charAt(at) == '\\' && at + 1 < text.length();
            escapes |= escape;
            at += escape ? 2 : 1;
        }
        String word = text.substring(start, at);
        return Letters.lower(escapes ? unescaped(word) : word);
    }

    /** Where the last word begins in the text. */
    int start() {
        return start;
    }

    /** Where the last word ends. */
    int end() {
        return at;
    }

    private static String unescaped(String word) {
        StringBuilder plain = new StringBuilder(word.length());
        for (int i = 0; i < word.length(); i++) {
            if (word.charAt(i) == '\\' && i + 1 < word.length()) {
                i++;
            }
            plain.append(word.charAt(i));
        }
        return plain.toString();
    }
}
