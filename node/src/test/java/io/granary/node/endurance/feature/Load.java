package io.granary.node.endurance.feature;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * What the features of {@link Features#production} have in common.
 *
 * @param tags the hash tags of their keys
 * @param evicts whether nodes evict keys that have an expiry
 */
record Load(List<String> tags, Safety safety, boolean evicts) {

    /** The Unix time of a node differs from that of the clients by less than this. */
    static final int SKEW_MS = 21;

    String anyTag() {
        return any(tags);
    }

    static <T> T any(List<T> choices) {
        return choices.get(random(choices.size()));
    }

    static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    /** A request whose words have no spaces. */
    static String[] words(String format, Object... arguments) {
        return format.formatted(arguments).split(" ");
    }
}
