package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** Messages in a cluster of two shards. The first shard has a replica. */
@ParameterizedClass(name = "{0}")
@EitherServer
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShardChannelsTest {

    /** A key in slot 3300, which the first shard owns. */
    private static final String NEAR = "{b}";
    /** A key in slot 15495, which the second shard owns. */
    private static final String FAR = "{a}";

    @Parameter
    private LiveServer.Kind kind;

    private LiveServer first;
    private LiveServer second;
    private LiveServer replica;

    @BeforeParameterizedClassInvocation
    void form() {
        first = start();
        second = start();
        replica = start();
        try (Connection one = first.connect(); Connection two = second.connect(); Connection three = replica.connect()) {
            one.ask("CLUSTER", "SET-CONFIG-EPOCH", "1");
            two.ask("CLUSTER", "SET-CONFIG-EPOCH", "2");
            one.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
            two.ask("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
            one.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(second.port()));
            one.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(replica.port()));
            String firstId = one.ask("CLUSTER", "MYID").text();
            await().until(() -> three.ask("CLUSTER", "REPLICATE", firstId).text().equals("OK"));
            for (Connection each : List.of(one, two, three)) {
                await().until(() -> {
                    String info = each.ask("CLUSTER", "INFO").text();
                    String nodes = each.ask("CLUSTER", "NODES").text();
                    // Redis publishes only over the links that it has, and opens a link some time after it has heard of a node.
                    return info.contains("cluster_state:ok") && info.contains("cluster_known_nodes:3")
                            && !nodes.contains("disconnected") && !nodes.contains("handshake")
                            && nodes.lines().filter(line -> line.contains(" slave ") || line.contains(",slave ")).count() == 1;
                });
            }
            await().until(() -> three.ask("INFO", "replication").text().contains("master_link_status:up"));
        }
    }

    private LiveServer start() {
        return kind.start("--cluster-enabled", "yes", "--cluster-node-timeout", "5000", "--repl-diskless-sync-delay", "0");
    }

    @AfterParameterizedClassInvocation
    void stop() {
        Stream.of(first, second, replica).filter(server -> server != null).forEach(LiveServer::close);
    }

    private static String texts(Connection subscriber) {
        return String.join(" ", subscriber.frame().items().stream().map(item -> item.text()).toList());
    }

    @Test
    void aMessageReachesTheSubscribersOfAllNodes() {
        try (Connection one = Connection.raw(first); Connection two = Connection.raw(second); Connection three = Connection.raw(replica)) {
            Map<LiveServer, Connection> subscribers = Map.of(first, one, second, two, replica, three);
            subscribers.values().forEach(each -> each.cli("SUBSCRIBE", "news"));
            for (LiveServer server : subscribers.keySet()) {
                for (int length : new int[] {0, 10, 10_000, 3_000_000}) {
                    String text = "t".repeat(length);
                    try (Connection publisher = Connection.raw(server)) {
                        assertThat(publisher.cli("PUBLISH", "news", text)).isEqualTo("(integer) 1");
                    }
                    subscribers.values().forEach(each -> assertThat(texts(each)).isEqualTo("message news " + text));
                }
            }
        }
    }

    @Test
    void aShardChannelIsServedByItsShardAlone() {
        String moved = "(error) MOVED 3300 127.0.0.1:" + first.port();
        try (Connection client = Connection.raw(second)) {
            assertThat(client.cli("SSUBSCRIBE", NEAR)).isEqualTo(moved);
            assertThat(client.cli("SPUBLISH", NEAR, "x")).isEqualTo(moved);
            assertThat(client.cli("SUNSUBSCRIBE", NEAR)).isEqualTo(moved);
            assertThat(client.cli("SSUBSCRIBE", NEAR, FAR)).startsWith("(error) CROSSSLOT");
            assertThat(client.cli("SSUBSCRIBE", FAR + "1")).contains("ssubscribe");
            assertThat(client.cli("SSUBSCRIBE", FAR + "2")).contains("(integer) 2");
            client.request("SUNSUBSCRIBE");
            assertThat(client.reply()).contains("sunsubscribe");
            assertThat(client.reply()).contains("sunsubscribe").contains("(integer) 0");
        }
    }

    @Test
    void aMessageOfAShardChannelReachesAllNodesOfTheShard() {
        try (Connection atPrimary = Connection.raw(first); Connection atReplica = Connection.raw(replica);
                Connection publisher = Connection.raw(first);
                Connection other = Connection.raw(replica)) {
            atPrimary.cli("SSUBSCRIBE", NEAR);
            assertThat(atReplica.cli("SSUBSCRIBE", NEAR)).contains("ssubscribe");
            assertThat(publisher.cli("SPUBLISH", NEAR, "one")).isEqualTo("(integer) 1");
            assertThat(texts(atReplica)).isEqualTo("smessage {b} one");
            assertThat(texts(atPrimary)).isEqualTo("smessage {b} one");
            assertThat(other.cli("SPUBLISH", NEAR, "two")).isEqualTo("(integer) 1");
            assertThat(texts(atReplica)).isEqualTo("smessage {b} two");
            assertThat(texts(atPrimary)).isEqualTo("smessage {b} two");
        }
    }

    @Test
    void aSlotThatMovesTakesItsSubscribersAway() {
        // slot 15495 moves from the second shard to the first, and back
        try (Connection one = first.connect(); Connection two = second.connect(); Connection atSource = Connection.raw(second);
                Connection atTarget = Connection.raw(first)) {
            String firstId = one.ask("CLUSTER", "MYID").text();
            String secondId = two.ask("CLUSTER", "MYID").text();
            atSource.cli("SSUBSCRIBE", FAR, FAR + "more");
            atSource.reply();
            atSource.cli("SSUBSCRIBE", "{d}");
            one.ask("CLUSTER", "SETSLOT", "15495", "IMPORTING", secondId);
            two.ask("CLUSTER", "SETSLOT", "15495", "MIGRATING", firstId);
            assertThat(atTarget.cli("SSUBSCRIBE", FAR)).startsWith("(error) MOVED 15495 ");
            atTarget.cli("ASKING");
            assertThat(atTarget.cli("SSUBSCRIBE", FAR)).contains("ssubscribe");
            assertThat(two.ask("SPUBLISH", FAR, "still here").text()).isEqualTo("1");
            assertThat(texts(atSource)).isEqualTo("smessage {a} still here");
            one.ask("CLUSTER", "SETSLOT", "15495", "NODE", firstId);
            two.ask("CLUSTER", "SETSLOT", "15495", "NODE", firstId);
            assertThat(List.of(atSource.reply(), atSource.reply())).allMatch(reply -> reply.contains("sunsubscribe"))
                    .anyMatch(reply -> reply.contains("\"{a}\"")).anyMatch(reply -> reply.contains("\"{a}more\""));
            if (Double.parseDouble(one.version()) >= 7.4) {
                // Redis 7.0 does not unsubscribe these clients
                assertThat(atTarget.reply()).contains("sunsubscribe").contains("\"{a}\"").contains("(integer) 0");
            }
            assertThat(atSource.cli("SSUBSCRIBE", FAR)).startsWith("(error) MOVED 15495 ");
            assertThat(atTarget.cli("SSUBSCRIBE", FAR)).contains("ssubscribe");
            // the import gives the new owner a greater epoch than those that it knows, so that the old owner cannot take the slot back
            await().until(() -> currentEpoch(two).equals(currentEpoch(one)));
            two.ask("CLUSTER", "SETSLOT", "15495", "IMPORTING", firstId);
            two.ask("CLUSTER", "SETSLOT", "15495", "NODE", secondId);
            await().until(() -> one.ask("SPUBLISH", FAR, "x").text().startsWith("MOVED"));
        }
    }

    private static String currentEpoch(Connection node) {
        return node.ask("CLUSTER", "INFO").text().lines()
                .filter(line -> line.startsWith("cluster_current_epoch:")).findFirst().orElseThrow();
    }
}
