package io.granary.tools.following;

import java.util.Locale;

/**
 * Something that the upstream uses and Granary does not have.
 *
 * @param name as TYPE or INFO commandstats of the upstream shows it; {@code ts.*} stands for all commands that begin with {@code ts.}
 * @param uses how many of the examined keys have the type, or how often clients have called the command
 * @param blocks whether the copy or a later change would need it, so that the cluster cannot follow
 */
public record Lack(Kind kind, String name, long uses, boolean blocks) {

    /** What Granary lacks. */
    public enum Kind {
        TYPE, COMMAND;

        /** {@code type}. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Whether an entry of {@code --leave-out} names it. */
    public boolean isNamedBy(String entry) {
        return entry.endsWith("*")
                ? name.regionMatches(true, 0, entry, 0, entry.length() - 1)
                : name.equalsIgnoreCase(entry);
    }
}
