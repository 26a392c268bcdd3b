package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Opens {@code standalone-port} on nodes that run. */
public final class StandalonePorts {

    private static final int TRIES = 20;

    private StandalonePorts() {}

    /** Opens the port of a node. Returns its number. */
    public static int open(EmbeddedNode node) {
        return open(node, "standalone-port");
    }

    /** Opens the port that this directive names. */
    public static int open(EmbeddedNode node, String directive) {
        return open(node, directive, 1).getFirst();
    }

    /** Opens the ports of the first standalone servers of a node. */
    public static List<Integer> openAll(EmbeddedNode node, int servers) {
        return open(node, "standalone-port", servers);
    }

    private static List<Integer> open(EmbeddedNode node, String directive, int servers) {
        try (Connection operator = Connection.raw(node.port())) {
            String reply = "";
            for (int i = 0; i < TRIES; i++) {
                List<Integer> ports = Stream.generate(NodePorts::next).limit(servers).toList();
                reply = operator.cli("CONFIG", "SET", directive, ports.stream().map(String::valueOf).collect(Collectors.joining(" ")));
                if (reply.equals("OK")) {
                    return ports;
                }
            }
            assertThat(reply).isEqualTo("OK");
            throw new AssertionError();
        }
    }
}
