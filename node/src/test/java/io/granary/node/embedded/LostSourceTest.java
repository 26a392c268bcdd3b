package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A slot import whose source is too early, or gives it up at any moment. */
final class LostSourceTest {

    /** Much less than repl-timeout, after which every import without a source ends. */
    private static final Duration SOON = Duration.ofSeconds(10);

    private EmbeddedCluster cluster;
    private Connection source;
    private Connection target;

    /** All clients of a node share one event loop, so a command can keep it busy. */
    @BeforeEach
    void start() throws IOException {
        cluster = EmbeddedCluster.start(3, "--io-threads", "1", "--enable-debug-command", "yes");
        source = Connection.to(cluster.node(0).port());
        target = Connection.to(cluster.node(1).port());
    }

    @AfterEach
    void stop() {
        source.close();
        target.close();
        cluster.close();
    }

    /** A field of a task, or an empty text if the node does not know the task. */
    private static String field(Connection client, String id, String name) {
        return client.ask("CLUSTER", "MIGRATION", "STATUS", "ID", id).items().stream().map(task -> field(task, name))
                .findFirst().orElse("");
    }

    private static String field(Frame task, String name) {
        List<String> fields = task.items().stream().map(Frame::text).toList();
        return fields.get(fields.indexOf(name) + 1);
    }

    private static void awaitEnd(Connection client, String id, String state) {
        await().atMost(SOON).until(() -> !field(client, id, "end_time").equals("0"));
        assertThat(field(client, id, "state")).isEqualTo(state);
    }

    private static List<byte[]> request(String... words) {
        return Stream.of(words).map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList();
    }

    /** Asks the target to import a slot, as a source does. The answer fails if the connection closes before. */
    private CompletableFuture<Frame> begin(Connection connection, EmbeddedNode from, String id, String slot) {
        return CompletableFuture.supplyAsync(() -> connection.ask(
                "CLUSTER", "SYNCSLOTS", "BEGIN", "SOURCE", from.id().hex(), "NAME", id, "SLOTSRANGE", slot, slot));
    }

    /**
     * The target prepares while writes are paused. When the pause ends, the connection is closing, but its event loop is busy. So the
     * target is ready to answer before the event loop has noticed the end of the connection.
     */
    @Simulated
    void anImportEndsIfItsConnectionClosesJustBeforeTheAnswer() throws IOException {
        String id = "a".repeat(40);
        try (Connection lost = Connection.to(cluster.node(1).port())) {
            String client = lost.ask("CLIENT", "ID").text();
            target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            CompletableFuture<Frame> answer = begin(lost, cluster.node(0), id, "1");
            await().until(() -> field(target, id, "state").equals("syncslots-reply"));
            // in one transaction, because the event loop must not run anything else meanwhile
            List<Frame> replies = target.askAll(List.of(
                    request("MULTI"),
                    request("CLIENT", "KILL", "ID", client),
                    request("CLIENT", "UNPAUSE"),
                    request("DEBUG", "SLEEP", "1"),
                    request("EXEC")));
            assertThat(replies.getLast().items()).extracting(Frame::text).containsExactly("1", "OK", "OK");
            assertThat(answer).failsWithin(SOON);
        }
        awaitEnd(target, id, "failed");
    }

    /** A target without an answer does not hold up the end. */
    @Simulated
    @Tag("system")
    void anExportCanBeCancelledWhileItsTargetDoesNotAnswer() {
        target.ask("CLIENT", "PAUSE", "60000", "WRITE");
        try {
            String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", "3", "3").text();
            await().until(() -> field(source, id, "state").equals("syncslots-reply")
                    || field(target, id, "state").equals("syncslots-reply"));
            assertThat(source.ask("CLUSTER", "MIGRATION", "CANCEL", "ID", id).text()).isEqualTo("1");
            awaitEnd(source, id, "canceled");
        } finally {
            target.ask("CLIENT", "UNPAUSE");
        }
    }

    /** After a failover, the target may hear of the new owner later than the client that begins the move. */
    @Simulated
    @Tag("system")
    void anImportBeginsWhenTheTargetKnowsTheOwner() throws IOException {
        String id = "c".repeat(40);
        String slot = "4";
        String next = cluster.node(2).id().hex();
        try (Connection early = Connection.to(cluster.node(1).port()); Connection owner = Connection.to(cluster.node(2).port())) {
            CompletableFuture<Frame> answer = begin(early, cluster.node(2), id, slot);
            await().until(() -> answer.isDone() || target.ask("INFO", "clients").text().contains("blocked_clients:1"));
            owner.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.node(0).id().hex());
            for (Connection node : List.of(owner, source)) {
                assertThat(node.ask("CLUSTER", "SETSLOT", slot, "NODE", next).text()).isEqualTo("OK");
            }
            assertThat(answer).succeedsWithin(SOON).extracting(Frame::text).asString().startsWith("OK");
        }
        awaitEnd(target, id, "failed");
    }

    /** A source runs four exports at a time. Another one that waits for its turn can be cancelled, too. */
    @Simulated
    @Tag("system")
    void anImportEndsIfItIsCancelledBeforeItsTurnAtTheSource() {
        SlotTags tags = new SlotTags();
        source.ask("CONFIG", "SET", "rdb-key-save-delay", "60000000");
        try {
            for (int i = 10; i < 14; i++) {
                String slot = Integer.toString(i);
                source.ask("SET", "{" + tags.of(i) + "}", "value");
                assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster.node(2).id().hex()).text())
                        .isEqualTo("OK");
            }
            String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", "14", "14").text();
            await().until(() -> field(source, id, "state").equals("connecting"));
            assertThat(source.ask("CLUSTER", "MIGRATION", "CANCEL", "ID", id).text()).isEqualTo("1");
            awaitEnd(source, id, "canceled");
            awaitEnd(target, id, "failed");
        } finally {
            source.ask("CLUSTER", "CANCELSLOTMIGRATIONS");
            source.ask("CONFIG", "SET", "rdb-key-save-delay", "0");
        }
    }

    /** The first node needs a greater epoch to take slots from the last one, and a majority has to permit it. */
    @Simulated
    @Tag("system")
    void slotsCanBeImportedAfterAnImportWithoutAMajority() throws IOException {
        String slot = "16000";
        String refused = "b".repeat(40);
        try (Connection first = Connection.to(cluster.node(0).port())) {
            first.ask("CONFIG", "SET", "repl-timeout", "4");
            cluster.node(1).pause();
            cluster.node(2).pause();
            try {
                assertThat(begin(first, cluster.node(2), refused, slot)).succeedsWithin(SOON)
                        .extracting(Frame::text).isEqualTo("ERR no majority of masters has answered");
            } finally {
                cluster.node(1).resume();
                cluster.node(2).resume();
            }
            awaitEnd(first, refused, "failed");
            awaitEnd(first, first.ask("CLUSTER", "MIGRATION", "IMPORT", slot, slot).text(), "completed");
        }
    }

    /** At any moment, also while the slots change their owner. */
    @Simulated
    @Tag("system")
    void onlyMigrationsThatEndAsCancelledAreCounted() throws InterruptedException {
        for (int i = 0; i < 40; i++) {
            Connection asked = i % 2 == 0 ? target : source;
            String slot = Integer.toString(100 + i);
            String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", slot, slot).text();
            await().pollInterval(Duration.ofNanos(100_000)).until(() -> !field(asked, id, "state").isEmpty());
            // a migration of an empty slot takes between one and some dozen milliseconds
            TimeUnit.MICROSECONDS.sleep(50L * i * i);
            String cancelled = asked.ask("CLUSTER", "MIGRATION", "CANCEL", "ID", id).text();
            await().atMost(SOON).until(() -> Stream.of(asked, target).noneMatch(node -> field(node, id, "end_time").equals("0")));
            assertThat(field(asked, id, "state").equals("canceled") ? "1" : "0").as("migration %d", i).isEqualTo(cancelled);
        }
    }
}
