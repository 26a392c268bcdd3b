package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code cluster-announce-client-*} in a cluster of Granary and Valkey. */
@Tag("system")
class ClientAddressTest {

    private static final String IPV4 = "--cluster-announce-client-ipv4";
    private static final String IPV6 = "--cluster-announce-client-ipv6";

    @Test
    void clientsAreToldTheAnnouncedPortsAsByValkey() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        2, "--cluster-announce-client-port", "31", "--cluster-announce-client-tls-port", "41");
                RedisServer valkey = RedisServer.run(NewerServer.VALKEY.path(),
                        "--cluster-enabled", "yes", "--cluster-announce-client-port", "32", "--cluster-announce-client-tls-port", "42");
                Connection first = Connection.to(cluster.node(0).port());
                Connection second = Connection.to(cluster.node(1).port())) {
            first.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(valkey.port()));
            second.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(valkey.port()));
            List<Connection> asked = List.of(first, valkey.connection());
            for (Connection client : asked) {
                await().untilAsserted(() -> {
                    assertThat(client.ask("GET", "foo").text()).isEqualTo("MOVED 12182 127.0.0.1:31");
                    assertThat(client.ask("CLUSTER", "NODES").text().lines().map(line -> line.split("[ @]", -1)[1]))
                            .containsExactlyInAnyOrder("127.0.0.1:31", "127.0.0.1:31", "127.0.0.1:32");
                    assertThat(client.ask("CLUSTER", "SLOTS").items().stream().map(range -> range.items().get(2).items().get(1).text()))
                            .containsExactly("31", "31");
                    assertThat(client.ask("CLUSTER", "SHARDS").items().stream()
                            .map(shard -> shard.items().get(3).items().getFirst().items().get(3).text()))
                            .containsExactlyInAnyOrder("31", "31", "32");
                });
            }
            Path nodesFile = Path.of(valkey.ask("CONFIG", "GET", "dir").items().getLast().text(), "nodes.conf");
            await().untilAsserted(() -> assertThat(nodesFile).content().contains("client-tls-port=41"));

            assertThat(second.ask("CONFIG", "SET", "cluster-announce-client-port", "0").text()).isEqualTo("OK");
            for (Connection client : asked) {
                await().until(() -> client.ask("GET", "foo").text().equals("MOVED 12182 127.0.0.1:" + cluster.node(1).port()));
            }
        }
    }

    @Test
    void clientsAreToldTheAnnouncedAddressesAsByValkey() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, IPV4, "127.0.0.4", IPV6, "2001:db8::4");
                RedisServer valkey = RedisServer.run(NewerServer.VALKEY.path(), "--cluster-enabled", "yes", IPV4, "127.0.0.5");
                Connection first = Connection.to(cluster.node(0).port());
                Connection second = Connection.to(cluster.node(1).port())) {
            first.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(valkey.port()));
            second.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(valkey.port()));
            int owner = cluster.node(1).port();
            for (Connection client : List.of(first, valkey.connection())) {
                awaitAddresses(client, "127.0.0.4", owner, "127.0.0.5");
                assertThat(client.cli("CONFIG", "SET", "cluster-announce-client-ipv4", "::1")).contains("Invalid IPv4 address");
                assertThat(client.cli("CONFIG", "SET", "cluster-announce-client-ipv6", "host")).contains("Invalid IPv6 address");
            }
            Path nodesFile = Path.of(valkey.ask("CONFIG", "GET", "dir").items().getLast().text(), "nodes.conf");
            await().untilAsserted(() -> assertThat(nodesFile).content().contains("client-ipv6=2001:db8::4"));

            second.configure("cluster-announce-client-ipv4", "");
            for (Connection client : List.of(first, valkey.connection())) {
                await().until(() -> client.ask("GET", "foo").text().equals("MOVED 12182 127.0.0.1:" + owner));
            }
        }
    }

    /** Programs that move slots take the address for MIGRATE from CLUSTER NODES, or from their user. */
    @Test
    void aKeyThatMovesToAnyAddressOfAMemberWaitsForTheReplicaOfItsTarget() {
        String[] directives = {"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no",
            "--bind", "127.0.0.1", "127.0.0.4", IPV4, "127.0.0.4"};
        try (TestNode first = TestNode.start(directives);
                TestNode second = TestNode.start(directives);
                TestNode third = TestNode.start(directives);
                Connection source = Connection.raw(first);
                Connection target = Connection.raw(second);
                Connection replica = Connection.raw(third)) {
            String port = Integer.toString(second.port());
            source.ask("CLUSTER", "ADDSLOTSRANGE", "1", "16383");
            target.ask("CLUSTER", "ADDSLOTS", "0");
            source.ask("CLUSTER", "MEET", "127.0.0.1", port);
            source.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(third.port()));
            replica.ask("CLUSTER", "MEET", "127.0.0.1", port);
            await().until(() -> replica.cli("CLUSTER", "REPLICATE", target.ask("CLUSTER", "MYID").text()).equals("OK"));
            await().until(() -> source.cli("MSET", "{foo}1", "v", "{foo}2", "v", "{foo}3", "v").equals("OK")
                    && target.cli("SET", "", "v").equals("OK"));
            await().until(() -> source.cli("CLUSTER", "SLOTS").contains(replica.ask("CLUSTER", "MYID").text()));
            target.ask("CLUSTER", "SETSLOT", "12182", "IMPORTING", source.ask("CLUSTER", "MYID").text());

            assertThat(source.cli("MIGRATE", "127.0.0.4", port, "{foo}1", "0", "10000")).isEqualTo("OK");
            assertThat(target.ask("INFO", "commandstats").text()).contains("cmdstat_wait:calls=1,");

            target.ask("CONFIG", "RESETSTAT");
            assertThat(source.cli("MIGRATE", "localhost", port, "{foo}2", "0", "10000")).isEqualTo("OK");
            assertThat(source.cli("MIGRATE", "localhost", port, "{foo}3", "0", "10000")).isEqualTo("OK");
            assertThat(target.ask("INFO", "commandstats").text()).contains("cmdstat_wait:calls=2,", "cmdstat_cluster|myid:calls=1,");
        }
    }

    private static void awaitAddresses(Connection client, String ofGranary, int portOfOwner, String ofValkey) {
        await().untilAsserted(() -> {
            assertThat(client.ask("GET", "foo").text()).isEqualTo("MOVED 12182 " + ofGranary + ":" + portOfOwner);
            assertThat(client.ask("CLUSTER", "NODES").text().lines().map(line -> line.split(" |:\\d+@", -1)[1]))
                    .containsExactlyInAnyOrder(ofGranary, ofGranary, ofValkey);
            assertThat(client.ask("CLUSTER", "SLOTS").items().stream().map(range -> range.items().get(2).items().getFirst().text()))
                    .containsExactly(ofGranary, ofGranary);
            assertThat(client.ask("CLUSTER", "SHARDS").items().stream().map(shard -> shard.items().get(3).items().getFirst().items()))
                    .allMatch(node -> node.get(5).text().equals(node.get(7).text()), "ip is the endpoint")
                    .map(node -> node.get(5).text()).containsExactlyInAnyOrder(ofGranary, ofGranary, ofValkey);
        });
    }
}
