package io.granary.node.endurance;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** A node of a {@link DurableCluster}, with a simulated machine of its own. Its name is that of the host in the log of the play. */
final class DurableNode {

    private final Host host;
    private final TrialDisk disk = new TrialDisk();
    private final EmbeddedNode node;
    private final NodeId id;
    private final Path folder;
    /** Also false while the process begins or ends. */
    private boolean running = true;

    /** Starts a node that knows no other. */
    DurableNode(String name, List<String> directives) {
        host = Simulation.newHost(name);
        host.enter();
        EmbeddedCluster alone = EmbeddedCluster.unformed(new ClusterPlan(1, 0, 0, directives, _ -> Surroundings.MACHINE.with(notingRenames())));
        node = alone.node(0);
        folder = alone.directory().resolve(Integer.toString(node.port()));
        id = node.id();
        Simulation.outside().enter();
    }

    /** A rename completes the save of a file such as nodes.conf, and most of these saves log nothing. */
    private Disk notingRenames() {
        return (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (_, method, arguments) -> {
            try {
                Object result = method.invoke(disk, arguments);
                if (method.getName().equals("move") && !arguments[1].toString().endsWith(".bak")) {
                    Simulation.note("saves " + ((Path) arguments[1]).getFileName());
                }
                return result;
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
    }

    Host host() {
        return host;
    }

    TrialDisk disk() {
        return disk;
    }

    int port() {
        return node.port();
    }

    NodeId id() {
        return id;
    }

    boolean isRunning() {
        return running;
    }

    ClusterView view() {
        return node.view();
    }

    /** Whether the node is a primary, or a replica that is in sync. */
    boolean isInSync() {
        return node.isInSync();
    }

    /** Returns the reply; an empty text if the node has ended. */
    String ask(String... words) {
        return PlayCluster.ask(port(), words);
    }

    boolean accepts(String... words) {
        return ask(words).equals("OK");
    }

    /** Ends the process. Does nothing if it has ended already. */
    void fail(boolean withoutPower) {
        if (!running) {
            return;
        }
        running = false;
        host.kill(withoutPower, () -> {
            disk.cut();
            node.stop();
        });
        try {
            if (withoutPower) {
                disk.losePower(ThreadLocalRandom.current());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Ends the process, and deletes all files but nodes.conf. */
    void loseData() {
        fail(false);
        disk.erase(folder, Set.of("log", "nodes.conf"));
    }

    void start() {
        disk.turnOn();
        host.run(node::start);
        running = true;
    }

    @Override
    public String toString() {
        return host.name();
    }
}
