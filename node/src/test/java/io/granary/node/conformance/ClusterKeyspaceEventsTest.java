package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code cluster-keyspace-events}: one subscription gets the events of all nodes. */
@Tag("system")
class ClusterKeyspaceEventsTest {

    private static final String[] EVENTS = {"--cluster-keyspace-events", "yes", "--notify-keyspace-events", "KEA"};

    /** One key for each of the three primaries. */
    private static final List<String> KEYS = List.of("{b}", "{c}", "{a}");

    private static String texts(Connection subscriber) {
        return String.join(" ", subscriber.frame().items().stream().map(item -> item.text()).toList());
    }

    /** Sets a key on each primary until the subscriber gets the event. From then on, all primaries know the subscription. */
    private static void awaitInterest(EmbeddedCluster cluster, Connection subscriber) {
        for (int i = 0; i < KEYS.size(); i++) {
            String probe = KEYS.get(i) + "probe";
            try (Connection writer = Connection.raw(cluster.node(i).port())) {
                await().until(() -> {
                    writer.cli("SET", probe, "x");
                    return !subscriber.isSilent(100) && texts(subscriber).endsWith(probe);
                });
            }
        }
    }

    /** The events that a subscriber gets before the end marks of all primaries. */
    private static List<String> events(Connection subscriber) {
        List<String> events = new ArrayList<>();
        for (int ends = 0; ends < KEYS.size();) {
            String event = texts(subscriber);
            if (event.endsWith("end")) {
                ends++;
            } else if (!event.endsWith("probe")) {
                events.add(event);
            }
        }
        return events;
    }

    @Simulated
    void eachEventReachesASubscriberOfAnyNodeOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, EVENTS);
                Connection everything = Connection.raw(cluster.node(0).port());
                Connection atReplica = Connection.raw(cluster.node(3).port())) {
            everything.cli("PSUBSCRIBE", "__keyevent@0__:*");
            atReplica.cli("SUBSCRIBE", "__keyevent@0__:set");
            awaitInterest(cluster, everything);
            awaitInterest(cluster, atReplica);
            for (int i = 0; i < KEYS.size(); i++) {
                try (Connection writer = Connection.raw(cluster.node(i).port())) {
                    assertThat(writer.cli("SET", KEYS.get(i), "x")).isEqualTo("OK");
                    writer.cli("DEL", KEYS.get(i));
                    writer.cli("SET", KEYS.get(i) + "end", "x");
                }
            }
            assertThat(events(atReplica)).containsExactlyInAnyOrderElementsOf(
                    KEYS.stream().map(key -> "message __keyevent@0__:set " + key).toList());
            assertThat(events(everything)).containsExactlyInAnyOrderElementsOf(KEYS.stream().flatMap(key -> Stream.of(
                    "pmessage __keyevent@0__:* __keyevent@0__:set " + key, "pmessage __keyevent@0__:* __keyevent@0__:del " + key))
                    .toList());
            assertThat(everything.isSilent(100)).isTrue();
            // nodes without subscribers have received no events
            for (EmbeddedNode node : cluster.nodes().subList(4, 6)) {
                try (Connection asking = Connection.raw(node.port())) {
                    assertThat(asking.cli("CLUSTER", "INFO")).doesNotContain("publish_received");
                }
            }
        }
    }

    @Test
    void aNodeOfRedisIsNotDisturbed() {
        try (LiveServer redis = LiveServer.Kind.REDIS.start("--cluster-enabled", "yes");
                LiveServer node = LiveServer.Kind.GRANARY.startOwningAllSlots(EVENTS);
                LiveServer other = TestNode.start("--cluster-enabled", "yes", EVENTS[0], EVENTS[1]);
                Connection ours = node.connect(); Connection theirs = Connection.raw(redis); Connection subscriber = Connection.raw(other);
                Connection asking = redis.connect()) {
            for (LiveServer peer : List.of(redis, other)) {
                ours.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(peer.port()));
            }
            await().until(() -> asking.ask("CLUSTER", "INFO").text().contains("cluster_known_nodes:3")
                    && asking.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
            theirs.cli("PSUBSCRIBE", "*");
            subscriber.cli("PSUBSCRIBE", "*");
            await().until(() -> {
                ours.ask("SET", "key", "value");
                return !subscriber.isSilent(50);
            });
            assertThat(asking.ask("CLUSTER", "INFO").text()).doesNotContain("publish_received");
            ours.ask("PUBLISH", "channel", "message");
            assertThat(texts(theirs)).isEqualTo("pmessage * channel message");
        }
    }
}
