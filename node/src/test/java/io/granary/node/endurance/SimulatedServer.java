package io.granary.node.endurance;

import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.JvmServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A simulated machine with a disk and one node, which a test sets up by hand, as an operator does. For one thread. */
public final class SimulatedServer extends JvmServer {

    /** @param folders gets a folder for this node */
    public SimulatedServer(Path folders, List<String> directives) throws IOException {
        int port = NodePorts.next();
        super(Simulation.newHost(Integer.toString(port)), port, Files.createDirectories(folders.resolve(Integer.toString(port))),
                Stream.concat(Stream.of("--io-threads", "1", "--logfile", "log"), directives.stream()).toList());
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    /** Deletes all files. No process may run. */
    public void eraseDisk() {
        disk().erase(folder(), Set.of());
    }

    public FolderCopy copyFolder() {
        return FolderCopy.of(folder(), disk());
    }

    public void fullDisk(boolean full) {
        disk().full(full);
    }
}
