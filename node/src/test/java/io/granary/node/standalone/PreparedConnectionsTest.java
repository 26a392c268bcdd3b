package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.node.network.PeerNetwork;
import io.granary.slots.kit.Connection;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Connections to the owner of a standalone server that fail at once. */
@Tag("system")
class PreparedConnectionsTest {

    private final AtomicBoolean refuses = new AtomicBoolean();

    private void opening(Channel connection) {
        if (refuses.get()) {
            connection.close();
        }
    }

    @Test
    @Timeout(60)
    void theEventLoopHasTimeForOtherWork() throws IOException {
        try (TestNode owner = TestNode.start("--cluster-enabled", "yes");
                TestNode entrance = TestNode.startBehind(this::opening, "--cluster-enabled", "yes");
                Connection toOwner = Connection.raw(owner.port()); Connection toEntrance = Connection.raw(entrance.port())) {
            assertThat(toOwner.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383")).isEqualTo("OK");
            assertThat(toOwner.cli("CLUSTER", "MEET", "127.0.0.1", Integer.toString(entrance.port()))).isEqualTo("OK");
            await().until(() -> toEntrance.cli("CLUSTER", "INFO").contains("cluster_state:ok"));

            refuses.set(true);
            assertThat(toEntrance.cli("CONFIG", "SET", "cluster-node-timeout", "1000")).isEqualTo("OK");
            int port = NodePorts.next();
            assertThat(toEntrance.cli("CONFIG", "SET", "standalone-port", Integer.toString(port))).isEqualTo("OK");
            try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
                client.setSoTimeout(TIMEOUT_MS);
                assertThat(client.getInputStream().read()).as("the end of the connection").isEqualTo(-1);
            }
            refuses.set(false);
            assertThat(toEntrance.cli("CONFIG", "SET", "cluster-node-timeout", "15000")).isEqualTo("OK");
            try (Connection client = Connection.raw(port)) {
                assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
            }
        }
    }

    /**
     * A network on which the next client of an entrance loses its owner: the owner gets nothing of it, and the connection ends as soon as
     * the client has sent a request.
     */
    private static final class LosingOwner implements PeerNetwork {

        private final AtomicBoolean loses = new AtomicBoolean();
        private final AtomicInteger prepared = new AtomicInteger();

        @Override
        public void opening(Channel connection) {
            connection.pipeline().addFirst(new ChannelDuplexHandler() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object message) {
                    if (((ByteBuf) message).toString(StandardCharsets.ISO_8859_1).equals("+OK\r\n")) {
                        prepared.incrementAndGet();
                    }
                    context.fireChannelRead(message);
                }

                @Override
                public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                    String sent = message instanceof ByteBuf bytes ? bytes.toString(StandardCharsets.ISO_8859_1) : "";
                    if (!loses.get() || sent.startsWith("RCmb")) {
                        context.write(message, promise);
                        return;
                    }
                    ReferenceCountUtil.release(message);
                    if (sent.startsWith("*") && !sent.contains("STANDALONE") && !sent.contains("REPLCONF")) {
                        loses.set(false);
                        context.close();
                    }
                }
            });
        }
    }

    /** The client keeps its connection. If the request may have changed data, it has to know that it got no answer. */
    @ParameterizedTest
    @CsvSource({"PING, PONG", "INFO nothing, '\"\"'", "GET key, '\"value\"'", "SET key other, "})
    @Timeout(60)
    void aRequestThatChangesNothingRunsAgainIfTheOwnerFails(String request, String reply) throws IOException {
        LosingOwner network = new LosingOwner();
        try (TestNode owner = TestNode.start("--cluster-enabled", "yes");
                TestNode entrance = TestNode.startBehind(network, "--cluster-enabled", "yes");
                Connection toOwner = Connection.raw(owner.port()); Connection toEntrance = Connection.raw(entrance.port())) {
            assertThat(toOwner.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383")).isEqualTo("OK");
            assertThat(toOwner.cli("CLUSTER", "MEET", "127.0.0.1", Integer.toString(entrance.port()))).isEqualTo("OK");
            await().until(() -> toEntrance.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
            int port = NodePorts.next();
            assertThat(toEntrance.cli("CONFIG", "SET", "standalone-port", Integer.toString(port))).isEqualTo("OK");
            await().until(() -> network.prepared.get() > 1);
            try (Connection client = Connection.raw(port)) {
                assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
            }

            network.loses.set(true);
            try (Connection client = Connection.raw(port)) {
                if (reply != null) {
                    assertThat(client.cli(request.split(" "))).isEqualTo(reply);
                } else {
                    assertThatThrownBy(() -> client.cli(request.split(" "))).as("the request may have run").isInstanceOf(Exception.class);
                }
            }
        }
    }
}
