package io.granary.tools.compare;

import java.util.Locale;

/** How a key of a copy relates to that of its source. */
public enum Verdict {
    EQUAL,
    /** Only the source has the key. */
    MISSING,
    /** Only the copy has the key. */
    EXTRA,
    TYPE,
    VALUE,
    LIFETIME,
    /** Not compared: a node has not read the value. */
    LARGE_VALUE,
    /** Not compared: the node has listed only the beginning of the name. */
    LONG_NAME;

    /** The digests are {@code type expiry value}, or empty without the key. A value that was not read is {@code ~length}. */
    static Verdict of(String ofSource, String ofCopy) {
        if (ofSource.isEmpty() || ofCopy.isEmpty()) {
            return ofSource.equals(ofCopy) ? EQUAL : ofCopy.isEmpty() ? MISSING : EXTRA;
        }
        String[] source = ofSource.split(" ");
        String[] copy = ofCopy.split(" ");
        boolean sourceRead = !source[2].startsWith("~");
        boolean copyRead = !copy[2].startsWith("~");
        if (!source[0].equals(copy[0])) {
            return TYPE;
        }
        if (sourceRead == copyRead && !source[2].equals(copy[2])) {
            return VALUE;
        }
        if (!source[1].equals(copy[1])) {
            return LIFETIME;
        }
        return sourceRead && copyRead ? EQUAL : LARGE_VALUE;
    }

    boolean isUndecided() {
        return this == LARGE_VALUE || this == LONG_NAME;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
