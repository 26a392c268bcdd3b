package io.granary.node.network;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** A member announces the port of a server outside of its cluster. So the other members dial a stranger, as if it had got the address. */
class TakenAddressTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static void announce(EmbeddedCluster cluster, EmbeddedNode member, int port) {
        assertThat(cli(member.port(), "CONFIG", "SET", "cluster-announce-port", Integer.toString(port))).isEqualTo("OK");
        await().atMost(TIMEOUT).until(() -> cluster.nodes().stream().allMatch(node -> node.view().node(member.id()).port() == port));
    }

    @Simulated
    void noClientOfTheStandalonePortReachesAnotherCluster() {
        try (EmbeddedCluster ours = EmbeddedCluster.start(2); EmbeddedCluster theirs = EmbeddedCluster.start(1)) {
            int foreign = StandalonePorts.open(theirs.node(0));
            announce(ours, ours.node(0), theirs.node(0).port());
            int entrance = StandalonePorts.open(ours.node(1));
            try (Connection client = Connection.raw(entrance)) {
                assertThat(client.request("RPUSH", "jobs", "ours").isSilent(1000)).isTrue();
                assertThat(cli(ours.node(1).port(), "PROBLEMS")).contains("address-taken", theirs.node(0).id().hex());

                announce(ours, ours.node(0), ours.node(0).port());
                assertThat(client.frame().text()).isEqualTo("1");
            }
            assertThat(cli(ours.node(1).port(), "PROBLEMS")).doesNotContain("address-taken");
            assertThat(cli(foreign, "EXISTS", "jobs")).isEqualTo("(integer) 0");
        }
    }

    @Simulated
    @Tag("system")
    void noSearchSlotOrSharedStateReachesAnotherCluster() {
        try (EmbeddedCluster ours = EmbeddedCluster.start(2, "--cluster-shared", "users");
                EmbeddedCluster theirs = EmbeddedCluster.start(1)) {
            int asking = ours.node(0).port();
            int stranger = theirs.node(0).port();
            assertThat(cli(asking, "FT.CREATE", "books", "SCHEMA", "town", "TAG")).isEqualTo("OK");
            announce(ours, ours.node(1), stranger);
            assertThat(cli(stranger, "CONFIG", "RESETSTAT")).isEqualTo("OK");

            assertThat(cli(asking, "FT.SEARCH", "books", "*")).contains("at this address is node " + theirs.node(0).id().hex());
            cli(asking, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "1", "1", "NODE", ours.node(1).id().hex());
            await().atMost(TIMEOUT).untilAsserted(() ->
                    assertThat(cli(asking, "CLUSTER", "GETSLOTMIGRATIONS")).contains("at this address is"));
            assertThat(cli(stranger, "INFO", "commandstats")).doesNotContain("cmdstat_cluster");

            cli(ours.node(1).port(), "ACL", "SETUSER", "app");
            await().during(Duration.ofSeconds(3)).until(() -> !cli(stranger, "INFO", "commandstats").contains("cmdstat_cluster"));
        }
    }

    @Simulated
    void noSentinelNamesThePortsOfAnotherCluster() {
        try (EmbeddedCluster ours = EmbeddedCluster.start(2); EmbeddedCluster theirs = EmbeddedCluster.start(1)) {
            String foreign = Integer.toString(StandalonePorts.open(theirs.node(0)));
            cli(theirs.node(0).port(), "CONFIG", "SET", "slowlog-log-slower-than", "0");
            String owner = Integer.toString(StandalonePorts.open(ours.node(0)));
            StandalonePorts.open(ours.node(1));
            announce(ours, ours.node(0), theirs.node(0).port());
            int sentinel = StandalonePorts.open(ours.node(1), "sentinel-port");
            await().atMost(TIMEOUT).until(() -> cli(ours.node(1).port(), "PROBLEMS").contains("address-taken"));
            assertThat(cli(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")).doesNotContain(foreign);
            assertThat(cli(theirs.node(0).port(), "SLOWLOG", "GET", "-1")).contains("node-id").doesNotContainIgnoringCase("ports");

            announce(ours, ours.node(0), ours.node(0).port());
            await().atMost(TIMEOUT).until(() -> cli(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").contains(owner));
        }
    }

    @Simulated
    @Tag("system")
    void noKeyOfAFollowedServerReachesAnotherCluster() {
        try (EmbeddedCluster ours = EmbeddedCluster.start(2); EmbeddedCluster theirs = EmbeddedCluster.start(1);
                EmbeddedCluster followed = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--repl-diskless-sync-delay", "0")) {
            int source = followed.node(0).port();
            int owner = ours.node(1).port();
            int stranger = theirs.node(0).port();
            // both keys belong to the second node
            cli(source, "SET", "{a}first", "value");
            cli(ours.node(0).port(), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source));
            await().atMost(TIMEOUT).until(() -> cli(owner, "EXISTS", "{a}first").equals("(integer) 1"));

            announce(ours, ours.node(1), stranger);
            cli(stranger, "CONFIG", "RESETSTAT");
            cli(owner, "CLIENT", "KILL", "LADDR", "127.0.0.1:" + owner);
            cli(source, "SET", "{a}second", "value");
            await().during(Duration.ofSeconds(3)).atMost(TIMEOUT).until(() -> cli(owner, "EXISTS", "{a}second").equals("(integer) 0"));
            assertThat(cli(stranger, "INFO", "commandstats")).contains("cmdstat_replconf").doesNotContain("cmdstat_cluster");

            announce(ours, ours.node(1), owner);
            await().atMost(TIMEOUT).until(() -> cli(owner, "EXISTS", "{a}second").equals("(integer) 1"));
        }
    }

    @Simulated
    void aReplicaTakesNoDataFromAServerWithoutClusterMode() {
        replicaKeepsItsData("a server without cluster mode");
    }

    @Simulated
    void theCheckNeedsNeitherTheCommandClusterNorMoreRightsThanReplication() {
        replicaKeepsItsData("at this address is node", "--cluster-enabled", "yes", "--rename-command", "CLUSTER", "");
    }

    private static void replicaKeepsItsData(String reason, String... ofStranger) {
        try (EmbeddedCluster ours = EmbeddedCluster.startWithReplicas(1, 1, "--cluster-shared", "");
                TestNode stranger = TestNode.start(ofStranger)) {
            int primary = ours.node(0).port();
            int replica = ours.node(1).port();
            assertThat(cli(primary, "SET", "key", "ours")).isEqualTo("OK");
            await().atMost(TIMEOUT).until(() -> cli(replica, "DBSIZE").equals("(integer) 1"));
            for (int port : new int[] {primary, stranger.port()}) {
                assertThat(cli(port, "ACL", "SETUSER", "nodes", "on", ">secret", "+psync", "+replconf", "+ping")).isEqualTo("OK");
            }
            assertThat(cli(replica, "CONFIG", "SET", "masteruser", "nodes", "masterauth", "secret")).isEqualTo("OK");

            announce(ours, ours.node(0), stranger.port());
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(cli(replica, "INFO", "replication")).contains(reason));
            assertThat(cli(stranger.port(), "INFO", "commandstats")).doesNotContain("cmdstat_psync");
            assertThat(cli(replica, "DBSIZE")).isEqualTo("(integer) 1");

            announce(ours, ours.node(0), primary);
            await().atMost(TIMEOUT).until(ours.node(1)::isInSync);
            assertThat(cli(primary, "ACL", "LOG")).doesNotContain("nodes");
        }
    }
}
