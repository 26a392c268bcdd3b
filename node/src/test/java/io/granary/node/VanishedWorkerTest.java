package io.granary.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reset after a long wait may come from a worker that has its job, or from a machine that has rebooted. It needs Linux and root. */
@Tag("system")
class VanishedWorkerTest {

    // <linux/tcp.h>: a socket in repair mode is closed without a packet
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_REPAIR = 19;

    @AutoClose
    private EmbeddedCluster cluster;
    @AutoClose
    private Connection producer;
    private int ownerPort;
    private int forwardingPort;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(1, 1);
        ownerPort = openPort(cluster.node(0));
        forwardingPort = openPort(cluster.node(1));
        producer = Connection.raw(ownerPort);
    }

    private static int openPort(EmbeddedNode node) {
        int port = NodePorts.next();
        try (Connection operator = Connection.raw(node.port())) {
            operator.configure("standalone-port", Integer.toString(port));
        }
        return port;
    }

    private void awaitLongWait() {
        await().until(() -> producer.cli("CLIENT", "LIST").matches("(?s).* idle=([2-9]|\\d\\d+) flags=b.*"));
    }

    /** Waits longer than an owner waits for the last report of a forwarding node. */
    private String nextJob() {
        return producer.cli("BRPOP", "jobs", "3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWorkerWhoseMachineHasRebootedTakesNoJob(boolean forwarded) throws IOException {
        Epoll.ensureAvailability();
        Socket worker = Socket.newSocketStream();
        try {
            worker.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), forwarded ? forwardingPort : ownerPort));
            await().until(worker::finishConnect);
            ByteBuffer request = ByteBuffer.allocateDirect(64).put("BRPOP jobs 0\r\n".getBytes(US_ASCII)).flip();
            assertThat(worker.send(request, 0, request.limit())).isEqualTo(request.limit());
            awaitLongWait();
            worker.setIntOpt(IPPROTO_TCP, TCP_REPAIR, 1);
        } finally {
            worker.close();
        }
        assertThat(producer.cli("LPUSH", "jobs", "mail")).isEqualTo("(integer) 1");
        assertThat(nextJob()).contains("mail");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWorkerThatReadsItsJobAndResetsRepeatsNothing(boolean forwarded) {
        try (Connection worker = Connection.raw(forwarded ? forwardingPort : ownerPort)) {
            // after some quick exchanges, Linux delays its acknowledgements
            for (int i = 0; i < 20; i++) {
                worker.cli("PING");
            }
            worker.request("BRPOP", "jobs", "0");
            awaitLongWait();
            producer.request("LPUSH", "jobs", "mail");
            String job = worker.reply();
            worker.reset();
            assertThat(job).contains("mail");
            assertThat(producer.reply()).isEqualTo("(integer) 1");
        }
        assertThat(nextJob()).isEqualTo("(nil)");
    }
}
