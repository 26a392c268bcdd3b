package io.granary.node.config;

import java.util.List;
import java.util.Set;

/**
 * Reads the three directives that stood for strong consistency in the configuration files and shared settings of release 0.7. A write
 * quorum there is a lower bound for {@code cluster-promise}, so that an upgrade weakens no node.
 */
public final class QuorumLines {

    public static final String QUORUM = "cluster-write-quorum";
    public static final Set<String> NAMES = Set.of(QUORUM, "cluster-linearizable-reads", "cluster-replica-exclusion");

    private Promise least = Promise.OFF;

    /** The weakest promise that has this value of {@link #QUORUM}. */
    public static Promise promiseOf(String quorum) {
        return switch (quorum) {
            case "no" -> Promise.OFF;
            case "zones" -> Promise.ZONES;
            default -> Promise.ON;
        };
    }

    /** Reads a line with one of the {@link #NAMES}, and returns whether it has an effect. */
    boolean read(String name, List<String> values) throws BadValueException {
        if (values.size() != 1) {
            throw new BadValueException("wrong number of arguments");
        }
        if (!name.equals(QUORUM)) {
            return false;
        }
        least = promiseOf(new OneOf("no", "majority", "zones").parse(values, ""));
        return least != Promise.OFF;
    }

    Promise least() {
        return least;
    }
}
