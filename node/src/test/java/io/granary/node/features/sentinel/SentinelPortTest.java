package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.node.tls.TestCertificates;
import io.granary.node.trial.JvmCluster;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the nodes of a cluster say at {@code sentinel-port}. */
class SentinelPortTest {

    private static final String[] ADDRESS = {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"};
    private static final String[] QUORUM = {"SENTINEL", "CKQUORUM", "mymaster"};
    private static final String[] FAILOVER = {"SENTINEL", "FAILOVER", "mymaster"};

    /** The texts in a reply, however they are nested. */
    private static List<String> words(Frame reply) {
        return switch (reply) {
            case Frame.Array(List<Frame> items) -> items.stream().flatMap(item -> words(item).stream()).toList();
            case Frame.Push(List<Frame> items) -> items.stream().flatMap(item -> words(item).stream()).toList();
            default -> List.of(reply.text());
        };
    }

    private static List<String> ask(int port, String... request) {
        return words(OneRequest.reply(port, request));
    }

    private static void set(EmbeddedNode node, String directive, String value) {
        assertThat(ask(node.port(), "CONFIG", "SET", directive, value)).containsExactly("OK");
    }

    @Simulated
    @Tag("system")
    void allNodesNameTheOwnerAndAnnounceEachChange() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            // this node never becomes the owner
            int port = sentinels.ports().get(cluster.node(2));
            awaitOwner(sentinels, changes.owner());
            try (Connection channel = Connection.raw(port); Connection pattern = Connection.raw(port)) {
                channel.request("SUBSCRIBE", "+switch-master").frame();
                pattern.request("HELLO", "3").frame();
                pattern.request("PSUBSCRIBE", "*-master").frame();
                for (Runnable change : List.<Runnable>of(() -> changes.move(cluster.node(1)), changes::failOver, changes::kill)) {
                    int before = sentinels.standalone().get(changes.owner());
                    change.run();
                    String message = "mymaster 127.0.0.1 " + before + " 127.0.0.1 " + sentinels.standalone().get(changes.owner());
                    assertThat(words(channel.frame())).containsExactly("message", "+switch-master", message);
                    assertThat(words(pattern.frame())).containsExactly("pmessage", "*-master", "+switch-master", message);
                    awaitOwner(sentinels, changes.owner());
                }
            }
            List<String> others = ask(port, "SENTINEL", "SENTINELS", "mymaster");
            sentinels.ports().forEach((node, other) -> {
                if (other != port && node.isRunning()) {
                    assertThat(others).containsSequence("port", other.toString(), "runid", node.id().hex(), "flags", "sentinel");
                }
            });
            assertThat(others).containsOnlyOnce("s_down,sentinel,disconnected");
            assertThat(others).doesNotContain(cluster.node(2).id().hex());
        }
    }

    /** The events up to the first one that begins with a text, each as its channel and its message. */
    private static List<String> eventsUntil(Connection subscriber, String last) {
        List<String> events = new ArrayList<>();
        while (events.isEmpty() || !events.getLast().startsWith(last)) {
            events.add(String.join(" ", words(subscriber.frame()).subList(2, 4)));
        }
        return events;
    }

    @Simulated
    @Tag("system")
    void aSilentOwnerCausesTheEventsOfARealSentinel() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            EmbeddedNode old = changes.owner();
            awaitOwner(sentinels, old);
            String from = "127.0.0.1 " + sentinels.standalone().get(old);
            String to = "127.0.0.1 " + sentinels.standalone().get(changes.syncedReplica());
            String sentinel = "sentinel " + old.id().hex() + " 127.0.0.1 " + sentinels.ports().get(old) + " @ mymaster ";
            int port = sentinels.ports().get(cluster.node(2));
            try (Connection subscriber = Connection.raw(port); Connection lettuce = Connection.raw(port)) {
                subscriber.request("PSUBSCRIBE", "[-+]*").frame();
                lettuce.request("PSUBSCRIBE", "*").frame();
                changes.silence(_ -> assertThat(eventsUntil(subscriber, "+slave"))
                        .containsSubsequence("+sdown master mymaster " + from, "+odown master mymaster " + from + " #quorum 2/2")
                        .endsWith("+switch-master mymaster " + from + " " + to,
                                "+slave slave " + from.replace(' ', ':') + " " + from + " @ mymaster " + to));
                assertThat(eventsUntil(subscriber, "-sdown")).endsWith("-sdown " + sentinel + to);

                int moved = StandalonePorts.open(old, "sentinel-port");
                assertThat(eventsUntil(subscriber, "+sentinel"))
                        .containsExactly("+sentinel sentinel " + old.id().hex() + " 127.0.0.1 " + moved + " @ mymaster " + to);

                changes.failOver();
                assertThat(eventsUntil(lettuce, "+switch-master mymaster " + to)).as("the events for the pattern *")
                        .anyMatch(event -> event.startsWith("+sdown sentinel"))
                        .noneMatch(event -> event.startsWith("-sdown sentinel") || event.startsWith("+sentinel"));
            }
        }
    }

    @Simulated
    void anOwnerWithoutAReplicaGoesDownAndComesBack() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-node-timeout", "1000")) {
            Sentinels sentinels = Sentinels.open(cluster);
            int port = sentinels.ports().get(cluster.node(2));
            await().until(() -> ask(port, "INFO").getFirst().contains("sentinels=3"));
            assertThat(ask(port, QUORUM)).containsExactly("NOGOODSLAVE No suitable replica to promote");
            assertThat(ask(port, FAILOVER)).containsExactly("NOGOODSLAVE No suitable replica to promote");
            String master = "master mymaster 127.0.0.1 " + sentinels.standalone().get(cluster.node(0));
            try (Connection subscriber = Connection.raw(port)) {
                subscriber.request("PSUBSCRIBE", "[-+][so]down").frame();
                cluster.node(0).pause();
                assertThat(eventsUntil(subscriber, "+odown")).startsWith("+sdown " + master).endsWith("+odown " + master + " #quorum 2/2");
                cluster.node(0).resume();
                assertThat(eventsUntil(subscriber, "-odown")).endsWith("-sdown " + master, "-odown " + master);
            }
        }
    }

    @Simulated
    @Tag("system")
    void aPartitionedNodeSendsItsClientsToTheNextSentinel() {
        try (JvmCluster testbed = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1, "--cluster-node-timeout", "1000"))) {
            EmbeddedCluster cluster = testbed.embedded();
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            EmbeddedNode old = changes.owner();
            EmbeddedNode successor = changes.syncedReplica();
            awaitOwner(sentinels, old);
            int port = sentinels.ports().get(old);
            for (String role : List.of("primary", "replica")) {
                try (Connection subscriber = Connection.raw(port)) {
                    subscriber.cli("SUBSCRIBE", "+switch-master");
                    testbed.isolate(testbed.at(old.port()));
                    assertThat(subscriber.rest()).as(role).isEmpty();
                }
                await().until(() -> successor.view().isMine(0));
                try (Connection late = Connection.raw(port)) {
                    assertThat(late.rest()).as(role).isEmpty();
                }
                testbed.heal();
                assertThat(await().pollInterval(Duration.ofMillis(1)).ignoreExceptions().until(() -> ask(port, ADDRESS), _ -> true))
                        .as("the first answer of the %s", role).endsWith(sentinels.standalone().get(successor).toString());
                await().until(() -> old.isInSync() && old.view().ok());
            }
        }
    }

    private static void awaitQuorum(int port, String beginning) {
        await().untilAsserted(() -> assertThat(ask(port, QUORUM).getFirst()).startsWith(beginning));
    }

    @Simulated
    @Tag("system")
    void oneShardHasAQuorumOnlyWithThreeRunningVoters() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 2, "--cluster-node-timeout", "1000")) {
            int port = Sentinels.open(cluster).ports().get(cluster.node(1));
            awaitQuorum(port, "NOQUORUM 3 usable");
            Sentinels.nameVoters(cluster);
            awaitQuorum(port, "OK 3 usable Sentinels. Quorum and failover authorization can be reached");
            assertThat(ask(port, "SENTINEL", "MASTERS")).containsSequence("quorum", "2");

            cluster.node(2).pause();
            awaitQuorum(port, "NOQUORUM 2 usable");
            assertThat(ask(port, "SENTINEL", "MASTERS")).as("the owner still serves").containsSequence("flags", "master");
            cluster.node(2).resume();
            awaitQuorum(port, "OK 3 usable");

            ask(cluster.node(0).port(), "ACL", "SETUSER", "default", "-psync", "-sync");
            ask(cluster.node(0).port(), "CLIENT", "KILL", "TYPE", "replica");
            awaitQuorum(port, "NOGOODSLAVE");
            ask(cluster.node(0).port(), "ACL", "SETUSER", "default", "+@all");
            awaitQuorum(port, "OK 3 usable");
            cluster.nodes().forEach(node -> set(node, "cluster-replica-no-failover", "yes"));
            awaitQuorum(port, "NOGOODSLAVE");
        }
    }

    @Simulated
    @Tag("system")
    void threeShardsHaveAQuorumOnlyWithBothOtherOwners() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                3, 1, "--cluster-node-timeout", "1000", "--cluster-require-full-coverage", "no")) {
            int port = Sentinels.open(cluster).ports().get(cluster.node(2));
            awaitQuorum(port, "OK 6 usable");
            String shard = cluster.node(1).view().myself().shard();
            cluster.nodes().stream().filter(node -> node.view().myself().shard().equals(shard)).toList().forEach(EmbeddedNode::pause);
            awaitQuorum(port, "NOQUORUM 4 usable");
        }
    }

    @Simulated
    @Tag("system")
    void anOperatorOrdersAFailoverAtAnyNode() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            awaitOwner(sentinels, changes.owner());
            // first the node that is the owner, then the same node as the replica, then as the owner again
            EmbeddedNode asked = changes.owner();
            for (int i = 0; i < 3; i++) {
                EmbeddedNode next = changes.syncedReplica();
                try (Connection operator = Connection.raw(sentinels.ports().get(asked))) {
                    operator.send("SENTINEL FAILOVER mymaster COORDINATED\r\nPING\r\nQUIT\r\nPING\r\n");
                    assertThat(operator.rest()).isEqualTo("+OK\r\n+PONG\r\n+OK\r\n");
                }
                changes.awaitOwner(next);
            }

            int port = sentinels.ports().get(cluster.node(2));
            assertThat(ask(port, "SENTINEL", "FAILOVER", "mymaster", "x")).containsExactly("ERR Unknown failover option specified");
            ask(cluster.node(2).port(), "ACL", "SETUSER", "app", "on", ">secret", "+@read");
            try (Connection app = Connection.raw(port)) {
                assertThat(app.cli("AUTH", "app", "secret")).isEqualTo("OK");
                assertThat(app.cli(FAILOVER)).contains("NOPERM");
            }

            EmbeddedNode replica = changes.syncedReplica();
            set(replica, "maxmemory", "1");
            ask(changes.owner().port(), "SET", "{06S}key", "value");
            await().until(() -> ask(changes.owner().port(), "PROBLEMS").contains("replica-small"));
            assertThat(ask(port, FAILOVER).getFirst()).startsWith("NOGOODSLAVE").contains("maxmemory is too small");
            set(replica, "maxmemory", "0");
            await().until(() -> !ask(changes.owner().port(), "PROBLEMS").contains("replica-small"));

            // The change of the default user reaches all nodes, so the clients need a user that keeps the permission.
            ask(cluster.node(2).port(), "ACL", "SETUSER", "operator", "on", ">secret", "+@all");
            ask(replica.port(), "ACL", "SETUSER", "default", "-cluster|failover");
            try (Connection first = Connection.raw(port); Connection second = Connection.raw(port)) {
                List.of(first, second).forEach(client -> assertThat(client.cli("AUTH", "operator", "secret")).isEqualTo("OK"));
                assertThat(first.ask(FAILOVER).text()).startsWith("NOGOODSLAVE").contains(replica.port() + ": NOPERM");
                replica.pause();
                assertThat(first.request(FAILOVER).isSilent(100)).isTrue();
                assertThat(second.ask(FAILOVER).text()).isEqualTo("INPROG Failover already in progress");
            }
        }
    }

    @Simulated
    void aNodeThatKnowsNoOwnerEndsTheConnections() {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(1)) {
            EmbeddedNode node = cluster.node(0);
            int port = Sentinels.open(cluster).ports().get(node);
            try (Connection client = Connection.raw(port)) {
                assertThat(client.rest()).isEmpty();
            }
            assertThat(ask(node.port(), "CLUSTER", "ADDSLOTS", "0")).containsExactly("OK");
            await().until(() -> node.view().isMine(0));
            try (Connection subscriber = Connection.raw(port)) {
                assertThat(words(subscriber.request("SUBSCRIBE", "+switch-master").frame())).startsWith("subscribe");
                assertThat(ask(node.port(), "CLUSTER", "DELSLOTS", "0")).containsExactly("OK");
                assertThat(subscriber.rest()).isEmpty();
            }
        }
    }

    @Simulated
    void thePortHasNoPasswordOrItsOwn() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); Connection operator = Connection.raw(cluster.node(0).port())) {
            int port = Sentinels.open(cluster).ports().get(cluster.node(0));
            assertThat(operator.cli("CONFIG", "SET", "requirepass", "data", "sentinel-auth", "no")).isEqualTo("OK");
            assertThat(ask(port, "SENTINEL", "GET-PRIMARY-ADDR-BY-NAME", "mymaster")).startsWith("127.0.0.1");
            assertThat(ask(port, "AUTH", "data").getFirst()).contains("without any password configured");

            assertThat(operator.cli("CONFIG", "SET", "slowlog-log-slower-than", "0")).isEqualTo("OK");
            assertThat(operator.cli("CONFIG", "SET", "sentinel-requirepass", "its-own")).isEqualTo("OK");
            assertThat(operator.cli("SLOWLOG", "GET")).contains("sentinel-requirepass").doesNotContain("its-own");
            assertThat(ask(cluster.node(0).port(), "AUTH", "its-own").getFirst()).startsWith("WRONGPASS");
            assertThat(ask(port, "QUIT")).containsExactly("OK");
            try (Connection client = Connection.raw(port)) {
                assertThat(client.cli("SENTINEL", "PRIMARIES")).contains("NOAUTH");
                assertThat(client.cli("AUTH", "data")).contains("WRONGPASS");
                assertThat(client.cli("AUTH", "its-own")).isEqualTo("OK");
                assertThat(client.cli("SENTINEL", "PRIMARIES")).contains("mymaster");
                assertThat(client.cli(FAILOVER)).contains("NOGOODSLAVE");
            }
        }
    }

    @Simulated
    @Tag("system")
    void nodesLearnTheirPortsWithEitherOfTwoCommands() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(4)) {
            Map<EmbeddedNode, Integer> standalone = new HashMap<>();
            cluster.nodes().forEach(node -> standalone.put(node, StandalonePorts.open(node)));
            int withoutConfig = StandalonePorts.open(cluster.node(1), "sentinel-port");
            int onlyConfig = StandalonePorts.open(cluster.node(2), "sentinel-port");
            ask(cluster.node(0).port(), "ACL", "SETUSER", "default", "-replconf", "-config");
            ask(cluster.node(1).port(), "ACL", "SETUSER", "default", "-config");
            ask(cluster.node(2).port(), "ACL", "SETUSER", "default", "-replconf");
            EmbeddedNode asking = cluster.node(3);
            int port = StandalonePorts.open(asking, "sentinel-port");
            await().until(() -> ask(asking.port(), "PROBLEMS").contains("sentinel-ports"));
            try (Connection client = Connection.raw(port)) {
                assertThat(client.rest()).as("a node that the owner rejects names no primary").isEmpty();
            }

            ask(cluster.node(0).port(), "ACL", "SETUSER", "default", "+replconf", "+config|set");
            await().until(() -> !ask(asking.port(), "PROBLEMS").contains("sentinel-ports"));
            assertThat(ask(port, ADDRESS)).endsWith(standalone.get(cluster.node(0)).toString());
            assertThat(ask(port, "SENTINEL", "SENTINELS", "mymaster"))
                    .contains(Integer.toString(withoutConfig), Integer.toString(onlyConfig));

            set(cluster.node(0), "standalone-port", "0");
            await().alias("the node stands in for an owner without a port")
                    .until(() -> ask(port, ADDRESS).contains(standalone.get(asking).toString()));
        }
    }

    @Simulated
    @Tag("system")
    void theReplicationUserOfRedisIsEnoughToNameTheOwner() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1)) {
            cluster.nodes().forEach(node -> ask(node.port(), "ACL", "SETUSER", "copier", "on", ">secret", "+psync", "+replconf", "+ping"));
            cluster.nodes().forEach(node -> ask(node.port(), "CONFIG", "SET", "masteruser", "copier", "masterauth", "secret"));
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            awaitOwner(sentinels, changes.owner());
            changes.kill();
            awaitOwner(sentinels, changes.owner());
            assertThat(ask(sentinels.standalone().get(changes.owner()), "SET", "key", "value")).containsExactly("OK");

            EmbeddedNode forwarding = cluster.node(2);
            await().untilAsserted(() -> assertThat(ask(forwarding.port(), "PROBLEMS")).contains("node-login")
                    .anyMatch(cause -> cause.contains("'cluster|standalone'")));
            cluster.nodes().stream().filter(EmbeddedNode::isRunning)
                    .forEach(node -> ask(node.port(), "ACL", "SETUSER", "copier", "+cluster|standalone"));
            await().until(() -> !ask(forwarding.port(), "PROBLEMS").contains("node-login"));
            assertThat(ask(sentinels.standalone().get(forwarding), "GET", "key")).containsExactly("value");
        }
    }

    private static void awaitOwner(Sentinels sentinels, EmbeddedNode owner) {
        sentinels.ports().forEach((node, port) -> await().untilAsserted(() -> {
            if (node.isRunning()) {
                assertThat(ask(port, ADDRESS)).containsExactly("127.0.0.1", sentinels.standalone().get(owner).toString());
                assertThat(ask(port, "SENTINEL", "MASTERS")).containsSequence("flags", "master")
                        .containsSequence("num-other-sentinels", "5");
            }
        }));
    }

    @Test
    @Tag("system")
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

            try (Connection operator = Connection.raw(node.port()); Connection client = Connection.raw(open)) {
                operator.cli("ACL", "SETUSER", "app", "on", ">secret");
                assertThat(client.cli("AUTH", "app", "secret")).isEqualTo("OK");
                operator.cli("ACL", "DELUSER", "app");
                assertThat(client.request("PING").rest()).isEmpty();

                operator.cli("CONFIG", "SET", "requirepass", "secret", "tls-auth-clients-user", "cn");
                assertThat(ask(open, "SENTINEL", "MASTERS")).containsExactly("NOAUTH Authentication required.");
                assertThat(ask(open, "HELLO", "2").getFirst()).startsWith("NOAUTH");
                assertThat(ask(open, "AUTH", "wrong").getFirst()).startsWith("WRONGPASS");
                assertThat(operator.cli("ACL", "LOG", "1")).contains("auth", "laddr=127.0.0.1:" + open);
                assertThat(ask(open, "AUTH", "secret")).containsExactly("OK");
                assertThat(ask(open, "HELLO", "2", "AUTH", "default", "secret")).containsSequence("mode", "sentinel");
                operator.cli("ACL", "SETUSER", "client", "on");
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
    @Tag("system")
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
            try (Connection client = Connection.raw(port)) {
                assertThat(client.send("*2\r\n$4\r\nPING\r\n$16385\r\n").rest()).startsWith("-ERR Protocol error");
            }
            List<String> subscribe = new ArrayList<>(Stream.iterate(0, i -> i + 1).limit(65).map(String::valueOf).toList());
            subscribe.addFirst("SUBSCRIBE");
            assertThat(ask(port, subscribe.toArray(String[]::new)).getFirst()).contains("may have 64 channels");

            // the replies have 7 MB, so the node has to pause
            try (Connection client = Connection.raw(port)) {
                Thread.ofVirtual().start(() -> client.send("SENTINEL MASTERS\r\n".repeat(10_000) + "PING\r\n"));
                for (int i = 0; i < 10_000; i++) {
                    assertThat(words(client.frame())).startsWith("name", "mymaster");
                }
                assertThat(client.reply()).isEqualTo("PONG");
            }
        }
    }
}
