package io.granary.node.simulation;

import io.granary.gossip.Input;
import io.granary.gossip.Output;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What the gossip machine of a node has decided about one input. The node has not carried it out yet.
 *
 * @param nowMs the time of the machine
 * @param anchorMs by how much the time of the machine is ahead of the monotonic clock of its host
 */
public record Decision(Host host, long nowMs, long anchorMs, Input input, List<Output> outputs) {

    /** The time of the play at which the machine reaches this time, to within a millisecond. Only valid during the decision. */
    public long nanosAt(long machineMs) {
        return Simulation.nowNanos() + host.trueNanos(TimeUnit.MILLISECONDS.toNanos(machineMs - anchorMs) - host.nanos());
    }
}
