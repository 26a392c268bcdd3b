package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ClusterPlanTest {

    @Test
    void nodesTakeTheGivenPorts() {
        int port = NodePorts.next();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterPlan.of(2, 0).atPort(port))) {
            assertThat(cluster.nodes()).extracting(EmbeddedNode::port).containsExactly(port, port + 1);
        }
    }

    @Test
    void aPortInUseIsNamed() throws IOException {
        try (ServerSocket taken = new ServerSocket(NodePorts.next(), 1, InetAddress.getLoopbackAddress())) {
            ClusterPlan plan = ClusterPlan.of(1, 0).atPort(taken.getLocalPort());

            assertThatThrownBy(() -> EmbeddedCluster.start(plan)).isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("no node can start on port " + taken.getLocalPort());
        }
    }

    @Test
    void portsWithoutRoomForTheBusAreRefused() {
        ClusterPlan plan = ClusterPlan.of(3, 1);

        assertThatThrownBy(() -> plan.atPort(55_531)).isInstanceOf(IllegalArgumentException.class).hasMessageContaining("55535");
    }

    @Simulated
    @Tag("system")
    void aPausedNodeIsSilentAndItsReplicaTakesOver() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "1000")) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(3);

            try (Socket client = new Socket()) {
                primary.pause();
                client.connect(new InetSocketAddress(EmbeddedCluster.HOST, primary.port()));
                client.setSoTimeout(200);
                client.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);

                await().until(() -> replica.view().myself().isPrimary());
                primary.resume();
                client.setSoTimeout(30_000);
                assertThat(client.getInputStream().readNBytes(7)).asString().isEqualTo("+PONG\r\n");
            }
            await().until(() -> primary.view().myself().is(NodeFlag.REPLICA));
            cluster.awaitOk();
        }
    }

    /** A new node answers LOADING until it has the shared settings of its cluster, such as the promise. */
    @Simulated
    @Tag("system")
    void eachNodeServesClientsAfterTheStart() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-promise", "on",
                "--repl-diskless-sync-delay", "0")) {
            for (int round = 0; round < 20; round++) {
                assertThat(cluster.nodes()).map(node -> OneRequest.ask(node, "DBSIZE")).containsOnly("0");
            }
        }
    }
}
