package io.granary.slots.packed;

/** The character classes of C, which the parsers of Redis use. Unlike those of {@link Character}, they contain only ASCII. */
public final class Ascii {

    private Ascii() {}

    /** As {@code isspace}: a space, a tab, a line feed, a vertical tab, a form feed or a carriage return. */
    public static boolean isSpace(int character) {
        return character == ' ' || (character >= '\t' && character <= '\r');
    }

    public static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }
}
