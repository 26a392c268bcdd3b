package io.granary.node.trial;

import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.persistence.disk.Disk;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;

/**
 * The machines of a cluster and the network between them, in a simulation or in real time. A machine is named by the port for clients. In
 * real time, a cut does not stop the connections that a process has opened.
 */
public final class Machines {

    private final Map<Integer, Machine> machines = new TreeMap<>();
    /** Empty in real time. */
    private final Map<Integer, Host> hosts = new TreeMap<>();
    private final Cuts cuts = new Cuts();

    /** Starts and forms a cluster in this JVM. Each node gets a machine. */
    public EmbeddedCluster start(ClusterPlan plan) {
        return start(plan, (_, disk) -> disk);
    }

    /** @param seen gets the port and the disk of a machine, and returns the disk as the node sees it */
    public EmbeddedCluster start(ClusterPlan plan, BiFunction<Integer, TrialDisk, Disk> seen) {
        Map<Integer, TrialDisk> disks = new TreeMap<>();
        try {
            EmbeddedCluster cluster = EmbeddedCluster.start(
                    plan.in(port -> enter(port, seen.apply(port, disks.computeIfAbsent(port, _ -> new TrialDisk())))));
            cluster.nodes().forEach(node -> add(node.port(), new EmbeddedMachine(node, hosts.get(node.port()), disks.get(node.port()))));
            return cluster;
        } finally {
            if (Simulation.isRunning()) {
                Simulation.outside().enter();
            }
        }
    }

    /** The cluster starts each node on this thread, just after it has asked for the surroundings. */
    private Surroundings enter(int port, Disk disk) {
        if (Simulation.isRunning()) {
            hosts.computeIfAbsent(port, _ -> Simulation.newHost(Integer.toString(port))).enter();
            return Surroundings.MACHINE.with(disk);
        }
        return cuts.surroundings(port, disk);
    }

    /** Adds a machine before any other thread uses the cluster. */
    public void add(int port, Machine machine) {
        machines.put(port, machine);
    }

    public Machine at(int port) {
        return machines.get(port);
    }

    /** The machine of a node that runs in this JVM. */
    public JvmMachine of(EmbeddedNode node) {
        return (JvmMachine) at(node.port());
    }

    /** Holds back the bytes that one node sends to another. */
    public void cutOneWay(int from, int to) {
        if (hosts.isEmpty()) {
            cuts.network().cutOneWay(from, to);
        } else {
            hosts.get(from).cutTowards(hosts.get(to));
        }
    }

    /** Repairs both directions. */
    public void heal(int one, int other) {
        if (hosts.isEmpty()) {
            cuts.network().heal(one, other);
        } else {
            hosts.get(one).healTowards(hosts.get(other));
            hosts.get(other).healTowards(hosts.get(one));
        }
    }

    /** Resets the connections of a simulated node with the other nodes. */
    public void reset(int port) {
        hosts.values().forEach(hosts.get(port)::resetConnectionsWith);
    }

    /** Lets a firewall reject the connections between a simulated node and all others, or about half of them, for a while. */
    public void rejectFor(int port, int ms) {
        Host host = hosts.get(port);
        boolean all = ThreadLocalRandom.current().nextBoolean();
        List<Host> others = hosts.values().stream()
                .filter(other -> other != host && (all || ThreadLocalRandom.current().nextBoolean())).toList();
        host.bothWays(Host::rejectTowards, others.stream());
        Pause.ms(ms);
        host.bothWays(Host::admitTowards, others.stream());
    }

    /** Delays each packet from or to a simulated node, for a while. */
    public void slowFor(int port, int ms, int delayMs) {
        hosts.get(port).delayMs(delayMs);
        Pause.ms(ms);
        hosts.get(port).delayMs(0);
    }

    /** Loses a share of the packets between a simulated node and the others, for a while. */
    public void losePacketsFor(int port, int ms, double share) {
        hosts.get(port).losePackets(share);
        Pause.ms(ms);
        hosts.get(port).losePackets(0);
    }

    /** Lets half of the threads of a simulated node run slowly, for a while. */
    public void slowThreadsFor(int port, int ms) {
        hosts.get(port).slowThreads(ThreadLocalRandom.current().nextLong());
        Pause.ms(ms);
        hosts.get(port).slowThreads(0);
    }

    /** Lets a simulated node make no new connections with the others, for a while. */
    public void dropHandshakesFor(int port, int ms) {
        hosts.get(port).dropHandshakes(true);
        Pause.ms(ms);
        hosts.get(port).dropHandshakes(false);
    }
}
