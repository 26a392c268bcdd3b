package io.granary.tools.cluster;

import io.granary.node.config.Latin1;

/**
 * The name of a user or a library as text for people. Clients choose these names, and a terminal would obey control characters in them.
 */
public final class ShownName {

    private ShownName() {}

    /** @param name each character stands for a byte, as in replies of a node */
    public static String of(String name) {
        return Latin1.toUtf8(name).replaceAll("\\p{Cc}", "?");
    }
}
