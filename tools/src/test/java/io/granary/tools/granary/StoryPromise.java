package io.granary.tools.granary;

import io.granary.slots.tier.Tier;
import java.util.stream.Stream;

/**
 * Lets the stories of a verb run with the promise as well as without it. Their class has the tag {@link #TAG}, and their clusters get the
 * {@link #directives}. The promise is on in {@link Tier#SOAK}, and with {@code -Dgranary.promise=true}.
 */
public final class StoryPromise {

    public static final String TAG = "promise";

    private StoryPromise() {}

    public static boolean isOn() {
        return Tier.current() == Tier.SOAK || Boolean.getBoolean("granary.promise");
    }

    /** These arguments of a node, and the switch if it is on. */
    public static String[] directives(String... others) {
        return isOn() ? Stream.concat(Stream.of(others), Stream.of("--cluster-promise", "on")).toArray(String[]::new) : others;
    }
}
