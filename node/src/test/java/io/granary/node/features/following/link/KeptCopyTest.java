package io.granary.node.features.following.link;

import static io.granary.node.features.following.link.SourceNode.status;
import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.features.following.SlotMoves;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Whatever happens to the followed server, the cluster keeps its keys until it has all new ones, and takes over only with all of them. */
@Tag("system")
class KeptCopyTest {

    private static final int KEYS = 20;
    private static final String HELD = "\"held\":true";

    private EmbeddedCluster server;
    private EmbeddedNode source;
    private EmbeddedCluster cluster;
    private EmbeddedNode runner;

    private static EmbeddedCluster server(String... directives) {
        return EmbeddedCluster.unformed(1, Stream.concat(
                Stream.of("--cluster-enabled", "no", "--save", "", "--repl-diskless-sync-delay", "0"), Stream.of(directives))
                .toArray(String[]::new));
    }

    private void follow(String... directivesOfSource) {
        server = server(directivesOfSource);
        source = server.node(0);
        IntStream.range(0, KEYS).forEach(i -> ask(source, "SET", "key:" + i, "value"));
        followSource();
    }

    private void followSource() {
        cluster = EmbeddedCluster.start(1, "--appendonly", "yes");
        runner = cluster.node(0);
        ask(runner, "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port()));
        awaitStatus("\"phase\":\"following\"", "\"incomplete\":false");
    }

    @AfterEach
    void stop() {
        cluster.close();
        server.close();
    }

    private static void soon(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(200)).untilAsserted(assertion);
    }

    private void awaitStatus(String... parts) {
        soon(() -> assertThat(status(runner)).contains(parts));
    }

    private long copiedKeys() {
        return IntStream.range(0, KEYS).filter(i -> ask(runner, "EXISTS", "key:" + i).equals("1")).count();
    }

    private void requireFollowing() {
        ask(source, "SET", "later", "value");
        soon(() -> assertThat(ask(runner, "EXISTS", "later")).isEqualTo("1"));
    }

    private void inDatabase(int database, String... request) {
        try (Connection wire = Connection.raw(source.port())) {
            wire.request("SELECT", Integer.toString(database)).frame();
            assertThat(wire.request(request).frame().isError()).isFalse();
        }
    }

    @Simulated
    void aServerThatRestartsEmptyReplacesTheKeysOnlyIfTheOperatorSaysSo() {
        follow();
        assertThat(ask(runner, "CLUSTER", "FOLLOW", "COPYAGAIN")).isEqualTo("0");
        source.stop();
        source.start();
        awaitStatus(HELD, "--copy-again");
        assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER", "STOPPED")).contains("has restarted or failed over");

        runner.stop();
        runner.start();
        awaitStatus(HELD);
        assertThat(copiedKeys()).isEqualTo(KEYS);
        assertThat(ask(source, "INFO", "stats")).contains("sync_full:0");

        assertThat(ask(runner, "CLUSTER", "FOLLOW", "COPYAGAIN")).isEqualTo("1");
        requireFollowing();
        assertThat(copiedKeys()).isZero();
    }

    /** As with pods without volumes: only the first address leads to the new cluster. */
    @Simulated
    void aClusterThatIsCreatedAnewReplacesTheKeysOnlyIfTheOperatorSaysSo() {
        server = EmbeddedCluster.start(2, "--repl-diskless-sync-delay", "0");
        source = server.node(0);
        server.nodes().forEach(node -> IntStream.range(0, KEYS).forEach(i -> ask(node, "SET", "key:" + i, "value")));
        followSource();
        soon(() -> assertThat(copiedKeys()).isEqualTo(KEYS));
        soon(() -> assertThat(status(runner)).doesNotContain("\"phase\":\"copying\""));

        server.node(1).stop();
        ask(source, "FLUSHALL");
        ask(source, "CLUSTER", "RESET", "HARD");
        ask(source, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        await().during(Duration.ofSeconds(5)).atMost(Duration.ofSeconds(10)).pollInterval(Duration.ofSeconds(1))
                .until(() -> copiedKeys() > 0);
        awaitStatus(HELD, "--copy-again");
        long kept = copiedKeys();

        runner.stop();
        runner.start();
        awaitStatus(HELD, "no longer has " + server.node(1).address());
        assertThat(copiedKeys()).isEqualTo(kept);

        assertThat(ask(runner, "CLUSTER", "FOLLOW", "COPYAGAIN")).isNotEqualTo("0");
        requireFollowing();
        soon(() -> assertThat(copiedKeys()).isZero());
    }

    /** In about half of the plays, the runner stops within its first second. */
    @Simulated(seeds = 4)
    void aSlotKeepsItsKeysIfItsPrimaryLosesThemAndItMovesWhileNobodyFollows() throws IOException {
        String key = new SlotTags().of(0);
        server = EmbeddedCluster.start(2, "--save", "", "--repl-diskless-sync-delay", "0");
        source = server.node(0);
        ask(source, "SET", key, "only copy");
        followSource();
        soon(() -> assertThat(ask(runner, "EXISTS", key)).isEqualTo("1"));
        soon(() -> assertThat(status(runner)).doesNotContain("\"phase\":\"copying\""));

        runner.stop();
        source.stop();
        source.start();
        soon(() -> assertThat(ask(source, "EXISTS", key)).isEqualTo("0"));
        SlotMoves.move(source, server.node(1), 0, 0);
        runner.start();
        awaitStatus(HELD, "--copy-again");
        await().during(Duration.ofSeconds(4)).atMost(Duration.ofSeconds(6)).until(() -> ask(runner, "EXISTS", key), "1"::equals);

        assertThat(ask(runner, "CLUSTER", "FOLLOW", "COPYAGAIN")).isNotEqualTo("0");
        soon(() -> assertThat(ask(runner, "EXISTS", key)).isEqualTo("0"));
    }

    @Simulated
    void theKeysStayIfTheServerEndsDuringANewSnapshot() {
        follow();
        ask(source, "CONFIG", "SET", "rdb-key-save-delay", "1000000");
        ask(source, "SWAPDB", "0", "0");
        awaitStatus("\"newCopies\":1");
        await().during(Duration.ofSeconds(3)).atMost(Duration.ofSeconds(5)).pollInterval(Duration.ofMillis(500))
                .until(() -> copiedKeys() == KEYS);
        assertThat(status(runner)).contains("\"phase\":\"copying\"", "\"incomplete\":false");

        source.stop();
        source.start();
        awaitStatus(HELD);
        assertThat(copiedKeys()).isEqualTo(KEYS);
    }

    @Simulated
    void emptyDatabasesThatTheClusterLacksDoNotMatter() {
        follow();
        inDatabase(5, "FLUSHDB");
        inDatabase(5, "SWAPDB", "5", "6");
        requireFollowing();
        assertThat(copiedKeys()).isEqualTo(KEYS);

        inDatabase(5, "FLUSHALL");
        soon(() -> assertThat(copiedKeys()).isZero());
        assertThat(status(runner)).contains("\"newCopies\":0");
    }

    @Simulated
    void aKeyInSuchADatabaseStopsTheFollowingOnlyUntilItIsDeleted() {
        follow();
        inDatabase(5, "SET", "cached", "value");
        awaitStatus("the source has keys in database 5");
        assertThat(copiedKeys()).isEqualTo(KEYS);

        inDatabase(5, "DEL", "cached");
        requireFollowing();
    }

    @Simulated
    void aPromotedReplicaPreventsTheTakeOverAlsoAfterItWasForgotten() {
        follow();
        try (EmbeddedCluster other = server("--replicaof", "127.0.0.1 " + source.port())) {
            EmbeddedNode replica = other.node(0);
            String link = new String(ReservedNames.link(FollowPlan.CLUSTER_HOME), StandardCharsets.US_ASCII);
            soon(() -> {
                // the cluster stores the servers of the source together with the next change
                ask(source, "INCR", "counter");
                assertThat(ask(runner, "HGET", link, "servers")).contains(replica.address());
            });
            soon(() -> assertThat(ask(replica, "INFO", "replication")).contains("master_link_status:up"));
            ask(replica, "REPLICAOF", "NO", "ONE");
            assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER", "STOPPED")).contains("two primaries", replica.address());

            await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofSeconds(10)).untilAsserted(
                    () -> assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("is a primary now", "--writers-stopped"));
        }
    }

    @Simulated
    void stoppedWritersNeedNeitherAPauseNorATransaction() {
        follow("--rename-command", "CLIENT", "", "--rename-command", "MULTI", "");
        assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER")).contains("cannot let writes wait", "--writers-stopped");

        ask(source, "SET", "last", "value");
        assertThat(ask(runner, "CLUSTER", "FOLLOW", "TAKEOVER", "STOPPED")).contains("\"waitedMs\"");
        assertThat(ask(runner, "GETSET", "last", "new")).isEqualTo("value");
    }
}
