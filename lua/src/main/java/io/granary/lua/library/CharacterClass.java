package io.granary.lua.library;

/** The parts of a pattern that match one character: a character, {@code .}, a class such as {@code %a}, or a set. */
final class CharacterClass {

    private CharacterClass() {}

    private static int at(byte[] pattern, int index) {
        return index < pattern.length ? pattern[index] & 0xff : 0;
    }

    /** Whether a character matches the class between two positions of a pattern. */
    static boolean matches(int character, byte[] pattern, int start, int end) {
        int first = pattern[start] & 0xff;
        return switch (first) {
            case '.' -> true;
            case '%' -> isOfKind(character, at(pattern, start + 1));
            case '[' -> isInSet(character, pattern, start, end - 1);
            default -> first == character;
        };
    }

    private static boolean isInSet(int character, byte[] pattern, int start, int closing) {
        boolean excluded = at(pattern, start + 1) == '^';
        int next = excluded ? start + 2 : start + 1;
        while (next < closing) {
            int member = at(pattern, next);
            if (member == '%') {
                if (isOfKind(character, at(pattern, next + 1))) {
                    return !excluded;
                }
                next += 2;
            } else if (at(pattern, next + 1) == '-' && next + 2 < closing) {
                if (member <= character && character <= at(pattern, next + 2)) {
                    return !excluded;
                }
                next += 3;
            } else {
                if (member == character) {
                    return !excluded;
                }
                next++;
            }
        }
        return excluded;
    }

    /**
     * Whether a character belongs to the class with this letter. An upper case letter means all characters that do not belong
     * to the class.
     */
    private static boolean isOfKind(int character, int kind) {
        boolean isLetter = (character | 0x20) >= 'a' && (character | 0x20) <= 'z';
        boolean isDigit = character >= '0' && character <= '9';
        boolean belongs;
        switch (kind | 0x20) {
            case 'a' -> belongs = isLetter;
            case 'c' -> belongs = character < ' ' || character == 127;
            case 'd' -> belongs = isDigit;
            case 'l' -> belongs = character >= 'a' && character <= 'z';
            case 'p' -> belongs = character > ' ' && character < 127 && !isLetter && !isDigit;
            case 's' -> belongs = character == ' ' || (character >= '\t' && character <= '\r');
            case 'u' -> belongs = character >= 'A' && character <= 'Z';
            case 'w' -> belongs = isLetter || isDigit;
            case 'x' -> belongs = isDigit || ((character | 0x20) >= 'a' && (character | 0x20) <= 'f');
            case 'z' -> belongs = character == 0;
            default -> {
                return kind == character;
            }
        }
        return belongs == (kind >= 'a');
    }
}
