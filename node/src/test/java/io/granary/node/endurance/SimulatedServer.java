package io.granary.node.endurance;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** A simulated machine with a disk and one node, which a test sets up by hand, as an operator does. For one thread. */
public final class SimulatedServer {

    private final int port = NodePorts.next();
    private final Host host = Simulation.newHost(Integer.toString(port));
    private final TrialDisk disk = new TrialDisk();
    private final Path folder;
    private final List<String> words;
    /** Null while no process runs. */
    private Node node;

    /** @param folders gets a folder for this node */
    public SimulatedServer(Path folders, List<String> directives) throws IOException {
        folder = Files.createDirectories(folders.resolve(Integer.toString(port)));
        words = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString(),
                "--io-threads", "1", "--logfile", "log"));
        words.addAll(directives);
    }

    public int port() {
        return port;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    public Host host() {
        return host;
    }

    public boolean isRunning() {
        return node != null;
    }

    /** Makes room on the disk, and starts the node. */
    public void start() {
        disk.turnOn();
        host.run(() -> {
            Configuration configuration = Configuration.of(words.toArray(String[]::new));
            node = new Node(configuration, NodeLog.open(configuration, OutputStream.nullOutputStream()), Surroundings.MACHINE.with(disk),
                    new Shutdown());
            try {
                node.start();
            } catch (StartFailure failure) {
                throw new IllegalStateException("the node on port " + port + " cannot start", failure);
            }
        });
    }

    /** Does nothing if no process runs. */
    public void kill(boolean withoutPower) {
        Node ended = node;
        if (ended == null) {
            return;
        }
        node = null;
        host.kill(withoutPower, () -> {
            disk.cut();
            ended.stop();
        });
        try {
            if (withoutPower) {
                disk.losePower(ThreadLocalRandom.current());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Deletes all files. No process may run. */
    public void eraseDisk() {
        disk.erase(folder, Set.of());
    }

    public void fullDisk(boolean full) {
        disk.full(full);
    }
}
