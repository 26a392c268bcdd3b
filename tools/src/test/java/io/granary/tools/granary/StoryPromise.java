package io.granary.tools.granary;

import java.util.stream.Stream;

/**
 * Lets the stories of a verb run without the promise as well as with it. Their class has the tag {@link #TAG}, and their clusters get the
 * {@link #directives}. {@code -Dgranary.promise=false} turns the promise off.
 */
public final class StoryPromise {

    public static final String TAG = "promise";

    private StoryPromise() {}

    public static boolean isOn() {
        return Boolean.parseBoolean(System.getProperty("granary.promise", "true"));
    }

    /** These arguments of a node, and the switch if it is off. */
    public static String[] directives(String... others) {
        return isOn() ? others : Stream.concat(Stream.of(others), Stream.of("--cluster-promise", "off")).toArray(String[]::new);
    }
}
