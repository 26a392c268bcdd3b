package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.params.ParameterizedTest;

/** Without cluster mode, the replication stream delivers a message to the subscribers of all replicas. */
class ReplicatedMessagesTest {

    private static void follow(Connection replica, LiveServer primary) {
        try (Connection client = primary.connect()) {
            client.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        }
        replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
        await().until(() -> replica.ask("INFO", "replication").text().contains("master_link_status:up"));
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY, GRANARY", "GRANARY, GRANARY, REDIS", "GRANARY, REDIS, GRANARY", "REDIS, GRANARY, GRANARY"})
    void subscribersOfReplicasGetMessagesOfThePrimary(Kind first, Kind second, Kind third) {
        try (LiveServer primary = first.start(); LiveServer replica = second.start(); LiveServer last = third.start();
                Connection publisher = primary.connect(); Connection atReplica = replica.connect();
                Connection atLast = last.connect(); Connection one = Connection.raw(replica); Connection two = Connection.raw(last)) {
            follow(atReplica, primary);
            follow(atLast, replica);
            for (Connection each : new Connection[] {one, two}) {
                each.cli("SUBSCRIBE", "news");
                each.cli("SSUBSCRIBE", "shard");
            }
            assertThat(publisher.ask("PUBLISH", "news", "one").text()).isEqualTo("0");
            publisher.ask("SPUBLISH", "shard", "two");
            publisher.ask("MULTI");
            publisher.ask("SET", "a", "1");
            publisher.ask("PUBLISH", "news", "three");
            publisher.ask("EXEC");
            for (Connection each : new Connection[] {one, two}) {
                assertThat(each.frame().items().get(2).text()).isEqualTo("one");
                assertThat(each.frame().items().get(2).text()).isEqualTo("two");
                assertThat(each.frame().items().get(2).text()).isEqualTo("three");
            }
            assertThat(atLast.ask("GET", "a").text()).isEqualTo("1");
            // clients can also publish on a replica; its own subscribers and those of its replicas get the message
            assertThat(atReplica.ask("PUBLISH", "news", "four").text()).isEqualTo("1");
            assertThat(one.frame().items().get(2).text()).isEqualTo("four");
        }
    }
}
