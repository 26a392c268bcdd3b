package io.granary.node.features.sentinel;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** A subscriber at {@code standalone-replica-port} receives the messages of the primary, as at a replica of Redis. */
@Tag("system")
class ReplicaSubscribersTest {

    private static final int QUIET_MS = 1000;

    @Simulated
    void eachKindOfMessageArrivesOnlyAtItsServer() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 1, "--notify-keyspace-events", "K$", "--cluster-keyspace-events", "yes")) {
            EmbeddedNode replica = new OwnerChanges(cluster).syncedReplica();
            int port = Sentinels.openForReads(cluster).get(replica);
            List<Integer> servers = StandalonePorts.openAll(cluster.node(0), 2);
            try (Connection publisher = Connection.raw(servers.getFirst()); Connection subscriber = Connection.raw(port);
                    Connection ofCluster = Connection.raw(replica.port())) {
                assertThat(subscriber.cli("SUBSCRIBE", "news")).contains("subscribe");
                subscriber.cli("SSUBSCRIBE", "shard");
                subscriber.cli("PSUBSCRIBE", "__keyspace@3__:*");
                ofCluster.cli("PSUBSCRIBE", "*");
                cli(servers.getLast(), "PUBLISH", "news", "of the second server");

                publisher.cli("SELECT", "3");
                assertThat(publisher.cli("PUBLISH", "news", "plain")).isEqualTo("(integer) 0");
                publisher.cli("SPUBLISH", "shard", "sharded");
                publisher.cli("EVAL", "redis.call('PUBLISH', 'news', 'scripted')", "0");
                publisher.cli("MULTI");
                publisher.cli("SET", "price", "5");
                publisher.cli("PUBLISH", "news", "x".repeat(100_000));
                publisher.cli("EXEC");
                for (String message : List.of("plain", "sharded", "scripted", "__keyspace@3__:price", "x".repeat(100_000))) {
                    assertThat(subscriber.reply()).contains(message);
                }

                assertThat(cli(port, "PUBLISH", "news", "local")).isEqualTo("(integer) 1");
                assertThat(subscriber.reply()).contains("local");
                assertThat(ofCluster.isSilent(QUIET_MS)).isTrue();
            }
        }
    }

    @Simulated
    void aMessageArrivesOnceAcrossFailoversAndRestarts() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 2, "--appendonly", "yes", "--appendfsync", "always")) {
            Map<EmbeddedNode, Integer> reads = Sentinels.openForReads(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            EmbeddedNode bystander = cluster.node(2);
            await().until(() -> cluster.node(1).isInSync() && bystander.isInSync());
            try (Connection publisher = Connection.raw(StandalonePorts.open(bystander));
                    Connection subscriber = Connection.raw(reads.get(bystander));
                    Connection promoted = Connection.raw(reads.get(cluster.node(1)))) {
                subscriber.cli("SUBSCRIBE", "news");
                promoted.cli("SUBSCRIBE", "other");
                publisher.request("PUBLISH", "news", "first");
                assertThat(subscriber.reply()).contains("first");
                changes.failOver();
                assertThat(publisher.reply()).isEqualTo("(integer) 0");
                assertThat(promoted.rest()).isEmpty();
                publisher.cli("EVAL", "redis.call('INCR', 'runs') redis.call('PUBLISH', 'news', 'second')", "0");
                assertThat(subscriber.reply()).contains("second");
                assertThat(subscriber.isSilent(QUIET_MS)).isTrue();
            }
            bystander.stop();
            bystander.start();
            await().until(bystander::isInSync);
            assertThat(cli(StandalonePorts.open(bystander, "standalone-replica-port"), "GET", "runs")).isEqualTo("\"1\"");
        }
    }

    @Simulated
    void loadingTheAppendOnlyFileRepeatsNoMessage() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--appendonly", "yes", "--enable-debug-command", "yes")) {
            Sentinels.openForReads(cluster);
            int port = StandalonePorts.open(cluster.node(0));
            cli(port, "PUBLISH", "news", "alone");
            cli(port, "EVAL", "redis.call('INCR', 'runs') redis.call('PUBLISH', 'news', 'with a write')", "0");
            cli(port, "EVAL", "redis.call('PUBLISH', 'news', 'with a message') redis.call('SPUBLISH', 'shard', 'sharded')", "0");
            try (Connection subscriber = Connection.raw(port)) {
                subscriber.cli("SUBSCRIBE", "news");
                subscriber.cli("SSUBSCRIBE", "shard");
                assertThat(cli(cluster.node(0).port(), "DEBUG", "LOADAOF")).isEqualTo("OK");
                cli(port, "PUBLISH", "news", "after the load");
                assertThat(subscriber.reply()).contains("after the load");
            }
            assertThat(cli(port, "GET", "runs")).isEqualTo("\"1\"");
        }
    }

    @Simulated
    void aSlotMigrationCompletesUnderMessages() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1)) {
            Map<EmbeddedNode, Integer> reads = Sentinels.openForReads(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            EmbeddedNode target = cluster.node(1);
            try (Connection publisher = Connection.raw(StandalonePorts.open(changes.owner()));
                    Connection ofCluster = Connection.raw(target.port())) {
                ofCluster.cli("SUBSCRIBE", "news");
                publisher.cli("EVAL", "for i = 1, 2000 do redis.call('SETRANGE', i, 1000, 'x') end", "0");
                cli(changes.owner().port(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex());
                for (int i = 0; i < 10_000 && !target.view().isMine(0); i++) {
                    assertThat(publisher.cli("PUBLISH", "news", "during")).isEqualTo("(integer) 0");
                }
                changes.awaitOwner(target);
                try (Connection subscriber = Connection.raw(reads.get(changes.syncedReplica()))) {
                    subscriber.cli("SUBSCRIBE", "later");
                    publisher.cli("PUBLISH", "later", "moved");
                    assertThat(subscriber.reply()).contains("moved");
                }
                assertThat(ofCluster.isSilent(QUIET_MS)).isTrue();
            }
        }
    }
}
