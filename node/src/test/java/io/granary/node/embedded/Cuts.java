package io.granary.node.embedded;

import io.granary.node.Surroundings;
import io.granary.node.network.PeerProtection;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Starts a cluster whose network a test can cut. Clients still reach all nodes. */
public final class Cuts {

    private final Set<Integer> ports = ConcurrentHashMap.newKeySet();
    private final EmbeddedNetwork network = new EmbeddedNetwork(ports);

    /** Starts three primaries with a replica each. */
    public EmbeddedCluster start(String... directives) {
        return EmbeddedCluster.start(ClusterPlan.of(3, 1, directives).in(port -> {
            ports.add(port);
            return new Surroundings(Clock.SYSTEM, new FileDisk(), network.of(port), PeerProtection::isPublic, null);
        }));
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
