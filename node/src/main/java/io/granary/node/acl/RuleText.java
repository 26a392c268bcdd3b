package io.granary.node.acl;

/** Texts in rules and names of users: one character for each byte. */
final class RuleText {

    private RuleText() {}

    /** Whether a text contains blanks or zero bytes. They would make the output of ACL LIST ambiguous. */
    static boolean hasBlanks(String text) {
        return text.chars().anyMatch(c -> c == ' ' || (c >= '\t' && c <= '\r') || c == 0);
    }

    /** ASCII letters in lower case; other bytes are no letters. */
    static String lower(String text) {
        StringBuilder lower = new StringBuilder(text.length());
        text.chars().forEach(c -> lower.append((char) (c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c)));
        return lower.toString();
    }
}
