package io.granary.node.features.sentinel;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.node.tls.TestCertificates;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients read a standalone server at the replicas that {@code SENTINEL REPLICAS} names. */
@Tag("system")
class ReplicaReadsTest {

    @Simulated
    void aReplicaAnswersReadsByItselfAndRefusesTheRest() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 1)) {
            EmbeddedNode replica = new OwnerChanges(cluster).syncedReplica();
            try (Connection writer = Connection.raw(StandalonePorts.open(replica));
                    Connection reader = Connection.raw(StandalonePorts.open(replica, "standalone-replica-port"))) {
                assertThat(reader.cli("ROLE")).contains("slave", "(integer) 0", "connected");
                assertThat(reader.cli("INFO")).contains("role:slave", "redis_mode:standalone", "master_port:0");
                assertThat(reader.cli("RESET")).isEqualTo("RESET");
                assertThat(reader.cli("READWRITE")).isEqualTo("OK");
                List.of(writer, reader).forEach(client -> client.cli("SELECT", "3"));
                assertThat(reader.request("XREAD", "BLOCK", "0", "STREAMS", "events", "0").isSilent(100)).isTrue();
                writer.cli("MSET", "a", "one", "b", "two");
                writer.cli("XADD", "events", "1-1", "kind", "new");
                assertThat(reader.reply()).contains("1-1");

                for (String readOnly : List.of("no", "yes")) {
                    assertThat(cli(replica.port(), "CONFIG", "SET", "replica-read-only", readOnly)).isEqualTo("OK");
                    assertThat(reader.cli("SET", "a", "changed")).contains("READONLY");
                    assertThat(reader.cli("FLUSHALL")).contains("READONLY");
                    assertThat(reader.cli("EVAL", "return redis.call('DEL', 'a')", "0")).contains("READONLY");
                    assertThat(reader.cli("EVAL", "#!lua\nreturn redis.call('DEL', 'a')", "0")).contains("READONLY");
                    reader.cli("MULTI");
                    assertThat(reader.cli("DEL", "a")).contains("READONLY");
                    assertThat(reader.cli("EXEC")).contains("EXECABORT");
                }
                assertThat(reader.cli("REPLICAOF", "NO", "ONE")).contains("the whole node");

                cluster.node(0).stop();
                await().until(() -> !reader.cli("ROLE").contains("connected"));
                assertThat(reader.cli("EVAL", "return redis.call('GET', 'a')", "0")).contains("one");
                reader.cli("MULTI");
                reader.cli("MGET", "a", "b");
                reader.cli("DBSIZE");
                assertThat(reader.cli("EXEC")).contains("one", "two", "(integer) 3");
                cli(replica.port(), "CONFIG", "SET", "replica-serve-stale-data", "no");
                assertThat(reader.cli("GET", "a")).contains("MASTERDOWN");
            }
        }
    }

    @Simulated
    void theListAndTheReadersFollowTheOwner() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "2000")) {
            Map<EmbeddedNode, Integer> reads = Sentinels.openForReads(cluster);
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            int sentinel = sentinels.ports().get(cluster.node(2));
            assertThat(cli(sentinels.standalone().get(changes.owner()), "SET", "key", "value")).isEqualTo("OK");
            for (Runnable change : List.<Runnable>of(changes::failOver, () -> changes.move(cluster.node(1)), changes::failOver)) {
                int port = reads.get(changes.syncedReplica());
                sentinels.ports().values().forEach(each -> await().untilAsserted(() ->
                        assertThat(replicas(each)).containsOnlyOnce("runid").contains("127.0.0.1:" + port, "\"ok\"")));
                try (Connection reader = Connection.raw(port)) {
                    assertThat(reader.cli("GET", "key")).contains("value");
                    awaitEachOther(sentinels.standalone().get(changes.owner()), port);
                    change.run();
                    assertThat(reader.rest()).isEmpty();
                }
                try (Connection late = Connection.raw(port)) {
                    assertThat(late.rest()).isEmpty();
                }
            }

            EmbeddedNode replica = changes.syncedReplica();
            String event = "slave 127.0.0.1:%1$d 127.0.0.1 %1$d @ mymaster".formatted(reads.get(replica));
            cli(replica.port(), "CONFIG", "SET", "replica-announced", "no");
            await().until(() -> !replicas(sentinel).contains("runid"));
            try (Connection subscriber = Connection.raw(sentinel)) {
                subscriber.cli("PSUBSCRIBE", "*");
                cli(replica.port(), "CONFIG", "SET", "replica-announced", "yes");
                assertThat(subscriber.reply()).contains("+slave", event);
                assertThat(cli(sentinel, "INFO")).contains("slaves=1");
                replica.stop();
                assertThat(subscriber.reply()).contains("+sdown", event);
                assertThat(replicas(sentinel)).contains("s_down,slave,disconnected");
            }
        }
    }

    private static void awaitEachOther(int primary, int replica) {
        await().untilAsserted(() -> {
            assertThat(cli(primary, "INFO")).contains("connected_slaves:1", "slave0:ip=127.0.0.1,port=" + replica + ",state=online");
            assertThat(cli(primary, "ROLE")).containsSubsequence("master", "127.0.0.1", "\"" + replica + "\"");
            assertThat(cli(replica, "INFO")).contains("master_port:" + primary);
            assertThat(cli(replica, "ROLE")).containsSubsequence("slave", "127.0.0.1", "(integer) " + primary, "connected");
        });
    }

    @Simulated
    void readersFindTheReplicaOfAPrimaryThatCannotBeReplaced() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--cluster-node-timeout", "1000")) {
            int port = Sentinels.openForReads(cluster).get(cluster.node(1));
            int sentinel = Sentinels.open(cluster).ports().get(cluster.node(1));
            cluster.node(0).stop();
            await().until(() -> !cluster.node(1).view().ok());
            assertThat(cli(sentinel, "SENTINEL", "PRIMARY", "mymaster")).contains("s_down");
            assertThat(replicas(sentinel)).contains("127.0.0.1:" + port);
        }
    }

    @Test
    void aCertificateLogsTheReaderIn(@TempDir Path folder) throws IOException {
        TestCertificates certificates = TestCertificates.in(folder);
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, certificates.directives().toArray(String[]::new))) {
            EmbeddedNode replica = cluster.node(1);
            int port = StandalonePorts.open(replica, "standalone-replica-tls-port");
            cli(replica.port(), "ACL", "SETUSER", "client", "on", "+@all");
            cli(replica.port(), "CONFIG", "SET", "tls-auth-clients-user", "cn");
            assertThat(replicas(Sentinels.open(cluster).ports().get(replica))).contains("127.0.0.1:" + port);
            try (Connection reader = Connection.over(certificates.context().getSocketFactory().createSocket("127.0.0.1", port))) {
                assertThat(reader.cli("ACL", "WHOAMI")).contains("client");
                assertThat(reader.cli("HELLO")).contains("standalone", "replica");
            }
        }
    }

    private static String replicas(int sentinel) {
        return cli(sentinel, "SENTINEL", "REPLICAS", "mymaster");
    }
}
