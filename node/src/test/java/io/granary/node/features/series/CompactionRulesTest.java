package io.granary.node.features.series;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A write to a source series changes a destination that it does not name. Everything that observes keys must see this. */
@SuppressWarnings("NullAway.Init") // each test calls start
class CompactionRulesTest {

    private static final String BUCKET = "1) 1) (integer) 0\n   2) 5";

    private TestNode node;
    private Connection writer;
    private Connection observer;

    private void start(String... directives) throws IOException {
        node = TestNode.start(directives);
        writer = Connection.to(node.port());
        observer = Connection.to(node.port());
        run(writer, "TS.CREATE raw", "TS.CREATE sums", "TS.CREATERULE raw sums AGGREGATION sum 10", "TS.ADD raw 1 5");
    }

    @AfterEach
    void stop() {
        writer.close();
        observer.close();
        node.close();
    }

    private static void run(Connection client, String... requests) {
        for (String request : requests) {
            Frame reply = client.ask(request.split(" "));
            assertThat(reply.isError()).as("%s: %s", request, reply).isFalse();
        }
    }

    private void block(String request) {
        observer.request(request.split(" "));
        await().until(() -> writer.cli("INFO", "clients").contains("blocked_clients:1"));
    }

    @Test
    void aRuleWithoutADestinationIsLogged() throws IOException {
        start();
        run(writer, "DEL sums", "TS.ADD raw 10 1");
        await().untilAsserted(() -> assertThat(node.log()).contains("were dropped: 1, such as \"raw\" -> \"sums\""));
    }

    @Test
    void aRuleThatThePolicySkipsIsLogged() throws IOException {
        start("--ts-compaction-policy", "max:1m:0");
        run(writer, "SET new_MAX_1 taken", "TS.ADD new 1 1");
        await().untilAsserted(() -> assertThat(node.log()).contains("were dropped: 1, such as \"new\" -> \"new_MAX_1\""));
    }

    @Test
    void watchSeesTheDestination() throws IOException {
        start();
        run(observer, "WATCH sums", "MULTI", "PING");
        run(writer, "TS.ADD raw 10 1");
        assertThat(observer.cli("EXEC")).isEqualTo("(nil)");
    }

    @Test
    void trackingSeesTheDestinationAfterALateSample() throws IOException {
        start();
        run(writer, "TS.ADD raw 10 1");
        run(observer, "HELLO 3", "CLIENT TRACKING ON", "TS.GET sums");
        run(writer, "TS.ADD raw 2 1");
        assertThat(observer.reply()).contains("invalidate", "sums");
    }

    @Test
    void subscribersSeeTheDestination() throws IOException {
        start("--notify-keyspace-events", "Kd");
        run(observer, "SUBSCRIBE __keyspace@0__:sums");
        run(writer, "TS.ADD raw 10 1");
        assertThat(observer.reply()).contains("ts.add:dest");
    }

    @Test
    void aRefusedSampleAlsoHasAnEvent() throws IOException {
        start("--notify-keyspace-events", "Kd");
        run(observer, "SUBSCRIBE __keyspace@0__:raw");
        assertThat(writer.cli("TS.MADD", "raw", "1", "6")).contains("BLOCK");
        assertThat(writer.cli("TS.ADD", "raw", "1", "6")).contains("BLOCK");
        run(writer, "TS.DEL raw 1 1");
        assertThat(observer.reply()).contains("ts.add");
        assertThat(observer.reply()).contains("ts.add");
        assertThat(observer.reply()).contains("ts.del");
    }

    @Test
    void aFullNodeAcceptsTheCommandsThatShrinkASeries() throws IOException {
        start();
        run(writer, "TS.MADD raw 10 1 raw 20 1 raw 30 1 raw 40 1", "CONFIG SET maxmemory 1");
        assertThat(writer.cli("TS.ALTER", "raw", "RETENTION", "1", "LABELS", "a", "b")).contains("OOM");
        run(writer, "TS.ALTER raw RETENTION 35", "MULTI", "TS.ALTER raw RETENTION 25", "EXEC");
        assertThat(writer.cli("EVAL", "return redis.call('TS.ALTER', 'raw', 'RETENTION', 15)", "0")).isEqualTo("OK");
        run(writer, "TS.DEL raw 40 40", "TS.DELETERULE raw sums");
        assertThat(writer.ask("TS.RANGE", "raw", "-", "+").items()).hasSize(1);
    }

    @Test
    void aUserOfAClusterCanBeDefinedWithoutClusterMode() throws IOException {
        start();
        run(writer, "ACL SETUSER dashboard on nopass +timeseries.REFRESHCLUSTER");
    }

    @Test
    void aBlockedReadWakesForACompactionAndForARemoval() throws IOException {
        start();
        block("TS.READ sums $ BLOCK 0 1");
        run(writer, "TS.ADD raw 10 1");
        assertThat(observer.reply()).isEqualTo(BUCKET);
        block("TS.READ sums $ BLOCK 0 1");
        run(writer, "DEL sums");
        assertThat(observer.reply()).isEqualTo("(empty array)");
    }

    @Test
    void aBlockedReadWaitsForItsCountOrItsTimeout() throws IOException {
        start();
        block("TS.READ raw + BLOCK 0 3");
        run(writer, "TS.ADD raw 2 0", "TS.ADD raw 10 0");
        assertThat(observer.frame().items()).hasSize(3);
        assertThat(observer.cli("TS.READ", "sums", "0", "BLOCK", "1", "2")).isEqualTo(BUCKET);
        assertThat(observer.cli("TS.READ", "none", "0", "BLOCK", "1", "1")).isEqualTo("(empty array)");
        assertThat(observer.cli("EVAL", "return redis.call('TS.READ', 'sums', 0, 'BLOCK', 1, 2)", "0")).contains("is not allowed inside");
    }

    @Test
    void aUserWithoutAccessToTheDestinationKeepsTheRuleWorking() throws IOException {
        start();
        run(writer, "ACL SETUSER device on nopass ~raw +@all", "AUTH device x", "TS.ADD raw 10 1");
        assertThat(writer.cli("TS.DELETERULE", "raw", "sums")).contains("NOPERM");
        assertThat(observer.cli("TS.RANGE", "sums", "-", "+")).isEqualTo(BUCKET);
    }

    @Test
    void aFullMemoryGroupOfTheDestinationRefusesTheWrite() throws IOException {
        start("--memory-group", "aggregates pattern sums* limit 1mb policy noeviction");
        writer.ask("SET", "sums:ballast", "x".repeat(900_000));
        writer.ask("APPEND", "sums:ballast", "x".repeat(200_000));
        assertThat(writer.cli("TS.ADD", "raw", "10", "1")).contains("OOM");
        run(writer, "TS.ADD other 10 1", "DEL sums:ballast", "TS.ADD raw 10 1");
    }

    @Test
    void restoreKeepsTheRulesOnlyUnderTheSameName() throws IOException {
        start();
        List<Frame> payloads = List.of(writer.ask("DUMP", "raw"), writer.ask("DUMP", "sums"));
        run(writer, "FLUSHALL");
        restore("sums", payloads.getLast());
        restore("copy", payloads.getFirst());
        restore("raw", payloads.getFirst());
        run(writer, "TS.ADD copy 2 100", "TS.ADD copy 10 1", "TS.ADD raw 10 1");
        assertThat(writer.cli("TS.RANGE", "sums", "-", "+")).isEqualTo(BUCKET);
    }

    private void restore(String key, Frame payload) {
        List<byte[]> request = new ArrayList<>(ClusterConnection.request("RESTORE", key, "0"));
        request.add(((Frame.Bulk) payload).bytes());
        assertThat(writer.ask(request).text()).isEqualTo("OK");
    }

    @Test
    void thePolicyCreatesRulesForNewSeries() throws IOException {
        start();
        assertThat(writer.cli("CONFIG", "SET", "ts-compaction-policy", "sum:10")).contains("aggregator:bucketDuration");
        run(writer, "CONFIG SET ts-compaction-policy sum:10m:0", "TS.ADD new 1 5", "TS.ADD new 10 1");
        assertThat(writer.cli("TS.RANGE", "new_SUM_10", "-", "+")).isEqualTo(BUCKET);
    }
}
