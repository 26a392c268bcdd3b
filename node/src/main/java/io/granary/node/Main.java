package io.granary.node;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.config.MemorySize;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.LaunchArguments;
import io.granary.node.process.ProcessMemory;
import io.granary.node.process.Server;
import io.granary.node.process.ServerProcess;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.warmup.WarmUp;
import java.security.Security;

/** The command {@code granary-server}. */
public final class Main {

    private Main() {}

    public static void main(String[] arguments) {
        // Nodes move, and one that starts later has no name yet: the JVM would go on saying so for ten seconds.
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
        // As in OpenSSL, clients that know no better may use RSA for the exchange of keys; tls-ciphers can exclude it.
        String disabled = "jdk.tls.disabledAlgorithms";
        Security.setProperty(disabled, Security.getProperty(disabled).replaceAll("TLS_RSA_\\*, *", ""));
        System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
        System.exit(new ServerProcess(Main::node, System.out, System.err).run(LaunchArguments.orElse(arguments)));
    }

    private static Server node(Configuration configuration, NodeLog log, Shutdown shutdown) throws StartFailure {
        try {
            MemorySize.requireRoomForProcess(configuration);
            Node node = new Node(configuration, log, Surroundings.MACHINE.with(new ProcessMemory()), shutdown);
            return configuration.flag("rehearsal").value()
                    ? new WarmingNode(node, WarmUp.Length.DEFAULT, ThreadPriority.BACKGROUND) : node;
        } catch (BadValueException | IllegalArgumentException e) {
            throw new StartFailure(e.getMessage());
        }
    }
}
