package io.granary.node.acl;

import io.granary.slots.packed.Ascii;

/** Texts in rules and names of users: one character for each byte. */
final class RuleText {

    private RuleText() {}

    /** Whether a text contains blanks or zero bytes. They would make the output of ACL LIST ambiguous. */
    static boolean hasBlanks(String text) {
        return text.chars().anyMatch(c -> Ascii.isSpace(c) || c == 0);
    }
}
