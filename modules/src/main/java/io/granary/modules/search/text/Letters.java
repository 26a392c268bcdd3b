package io.granary.modules.search.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Locale;

/** Changes texts in UTF-8 whose bytes are the characters of a string. */
public final class Letters {

    private static final int ASCII_END = 0x80;
    private static final char INVALID = '\uFFFD';

    private Letters() {}

    /** The text in lower case. A text that is not valid UTF-8 stays as it is. */
    public static String lower(String text) {
        if (isAscii(text)) {
            return text.toLowerCase(Locale.ROOT);
        }
        String decoded = decoded(text);
        return decoded.indexOf(INVALID) >= 0 ? text : encoded(decoded.toLowerCase(Locale.ROOT));
    }

    static String decoded(String text) {
        return isAscii(text) ? text : new String(text.getBytes(ISO_8859_1), UTF_8);
    }

    static String encoded(String decoded) {
        return isAscii(decoded) ? decoded : new String(decoded.getBytes(UTF_8), ISO_8859_1);
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= ASCII_END) {
                return false;
            }
        }
        return true;
    }
}
