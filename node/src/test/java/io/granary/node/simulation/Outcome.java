package io.granary.node.simulation;

import java.io.Serializable;
import java.util.List;
import java.util.Map;

/**
 * The result of a play.
 *
 * @param hash of all turns and all bytes between the hosts of nodes, with their times
 * @param steps all steps of the seed, also those that the play has left out
 * @param cases what the recording of a {@link Swept} test offers
 * @param situations 1 for each rare situation that the play has reached, and 0 for the others
 * @param failure null if the play has passed
 */
record Outcome(long hash, long nanos, long turns, List<String> steps, List<String> cases, Map<String, Integer> situations,
        String failure) implements Serializable {}
