package io.granary.node.endurance;

import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;

/** A simulated host for each node. */
final class SimulatedMachines implements Machines {

    private final Map<Integer, Host> hosts = new TreeMap<>();

    @Override
    public EmbeddedCluster start(ClusterPlan plan, IntFunction<Disk> disks) {
        try {
            // the cluster starts each node on this thread, just after it has asked for the surroundings
            return EmbeddedCluster.start(plan.in(port -> {
                hosts.computeIfAbsent(port, _ -> Simulation.newHost(Integer.toString(port))).enter();
                return Surroundings.MACHINE.with(disks.apply(port));
            }));
        } finally {
            Simulation.outside().enter();
        }
    }

    @Override
    public void start(EmbeddedNode node) {
        hosts.get(node.port()).run(node::start);
    }

    @Override
    public void kill(EmbeddedNode node, TrialDisk disk, boolean withoutPower) {
        hosts.get(node.port()).kill(withoutPower, () -> {
            disk.cut();
            node.stop();
        });
    }

    @Override
    public void pause(EmbeddedNode node, Runnable meanwhile) {
        Host host = hosts.get(node.port());
        if (node.isRunning() && host.pause()) {
            try {
                meanwhile.run();
            } finally {
                host.resume();
            }
        }
    }

    @Override
    public void cutOneWay(int from, int to) {
        hosts.get(from).cutTowards(hosts.get(to));
    }

    @Override
    public void heal(int one, int other) {
        hosts.get(one).healTowards(hosts.get(other));
        hosts.get(other).healTowards(hosts.get(one));
    }

    /** Resets the connections of a node with the other nodes. */
    void reset(int port) {
        hosts.values().forEach(hosts.get(port)::resetConnectionsWith);
    }

    /** Delays each packet from or to a node, for a while. */
    void slowFor(int port, int ms, int delayMs) {
        hosts.get(port).delayMs(delayMs);
        Pause.ms(ms);
        hosts.get(port).delayMs(0);
    }

    /** Loses a share of the packets between a node and the others, for a while. */
    void losePacketsFor(int port, int ms, double share) {
        hosts.get(port).losePackets(share);
        Pause.ms(ms);
        hosts.get(port).losePackets(0);
    }

    /** Lets half of the threads of a node run slowly, for a while. */
    void slowThreadsFor(int port, int ms) {
        hosts.get(port).slowThreads(ThreadLocalRandom.current().nextLong());
        Pause.ms(ms);
        hosts.get(port).slowThreads(0);
    }

    /** Lets a node make no new connections with the others, for a while. */
    void dropHandshakesFor(int port, int ms) {
        hosts.get(port).dropHandshakes(true);
        Pause.ms(ms);
        hosts.get(port).dropHandshakes(false);
    }

    @Override
    public void dumpThreads(Path file) throws IOException {
        Files.writeString(file, Simulation.stacks());
    }
}
