package io.granary.slots.tier;

import java.util.Locale;

/** The command that runs the tests. The build names it in the system property {@code granary.tier}. */
public enum Tier {
    /** {@code ./mvnw verify}: the tests without the tags {@code system} and {@code soak}. They need only a JDK. */
    VERIFY,
    /** {@code ./mvnw verify -Psystem}: real clusters under faults, and other programs. */
    SYSTEM,
    /** {@code ./mvnw verify -Psoak}: new seeds, large data, and further stories. */
    SOAK,
    /** {@code tools/test} or an IDE: the tests that the developer has chosen, whatever their tags. */
    ANY;

    /** The tier of this JVM. */
    public static Tier current() {
        return valueOf(System.getProperty("granary.tier", "any").toUpperCase(Locale.ROOT));
    }

    /** A size or a count that is larger in the soak run. The test needs the tag {@code seeded} to be a part of this run. */
    public static int size(int usual, int inSoak) {
        return current() == SOAK ? inSoak : usual;
    }
}
