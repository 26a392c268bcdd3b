package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.LastSteps;
import io.granary.node.tls.TestCertificates;
import io.granary.slots.kit.Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Encrypted clients of the standalone server at the node that serves it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class StandaloneTlsTest {

    private TestCertificates certificates;
    private EmbeddedCluster cluster;
    private int port;

    @BeforeAll
    void start(@TempDir Path folder) {
        certificates = TestCertificates.in(folder);
        cluster = EmbeddedCluster.start(1, certificates.directives().toArray(String[]::new));
        port = StandalonePorts.open(cluster.node(0), "standalone-tls-port");
    }

    @AfterAll
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private Socket connect() throws IOException {
        Socket client = certificates.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        client.setSoTimeout(TIMEOUT_MS);
        return client;
    }

    private static BufferedReader send(Socket client, String requests) throws IOException {
        client.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
        return new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
    }

    @Test
    void aCertificateLogsItsUserIn() throws IOException {
        try (Connection operator = Connection.raw(cluster.node(0).port())) {
            assertThat(operator.cli("CONFIG", "SET", "tls-auth-clients-user", "cn")).isEqualTo("OK");
            assertThat(operator.cli("ACL", "SETUSER", "client", "on", "+acl")).isEqualTo("OK");
            try (Socket client = connect()) {
                BufferedReader replies = send(client, "ACL WHOAMI\r\n");
                assertThat(replies.readLine()).isEqualTo("$6");
                assertThat(replies.readLine()).isEqualTo("client");
            } finally {
                operator.cli("CONFIG", "SET", "tls-auth-clients-user", "off");
            }
        }
    }

    /** The write quorum {@code zones} withholds the reply, because the owner has no replica. */
    @Test
    void aNodeThatShutsDownDeliversTheReplyThatItForwardsOverTls() {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, certificates.directives().toArray(String[]::new));
                Connection owner = Connection.raw(two.node(0).port());
                Connection forwarder = Connection.raw(two.node(1).port())) {
            int tlsPort = StandalonePorts.open(two.node(0), "tls-port");
            await().until(() -> forwarder.cli("CLUSTER", "SHARDS").contains("(integer) " + tlsPort));
            forwarder.configure("tls-replication", "yes");
            int port = StandalonePorts.open(two.node(1));
            try (Connection worker = Connection.raw(port)) {
                assertThat(worker.cli("LPUSH", "jobs", "mail")).isEqualTo("(integer) 1");
                assertThat(owner.cli("CLUSTER", "PROMISE", "ZONES")).isEqualTo("OK");
                worker.request("RPOP", "jobs");
                await().until(() -> owner.cli("INFO", "commandstats").contains("cmdstat_rpop"));

                CompletableFuture<Void> shutdown = CompletableFuture.runAsync(() -> LastSteps.take(two.node(1)));
                assertThat(worker.isSilent(300)).isTrue();
                await().alias("a client that reconnects goes to another node").untilAsserted(
                        () -> assertThatThrownBy(() -> Connection.raw(port).close()).hasRootCauseInstanceOf(ConnectException.class));
                assertThat(owner.cli("CLUSTER", "PROMISE", "OFF")).isEqualTo("OK");
                shutdown.join();
                assertThat(worker.rest()).isEqualTo("$4\r\nmail\r\n");
            }
        }
    }

    /** The node answers the close_notify, which the client never acknowledges. Jedis resets its connections. */
    @ParameterizedTest
    @CsvSource({"TLSv1.2, true", "TLSv1.2, false", "TLSv1.3, true", "TLSv1.3, false"})
    void aClientThatReadsItsReplyAndClosesKeepsTheElement(String protocol, boolean resets) throws IOException {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, certificates.directives().toArray(String[]::new));
                Connection operator = Connection.raw(StandalonePorts.open(two.node(0)))) {
            assertThat(operator.cli("CONFIG", "SET", "appendonly", "yes")).isEqualTo("OK");
            for (int node = 0; node < 2; node++) {
                int tlsPort = StandalonePorts.open(two.node(node), "standalone-tls-port");
                for (int round = 0; round < 20; round++) {
                    try (SSLSocket worker =
                            (SSLSocket) certificates.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), tlsPort)) {
                        worker.setEnabledProtocols(new String[] {protocol});
                        worker.setSoTimeout(TIMEOUT_MS);
                        worker.setTcpNoDelay(true);
                        worker.setSoLinger(resets, 0);
                        assertThat(send(worker, "LPUSH jobs mail\r\n").readLine()).as("the length at node %d", node).isEqualTo(":1");
                        assertThat(send(worker, "RPOP jobs\r\n").readLine()).isEqualTo("$4");
                    }
                }
                assertThat(operator.cli("BRPOP", "jobs", "0.5")).as("a repeated job of node %d", node).isEqualTo("(nil)");
            }
        }
    }

    /** The client closes its connection without close_notify, as redis-py does. Its small window leaves the reply unacknowledged. */
    @Test
    void aReplyThatCrossesTheFinOfAForwardedClientReturns() throws IOException {
        try (EmbeddedCluster two = EmbeddedCluster.start(2, certificates.directives().toArray(String[]::new));
                Connection operator = Connection.raw(StandalonePorts.open(two.node(0)));
                Socket plain = new Socket()) {
            assertThat(operator.cli("CONFIG", "SET", "appendonly", "yes")).isEqualTo("OK");
            assertThat(operator.cli("LPUSH", "jobs", "x".repeat(12_000))).isEqualTo("(integer) 1");
            int forwarding = StandalonePorts.open(two.node(1), "standalone-tls-port");
            plain.setReceiveBufferSize(1024);
            plain.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), forwarding));
            plain.setSoTimeout(TIMEOUT_MS);
            Socket worker = certificates.context().getSocketFactory().createSocket(plain, "localhost", forwarding, false);
            assertThat(send(worker, "PING\r\n").readLine()).isEqualTo("+PONG");
            send(worker, "RPOP jobs\r\n");
            await().until(() -> plain.getInputStream().available() > 0);
            assertThat(operator.cli("LLEN", "jobs")).isEqualTo("(integer) 0");
            plain.shutdownOutput();
            await().untilAsserted(() -> assertThat(operator.cli("LLEN", "jobs")).isEqualTo("(integer) 1"));
        }
    }

    @Test
    void aClientThatHasWaitedIsServedWhenItsNodeBecomesTheOwner() throws IOException {
        try (Connection operator = Connection.raw(cluster.node(0).port())) {
            assertThat(operator.cli("CLUSTER", "DELSLOTS", "0")).isEqualTo("OK");
            await().until(() -> operator.cli("CLUSTER", "INFO").contains("cluster_state:fail"));
            try (Socket client = connect()) {
                String value = "v".repeat(100_000);
                BufferedReader replies = send(client, "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n" + value + "\r\nSTRLEN k\r\n");
                await().until(() -> operator.cli("INFO", "standalone").contains("standalone_joins:1"));
                assertThat(operator.cli("CLUSTER", "ADDSLOTS", "0")).isEqualTo("OK");
                assertThat(replies.readLine()).isEqualTo("+OK");
                assertThat(replies.readLine()).isEqualTo(":100000");
            }
        }
    }
}
