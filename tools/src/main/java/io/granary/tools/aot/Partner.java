package io.granary.tools.aot;

import io.granary.node.embedded.NodePorts;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Path;

/** The process of a node that forms a cluster with the trained node. */
record Partner(Address address, Process process) {

    /** Starts a node of the distribution on a free port, in a new folder inside {@code stage}. Returns before the node answers. */
    static Partner start(Path dist, Path stage) throws IOException {
        Address address = Address.local(NodePorts.next());
        Path folder = PrivateFiles.createDirectories(stage.resolve("partner-" + address.port()));
        ProcessBuilder builder = new ProcessBuilder(dist.resolve("bin/granary-server").toString(),
                "--port", Integer.toString(address.port()), "--bind", address.host(), "--dir", folder.toString(),
                "--cluster-enabled", "yes", "--rehearsal", "no", "--save", "", "--repl-diskless-sync-delay", "0")
                .redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile());
        // the second compiler would take the cores from the trained node
        builder.environment().put("JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        Process process = builder.start();
        process.getOutputStream().close();
        return new Partner(address, process);
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
