package io.granary.node.endurance;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntFunction;

/** The machines and the network below a {@link PlayCluster}. A node is named by its port for clients. */
sealed interface Machines permits RealMachines, SimulatedMachines {

    /** Starts the nodes of a plan, each with its disk. */
    EmbeddedCluster start(ClusterPlan plan, IntFunction<Disk> disks);

    /** Starts a node again. */
    void start(EmbeddedNode node);

    /** Ends a node without notice. Its disk changes no more from then on. */
    void kill(EmbeddedNode node, TrialDisk disk, boolean withoutPower);

    /** Stops all threads of a node while an action runs. Does nothing if the node is down or paused already. */
    void pause(EmbeddedNode node, Runnable meanwhile);

    void cutOneWay(int from, int to);

    /** Repairs both directions. */
    void heal(int one, int other);

    /** Writes the stacks of all threads. */
    void dumpThreads(Path file) throws IOException;
}
