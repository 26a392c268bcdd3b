package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Input;
import io.granary.gossip.Output;

/** A condition that holds after every event, whatever the network, the disks and the operators do. The class name states the condition. */
interface Invariant {

    /** The node is about to handle this input. */
    default void gets(SimulatedNode node, Input input) {}

    /** The node is about to produce this output. */
    default void does(SimulatedNode node, Output output, long nowMs) {}

    /** The node has published a new view. {@code before} is null for the first view of a process. */
    default void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {}

    /** Fails the test with this message. */
    static void violated(String what, Object... arguments) {
        throw new AssertionError(String.format(what, arguments));
    }
}
