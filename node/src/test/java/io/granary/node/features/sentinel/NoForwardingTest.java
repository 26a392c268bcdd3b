package io.granary.node.features.sentinel;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.kit.Connection;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With {@code standalone-forwarding no}, the standalone ports behave as a Redis primary and its replicas under Sentinel. */
@Tag("system")
class NoForwardingTest {

    private static EmbeddedCluster start(int shards) {
        return EmbeddedCluster.startWithReplicas(shards, 1, "--standalone-forwarding", "no", "--cluster-node-timeout", "2000");
    }

    @Simulated
    void aReplicaAnswersAsAReplica() {
        try (EmbeddedCluster cluster = start(1)) {
            EmbeddedNode node = new OwnerChanges(cluster).syncedReplica();
            int primary = StandalonePorts.open(cluster.node(0));
            int replica = StandalonePorts.open(node);
            int sentinel = StandalonePorts.open(node, "sentinel-port");
            await().untilAsserted(() -> {
                assertThat(cli(primary, "INFO")).contains("role:master", "slave0:ip=127.0.0.1,port=" + replica + ",state=online");
                assertThat(cli(replica, "INFO")).contains("role:slave", "master_host:127.0.0.1", "master_port:" + primary);
                assertThat(cli(sentinel, "SENTINEL", "REPLICAS", "mymaster")).contains("127.0.0.1:" + replica);
            });
            try (Connection reader = Connection.raw(replica); Connection subscriber = Connection.raw(replica)) {
                subscriber.cli("SUBSCRIBE", "news");
                cli(primary, "SET", "key", "value");
                cli(primary, "PUBLISH", "news", "written");
                assertThat(subscriber.reply()).contains("written");
                assertThat(reader.cli("GET", "key")).contains("value");
                assertThat(reader.cli("BRPOP", "jobs", "0")).startsWith("(error) READONLY");
                assertThat(reader.cli("CONFIG", "RESETSTAT")).isEqualTo("OK");
                await().until(() -> reader.cli("SAVE").equals("OK"));
            }
            assertThat(cli(node.port(), "INFO", "everything")).contains("cmdstat_save", "standalone_joined_bytes:0");
        }
    }

    @Simulated
    void aNewPrimaryDisconnectsAllClientsAndForwardsNone() {
        try (EmbeddedCluster cluster = start(3)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            for (Runnable change : List.<Runnable>of(changes::failOver, () -> changes.move(cluster.node(1)), changes::failOver)) {
                int primary = sentinels.standalone().get(changes.owner());
                try (Connection worker = Connection.raw(primary); Connection subscriber = Connection.raw(primary);
                        Connection idle = Connection.raw(primary);
                        Connection reader = Connection.raw(sentinels.standalone().get(changes.syncedReplica()))) {
                    assertThat(idle.cli("SCRIPT", "LOAD", "return 1")).doesNotContain("error");
                    assertThat(reader.cli("ROLE")).contains("slave");
                    subscriber.cli("SUBSCRIBE", "news");
                    assertThat(worker.request("BRPOP", "jobs", "0").isSilent(100)).isTrue();
                    change.run();
                    List.of(worker, subscriber, idle, reader).forEach(client -> assertThat(client.rest()).isEmpty());
                }
                assertThat(cli(sentinels.standalone().get(changes.owner()), "INCR", "writes")).startsWith("(integer)");
            }
            assertThat(cli(sentinels.standalone().get(changes.owner()), "GET", "writes")).isEqualTo("\"3\"");
            try (Connection atOtherShard = Connection.raw(sentinels.standalone().get(cluster.node(2)))) {
                assertThat(atOtherShard.rest()).isEmpty();
            }
        }
    }

    @Test
    void theNodesCannotShareAPort() {
        assertThatThrownBy(() -> EmbeddedCluster.start(1, "--standalone-forwarding", "no", "--standalone-port-shared", "yes").close())
                .hasStackTraceContaining("standalone-port-shared needs standalone-forwarding yes");
    }
}
