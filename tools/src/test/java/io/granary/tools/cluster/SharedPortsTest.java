package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ports for applications that cannot use a cluster, over several starts of the nodes. */
class SharedPortsTest {

    private static final int SERVERS = 3;

    @Test
    void chosenPortsOfNodesHaveTheOthersNextToThem() {
        assertThat(SharedPorts.candidates(LocalCluster.FIRST_PORT)).startsWith(6379, 6380);
        assertThat(SharedPorts.candidates(11_501)).startsWith(11_500, 11_499).allMatch(port -> port < 11_501);
        assertThat(SharedPorts.candidates(1025)).containsExactly(1024);
    }

    /** Otherwise the client that empties a cache would empty the job queue. */
    @Test
    void noServerGetsThePortOfAnotherOne(@TempDir Path data) throws IOException {
        // the servers get the ports below that of the node, and no other test may take them meanwhile
        List<LocalNode> nodes = List.of(new LocalNode(data, NodePorts.next(SERVERS + 2) + SERVERS + 1));
        List<Integer> ports = SharedPorts.choose(nodes, SERVERS);
        assertThat(ports).hasSize(SERVERS).doesNotHaveDuplicates();

        List<Integer> others;
        try (ServerSocket _ = new ServerSocket(ports.getFirst(), 1, InetAddress.getLoopbackAddress())) {
            others = SharedPorts.choose(nodes, 0);
        }
        assertThat(others.subList(1, SERVERS)).isEqualTo(ports.subList(1, SERVERS));
        assertThat(ports).doesNotContain(others.getFirst());
        assertThat(SharedPorts.choose(nodes, 0)).isEqualTo(others);
    }
}
