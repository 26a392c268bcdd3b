package io.granary.tools.granary;

import static io.granary.tools.client.OneCall.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** {@code failover}, {@code add-node} and {@code del-node} on three primaries with a replica each. */
@Tag("system")
@Tag(StoryPromise.TAG)
class MembershipVerbsTest {

    private static final int TIMEOUT_MS = 5000;

    private EmbeddedCluster cluster;
    private String any;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, StoryPromise.directives("--repl-diskless-sync-delay", "0"));
        // With the promise, a replica that is in sync can take over only once it counts for the write quorum.
        await().until(() -> IntStream.range(0, 3).noneMatch(shard -> cluster.node(3 + shard).awaitsWriteQuorumOf(cluster.node(shard))));
        any = cluster.node(0).address();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static String role(EmbeddedNode node) throws IOException {
        return tell(node, "INFO", "replication").lines().filter(line -> line.startsWith("role:")).findFirst().orElseThrow();
    }

    @Simulated
    void aReplicaTakesOverAndThePrimaryItNamesFollowsIt() throws IOException {
        EmbeddedNode primary = cluster.node(1);
        EmbeddedNode replica = cluster.node(4);
        tell(primary, "SET", "{v}1", "value");   // slot 7761
        JsonNode facts = Run.expecting(0, "failover", any, replica.id().hex(), "--json").json();

        assertThat(Run.fields(facts)).containsExactly("ok", "failovers");
        JsonNode one = facts.get("failovers").get(0);
        assertThat(Run.fields(one)).containsExactly("ok", "node", "id", "former", "slotCount", "seconds");
        assertThat(one.get("former").asText()).isEqualTo(primary.address());
        assertThat(role(replica)).isEqualTo("role:master");
        assertThat(tell(replica, "GET", "{v}1")).isEqualTo("value");

        cluster.awaitOk();
        assertThat(Run.expecting(0, "failover", replica.address()).out())
                .contains(primary.address() + " is primary in place of " + replica.address());
        assertThat(role(primary)).isEqualTo("role:master");
    }

    @Simulated
    void replicasExchangeTheirPrimariesUntilNoShardLiesInOneZone() throws IOException {
        for (int i = 0; i < 6; i++) {
            tell(cluster.node(i), "CONFIG", "SET", "availability-zone", List.of("a", "b", "c").get(i % 3));
        }
        assertThat(Run.expecting(0, "check", any).out()).contains("all replicas of " + any + " are in its own zone, a");

        Run.expecting(0, "rebalance", any, "--zones");

        cluster.awaitOk();
        assertThat(Run.expecting(0, "check", any).out()).doesNotContain("zone");
    }

    @Simulated
    void aReplicaIsForcedWhereThePrimaryIsDown() throws IOException {
        EmbeddedNode replica = cluster.node(5);
        // it would do so by itself soon
        tell(replica, "CONFIG", "SET", "cluster-replica-no-failover", "yes");
        cluster.node(2).stop();

        Run.expecting(0, "failover", any, replica.address(), "--takeover", "--yes");

        assertThat(role(replica)).isEqualTo("role:master");
    }

    @Simulated
    void aHostIsOnlyClearedIfEveryShardHasAReplicaElsewhere() throws IOException {
        for (String host : new String[] {"127.0.0.1", "localhost"}) {
            assertThat(Run.expecting(3, "failover", any, "--all-of", host).err())
                    .contains("has no replica in step on another host; nothing was changed");
        }
        assertThat(Run.expecting(1, "failover", any, "--all-of", "10.0.0.1").err())
                .contains("no node of the cluster is on 10.0.0.1");
        assertThat(role(cluster.node(0))).isEqualTo("role:master");
        assertThat(Run.expecting(1, "failover", any, "0123456789").err()).contains("no node 0123456789 in this cluster");
    }

    @Simulated
    void aNodeComesAsAPrimaryGetsReplicasAndGoesAgain() throws IOException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(2, "--repl-diskless-sync-delay", "0")) {
            EmbeddedNode primary = fresh.node(0);
            EmbeddedNode replica = fresh.node(1);

            JsonNode added = Run.expecting(0, "add-node", primary.address(), any, "--json").json();
            assertThat(Run.fields(added)).containsExactly("ok", "added", "node");
            assertThat(added.get("added").asBoolean()).isTrue();
            assertThat(added.get("node").get("role").asText()).isEqualTo("primary");
            Run.expecting(
                    0, "add-node", replica.address(), any, "--cluster-slave", "--cluster-master-id", primary.id().hex());
            assertThat(tell(replica, "INFO", "replication")).contains("role:slave").contains("master_link_status:up");
            JsonNode again = Run.expecting(0, "add-node", replica.address(), any, "--replica", "--json").json();
            assertThat(again.get("added").asBoolean()).isFalse();
            Run.expecting(0, "check", any);

            JsonNode removed = Run.expecting(0, "del-node", any, primary.id().hex(), "--json").json();
            assertThat(Run.fields(removed)).containsExactly("ok", "address", "id", "replicas", "reset");
            assertThat(removed.get("replicas").get(0).get("replica").asText()).isEqualTo(replica.address());
            assertThat(tell(primary, "CLUSTER", "INFO")).contains("cluster_known_nodes:1");
            assertThat(tell(replica, "INFO", "replication")).contains("role:slave");
            Run.expecting(0, "del-node", any, replica.address());
            Run.expecting(0, "check", any);
        }
    }

    @Simulated
    void whoWasJustRemovedMayBeAddedAgainAndAgain() throws IOException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(1)) {
            String node = fresh.node(0).address();
            Run.expecting(0, "add-node", node, any);
            Run.expecting(0, "del-node", any, node);
            for (int i = 0; i < 2; i++) {
                assertThat(Run.expecting(1, "add-node", node, any, "--timeout", "1").err())
                        .contains("one that was removed is let in again a minute later");
            }
        }
    }

    @Simulated
    void whoHasForgottenTheClusterIsNoMemberThoughItIsKnown() throws IOException {
        EmbeddedNode replica = cluster.node(3);
        tell(replica, "CLUSTER", "RESET");

        assertThat(Run.expecting(0, "add-node", replica.address(), any, "--replica", "--json").json().get("added").asBoolean())
                .isTrue();
        assertThat(tell(replica, "CLUSTER", "INFO")).contains("cluster_known_nodes:6");
    }

    @Simulated
    void whoOwnsSlotsStaysAndWhoIsNotEmptyStaysOut() throws IOException {
        assertThat(Run.expecting(1, "del-node", any, cluster.node(2).address()).err())
                .contains("owns 5462 slots").contains("granary reshard").contains("nothing was changed");
        try (EmbeddedCluster other = EmbeddedCluster.start(3)) {
            assertThat(Run.expecting(1, "add-node", other.node(0).address(), any).err())
                    .contains("knows nodes of another cluster");
        }
        Run.expecting(0, "check", any);
    }

    @Simulated
    void aReplicaGetsNoPrimaryThatIsTooLargeForIt() throws IOException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(2)) {
            String empty = fresh.node(0).address();
            Run.expecting(0, "add-node", empty, any);
            Run.expecting(0, "add-node", fresh.node(1).address(), any, "--replica", "--primary-id", empty);
            tell(fresh.node(1), "CONFIG", "SET", "maxmemory", "1000");
            // a key for each primary
            tell(cluster.node(0), "SET", "b", "x".repeat(10_000));
            tell(cluster.node(1), "SET", "c", "x".repeat(10_000));
            tell(cluster.node(2), "SET", "a", "x".repeat(10_000));

            assertThat(Run.expecting(1, "del-node", any, empty).err()).contains("do not fit into", "nothing was changed");
        }
    }

    @Simulated
    void aNewReplicaNeedsRoomForTheDataOfItsPrimary() throws IOException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(1, "--maxmemory", "1mb")) {
            String[] addNode = {"add-node", fresh.node(0).address(), any, "--primary-id", any};
            tell(cluster.node(0), "SET", "b", "x".repeat(2_000_000));

            Run refused = Run.expecting(1, addNode);

            assertThat(refused.err()).contains("too small; nothing was changed", "do not fit into " + fresh.node(0).address());
            assertThat(tell(fresh.node(0), "CLUSTER", "INFO")).contains("cluster_known_nodes:1");
            Run.following(refused.err().strip());
            Run.expecting(0, addNode);
        }
    }

    @Simulated
    void aHostMayBeGivenByName() throws IOException {
        String seed = "localhost:" + cluster.node(0).port();
        EmbeddedNode replica = cluster.node(3);

        assertThat(Run.texts(Run.expecting(0, "check", seed, "--json").json().get("warnings"), "text")).singleElement().asString()
                .endsWith("127.0.0.1: all nodes run there");
        Run.expecting(0, "failover", seed, "localhost:" + replica.port());
        assertThat(role(replica)).isEqualTo("role:master");
        Run.expecting(0, "del-node", seed, "localhost:" + cluster.node(4).port());
    }

    @Simulated
    void aNodeThatIsDownIsForgotten() throws IOException {
        EmbeddedNode down = cluster.node(3);
        String id = down.id().hex();
        down.stop();

        assertThat(Run.expecting(0, "del-node", any, id).out()).contains("remove its nodes.conf before it is started again");

        assertThat(tell(cluster.node(1), "CLUSTER", "NODES")).doesNotContain(id);
    }

    @Simulated
    void addNodeRefusesOpenSlotsButNotADeadReplica() throws IOException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(1, "--repl-diskless-sync-delay", "0")) {
            String newcomer = fresh.node(0).address();
            tell(cluster.node(0), "CLUSTER", "SETSLOT", 7, "MIGRATING", cluster.node(1).id().hex());
            assertThat(Run.expecting(3, "add-node", newcomer, any).err()).contains("left open").contains("nothing was changed");
            tell(cluster.node(0), "CLUSTER", "SETSLOT", 7, "STABLE");
            cluster.node(3).stop();

            Run.expecting(0, "add-node", newcomer, any, "--replica");

            assertThat(tell(fresh.node(0), "INFO", "replication")).contains("master_port:" + cluster.node(0).port());
        }
    }

    @Simulated
    void everyNodeIsAskedAndTold() throws IOException {
        JsonNode replies = Run.expecting(0, "call", any, "CLUSTER", "MYID", "--only-replicas", "--json").json()
                .get("replies");
        assertThat(replies).hasSize(3);
        replies.forEach(reply -> assertThat(reply.get("reply").asText()).isEqualTo(reply.get("id").asText()));
        assertThat(Run.expecting(0, "call", any, "--only-primaries", "CONFIG", "GET", "maxmemory").out().lines()
                .filter(line -> line.equals("maxmemory"))).hasSize(3);
        assertThat(Run.expecting(1, "call", any, "NO-SUCH-COMMAND", "-1").out()).contains("ERR unknown command");

        JsonNode set = Run.expecting(0, "set-timeout", any, "4000", "--json").json();
        assertThat(Run.fields(set)).containsExactly("timeoutMs", "nodes");
        assertThat(Run.texts(set.get("nodes"), "set")).hasSize(6).containsOnly("true");
        assertThat(tell(cluster.node(4), "INFO", "server")).contains("tcp_port:" + cluster.node(4).port());
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(connection.call("CONFIG", "GET", "cluster-node-timeout").items().get(1).text()).isEqualTo("4000");
        }
    }
}
