package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.node.tls.TestCertificates;
import io.granary.resp.Frame;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the nodes of a cluster say at {@code sentinel-port}. */
class SentinelPortTest {

    private static final String[] ADDRESS = {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"};

    /** The texts in a reply, however they are nested. */
    private static List<String> words(Frame reply) {
        return switch (reply) {
            case Frame.Array(List<Frame> items) -> items.stream().flatMap(item -> words(item).stream()).toList();
            case Frame.Push(List<Frame> items) -> items.stream().flatMap(item -> words(item).stream()).toList();
            default -> List.of(reply.text());
        };
    }

    private static List<String> ask(int port, String... request) {
        try (Wire client = Wire.to(port)) {
            return words(client.request(request).frame());
        }
    }

    private static void set(EmbeddedNode node, String directive, String value) {
        assertThat(ask(node.port(), "CONFIG", "SET", directive, value)).containsExactly("OK");
    }

    @Simulated
    void allNodesNameTheOwnerAndAnnounceEachChange() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            // this node never becomes the owner
            int port = sentinels.ports().get(cluster.node(2));
            awaitOwner(sentinels, changes.owner());
            try (Wire channel = Wire.to(port); Wire pattern = Wire.to(port)) {
                channel.request("SUBSCRIBE", "+switch-master", "+sdown").frame();
                channel.frame();
                pattern.request("HELLO", "3").frame();
                pattern.request("PSUBSCRIBE", "*").frame();
                for (Runnable change : List.<Runnable>of(() -> changes.move(cluster.node(1)), changes::failOver, changes::kill)) {
                    int before = sentinels.standalone().get(changes.owner());
                    change.run();
                    String message = "mymaster 127.0.0.1 " + before + " 127.0.0.1 " + sentinels.standalone().get(changes.owner());
                    assertThat(words(channel.frame())).containsExactly("message", "+switch-master", message);
                    assertThat(words(pattern.frame())).containsExactly("pmessage", "*", "+switch-master", message);
                    awaitOwner(sentinels, changes.owner());
                }
            }
            List<String> others = ask(port, "SENTINEL", "SENTINELS", "mymaster");
            sentinels.ports().forEach((node, other) -> {
                if (other != port && node.isRunning()) {
                    assertThat(others).containsSequence("port", other.toString(), "runid", node.id().hex(), "flags", "sentinel");
                }
            });
            assertThat(others).containsOnlyOnce("s_down,sentinel");
            assertThat(others).doesNotContain(cluster.node(2).id().hex());
        }
    }

    private static void awaitOwner(Sentinels sentinels, EmbeddedNode owner) {
        sentinels.ports().forEach((node, port) -> await().untilAsserted(() -> {
            if (node.isRunning()) {
                assertThat(ask(port, ADDRESS)).containsExactly("127.0.0.1", sentinels.standalone().get(owner).toString());
                assertThat(ask(port, "SENTINEL", "MASTERS")).containsSequence("flags", "master").containsSequence("num-other-sentinels", "5");
            }
        }));
    }

    @Test
    void namesAddressesPasswordsAndTlsAreThoseOfTheNode(@TempDir Path folder) throws IOException {
        TestCertificates certificates = TestCertificates.in(folder);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, certificates.directives().toArray(String[]::new))) {
            EmbeddedNode node = cluster.node(0);
            List<Integer> plain = StandalonePorts.openAll(node, 2);
            int secured = StandalonePorts.open(node, "standalone-tls-port");
            int port = StandalonePorts.open(node, "sentinel-tls-port");
            int open = StandalonePorts.open(node, "sentinel-port");
            assertThat(ask(open, "ROLE")).containsExactly("sentinel", "mymaster", "mymaster2");
            set(node, "sentinel-names", "jobs cache");
            set(node, "cluster-announce-hostname", "granary.example");
            set(node, "cluster-preferred-endpoint-type", "hostname");
            await().untilAsserted(() -> assertThat(ask(open, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "cache"))
                    .containsExactly("granary.example", plain.get(1).toString()));

            try (Wire operator = Wire.to(node.port()); Wire client = Wire.to(open)) {
                operator.ask("ACL", "SETUSER", "app", "on", ">secret");
                assertThat(client.ask("AUTH", "app", "secret")).isEqualTo("OK");
                operator.ask("ACL", "DELUSER", "app");
                assertThat(client.request("PING").rest()).isEmpty();

                operator.ask("CONFIG", "SET", "requirepass", "secret", "tls-auth-clients-user", "cn");
                assertThat(ask(open, "SENTINEL", "MASTERS")).containsExactly("NOAUTH Authentication required.");
                assertThat(ask(open, "HELLO", "2").getFirst()).startsWith("NOAUTH");
                assertThat(ask(open, "AUTH", "wrong").getFirst()).startsWith("WRONGPASS");
                assertThat(operator.ask("ACL", "LOG", "1")).contains("auth", "laddr=127.0.0.1:" + open);
                assertThat(ask(open, "AUTH", "secret")).containsExactly("OK");
                assertThat(ask(open, "HELLO", "2", "AUTH", "default", "secret")).containsSequence("mode", "sentinel");
                operator.ask("ACL", "SETUSER", "client", "on");
            }
            try (Socket client = certificates.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
                client.setSoTimeout(30_000);
                client.getOutputStream().write("SENTINEL GET-MASTER-ADDR-BY-NAME jobs\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII)).lines().limit(5))
                        .contains("granary.example", Integer.toString(secured));
            }
        }
    }

    @Test
    void wrongSettingsAndLargeRequestsAreRefused() {
        assertThatThrownBy(() -> EmbeddedCluster.start(1, "--sentinel-port", Integer.toString(NodePorts.next())).close())
                .hasStackTraceContaining("It needs cluster-enabled and standalone-port");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            EmbeddedNode node = cluster.node(0);
            int taken = StandalonePorts.open(node);
            int port = StandalonePorts.open(node, "sentinel-port");
            assertThat(ask(node.port(), "CONFIG", "SET", "sentinel-port", Integer.toString(taken)).getFirst()).contains("in use");
            assertThat(ask(node.port(), "CONFIG", "SET", "sentinel-tls-port", "1").getFirst()).contains("needs standalone-tls-port");
            assertThat(ask(node.port(), "CONFIG", "SET", "sentinel-names", "mymaster2").getFirst()).contains("the same name");
            assertThat(ask(node.port(), "CONFIG", "SET", "sentinel-names", "a,b").getFirst()).contains("a name consists of");

            assertThat(ask(port, "PING", "x".repeat(16 * 1024)).getFirst()).hasSize(16 * 1024);
            try (Wire client = Wire.to(port)) {
                assertThat(client.send("*2\r\n$4\r\nPING\r\n$16385\r\n").rest()).startsWith("-ERR Protocol error");
            }
            List<String> subscribe = new ArrayList<>(Stream.iterate(0, i -> i + 1).limit(65).map(String::valueOf).toList());
            subscribe.addFirst("SUBSCRIBE");
            assertThat(ask(port, subscribe.toArray(String[]::new)).getFirst()).contains("may have 64 channels");

            assertThat(ask(node.port(), "CLUSTER", "DELSLOTS", "0")).containsExactly("OK");
            await().until(() -> ask(port, "SENTINEL", "MASTERS").isEmpty());
            assertThat(ask(node.port(), "CLUSTER", "ADDSLOTS", "0")).containsExactly("OK");
            await().until(() -> ask(port, "ROLE").contains("mymaster"));

            // the replies have 7 MB, so the node has to pause
            try (Wire client = Wire.to(port)) {
                Thread.ofVirtual().start(() -> client.send("SENTINEL MASTERS\r\n".repeat(10_000) + "PING\r\n"));
                for (int i = 0; i < 10_000; i++) {
                    assertThat(words(client.frame())).startsWith("name", "mymaster");
                }
                assertThat(client.reply()).isEqualTo("PONG");
            }
        }
    }
}
