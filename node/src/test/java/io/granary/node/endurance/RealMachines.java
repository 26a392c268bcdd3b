package io.granary.node.endurance;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNetwork;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.network.PeerProtection;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntFunction;

/** Real threads, real time and the loopback interface, for plays with other programs. */
final class RealMachines implements Machines {

    private final Set<Integer> ports = ConcurrentHashMap.newKeySet();
    private final EmbeddedNetwork network = new EmbeddedNetwork(ports);

    @Override
    public EmbeddedCluster start(ClusterPlan plan, IntFunction<Disk> disks) {
        return EmbeddedCluster.start(plan.in(port -> {
            ports.add(port);
            return new Surroundings(Clock.SYSTEM, disks.apply(port), network.of(port), PeerProtection::isPublic, null);
        }));
    }

    @Override
    public void start(EmbeddedNode node) {
        node.start();
    }

    @Override
    public void kill(EmbeddedNode node, TrialDisk disk, boolean withoutPower) {
        disk.cut();
        node.stop();
    }

    @Override
    public void pause(EmbeddedNode node, Runnable meanwhile) {
        try {
            node.pause();
            meanwhile.run();
        } catch (IllegalStateException | RejectedExecutionException _) {
            // another step has ended or paused the node
        } finally {
            node.resume();
        }
    }

    @Override
    public void cutOneWay(int from, int to) {
        network.cutOneWay(from, to);
    }

    @Override
    public void heal(int one, int other) {
        network.heal(one, other);
    }

    @Override
    public void dumpThreads(Path file) throws IOException {
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
    }
}
