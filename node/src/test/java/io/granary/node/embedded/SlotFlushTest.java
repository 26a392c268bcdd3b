package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** CLUSTER FLUSHSLOT deletes the keys of one slot, on replicas and on the target of a slot move as well. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SlotFlushTest {

    /** Slot 0 and, on the same node, another one. */
    private static final String TAG = "{06S}";
    private static final String OTHER = "{Qi}";
    private static final int KEYS = 2500;

    private EmbeddedCluster cluster;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(2, 1);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private static void fill(Connection client) {
        Stream<String> pairs = IntStream.range(0, KEYS).boxed().flatMap(i -> Stream.of(TAG + i, "value"));
        assertThat(client.ask(Stream.concat(Stream.of("MSET"), pairs).toArray(String[]::new)).text()).isEqualTo("OK");
    }

    private static String count(Connection client) {
        return client.ask("CLUSTER", "COUNTKEYSINSLOT", "0").text();
    }

    @Test
    void replicasDeleteTheSameKeys() throws IOException {
        try (Connection primary = Connection.to(cluster.node(0).port());
                Connection replica = Connection.to(cluster.node(2).port());
                Connection stranger = Connection.to(cluster.node(1).port())) {
            fill(primary);
            String other = primary.ask("CLUSTER", "KEYSLOT", OTHER).text();
            assertThat(primary.ask("SET", OTHER, "stays").text()).isEqualTo("OK");
            assertThat(replica.ask("CLUSTER", "FLUSHSLOT", "0").text()).startsWith("READONLY ");
            assertThat(stranger.ask("CLUSTER", "FLUSHSLOT", "0").text()).startsWith("MOVED 0 ");
            assertThat(primary.ask("CLUSTER", "FLUSHSLOT", "0", "SYNC").text()).isEqualTo("OK");
            assertThat(count(primary)).isEqualTo("0");
            assertThat(primary.ask("WAIT", "1", "0").text()).isEqualTo("1");
            assertThat(count(replica)).isEqualTo("0");
            assertThat(replica.ask("CLUSTER", "COUNTKEYSINSLOT", other).text()).isEqualTo("1");
        }
    }

    @Test
    void otherClientsAreServedMeanwhile() throws IOException {
        try (Connection primary = Connection.to(cluster.node(0).port()); Connection other = Connection.to(cluster.node(0).port())) {
            await().until(() -> {
                fill(primary);
                CompletableFuture<Frame> flush = CompletableFuture.supplyAsync(() -> primary.ask("CLUSTER", "FLUSHSLOT", "0"));
                Set<String> seen = new HashSet<>();
                String left;
                do {
                    left = count(other);
                    seen.add(left);
                } while (!left.equals("0"));
                assertThat(flush.join().text()).isEqualTo("OK");
                return seen.size() > 2;
            });
        }
    }

    @Test
    void subscribersHearOfEachKey() throws IOException {
        try (Connection primary = Connection.to(cluster.node(0).port()); Connection subscriber = Connection.to(cluster.node(0).port())) {
            assertThat(primary.ask("CONFIG", "SET", "notify-keyspace-events", "Eg").text()).isEqualTo("OK");
            primary.ask("SET", TAG + "a", "value");
            subscriber.ask("SUBSCRIBE", "__keyevent@0__:del");
            assertThat(primary.ask("CLUSTER", "FLUSHSLOT", "0").text()).isEqualTo("OK");
            assertThat(subscriber.ask("PING").items()).extracting(Frame::text).containsExactly("message", "__keyevent@0__:del", TAG + "a");
            assertThat(primary.ask("CONFIG", "SET", "notify-keyspace-events", "").text()).isEqualTo("OK");
            assertThat(count(primary)).isEqualTo("0");
        }
    }

    private static int messages(Connection subscriber) {
        subscriber.request("PING");
        int count = 0;
        while (subscriber.frame().items().getFirst().text().equals("message")) {
            count++;
        }
        return count;
    }

    @Simulated
    @Tag("system")
    void whatIsDeletedDoesNotComeBackWithAMove() throws IOException {
        try (EmbeddedCluster own = EmbeddedCluster.startWithReplicas(2, 1, "--notify-keyspace-events", "Eg")) {
            for (int i = 0; i < 6; i++) {
                EmbeddedNode source = own.node(i % 2);
                EmbeddedNode target = own.node(1 - i % 2);
                try (Connection from = Connection.to(source.port()); Connection to = Connection.to(target.port());
                        Connection subscriber = Connection.to(source.port())) {
                    fill(from);
                    subscriber.ask("SUBSCRIBE", "__keyevent@0__:del");
                    String[] request = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex()};
                    await().until(() -> from.ask(request).text(), "OK"::equals);
                    // The moments lie before, in and behind the hand-over.
                    await().pollDelay(Duration.ofMillis(4L * i)).until(() -> true);
                    Frame answer = from.ask("CLUSTER", "FLUSHSLOT", "0");
                    await().until(() -> target.view().isMine(0));
                    if (answer.isError()) {
                        assertThat(answer.text()).startsWith("MOVED 0 ");
                        // the slot may have left between two steps of the deletion
                        assertThat(count(to)).isEqualTo(Integer.toString(KEYS - messages(subscriber)));
                        assertThat(to.ask("CLUSTER", "FLUSHSLOT", "0").text()).isEqualTo("OK");
                    }
                    assertThat(count(to)).isEqualTo("0");
                    await().until(() -> source.view().owner(0).id().equals(target.id()));
                }
            }
        }
    }
}
