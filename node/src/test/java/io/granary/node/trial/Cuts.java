package io.granary.node.trial;

import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNetwork;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.network.PeerProtection;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Starts a cluster whose network a test can cut. Clients still reach all nodes. */
public final class Cuts {

    private final Set<Integer> ports = ConcurrentHashMap.newKeySet();
    private final EmbeddedNetwork network = new EmbeddedNetwork(ports);

    /** Starts three primaries with a replica each. */
    public EmbeddedCluster start(String... directives) {
        return start(ClusterPlan.of(3, 1, directives), List.of());
    }

    /** @param others the ports of other servers, from which the test can also cut the nodes off */
    public EmbeddedCluster start(ClusterPlan plan, List<Integer> others) {
        ports.addAll(others);
        return EmbeddedCluster.start(plan.in(port -> surroundings(port, new FileDisk())));
    }

    Surroundings surroundings(int port, Disk disk) {
        ports.add(port);
        return new Surroundings(Clock.SYSTEM, disk, network.of(port), PeerProtection::isPublic, null);
    }

    public EmbeddedNetwork network() {
        return network;
    }

    public void cut(EmbeddedNode one, EmbeddedNode other) {
        network.cut(one.port(), other.port());
    }

    /** Cuts the network between a node and all others. */
    public void isolate(EmbeddedNode node) {
        ports.stream().filter(other -> other != node.port()).forEach(other -> network.cut(node.port(), other));
    }

    public void heal() {
        network.heal();
    }
}
