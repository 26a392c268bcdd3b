package io.granary.tools.trial;

import io.granary.node.simulation.Host;
import java.util.Collection;
import java.util.List;

/** The links between the nodes of a simulated cluster. */
final class SimulatedCables implements Cables {

    private final List<Host> hosts;

    SimulatedCables(TrialCluster cluster) {
        hosts = cluster.nodes().stream().map(node -> ((SimulatedMachine) node.machine()).host()).toList();
    }

    /** The simulated TCP sends each packet again until it passes, so a cut only holds the bytes back. */
    @Override
    public void cut(Collection<Integer> from, Collection<Integer> to) {
        hold(from, to);
    }

    @Override
    public void hold(Collection<Integer> from, Collection<Integer> to) {
        from.forEach(sender -> to.forEach(receiver -> hosts.get(sender).cutTowards(hosts.get(receiver))));
    }

    @Override
    public void heal() {
        hosts.forEach(sender -> hosts.forEach(sender::healTowards));
    }
}
