package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** CLUSTER MIGRATION: an operator asks the target for slots. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RequestedImportTest {

    private static final int KEYS = 300;

    private EmbeddedCluster cluster;
    private Connection source;
    private Connection target;

    @BeforeAll
    void start() throws IOException {
        cluster = EmbeddedCluster.start(2);
        source = Connection.to(cluster.node(0).port());
        target = Connection.to(cluster.node(1).port());
    }

    @AfterAll
    void stop() {
        source.close();
        target.close();
        cluster.close();
    }

    private static Map<String, String> task(Connection client, String id) {
        List<Frame> tasks = client.ask("CLUSTER", "MIGRATION", "STATUS", "ID", id).items();
        assertThat(tasks).hasSize(1);
        List<Frame> fields = tasks.getFirst().items();
        Map<String, String> byName = new HashMap<>();
        for (int i = 0; i < fields.size(); i += 2) {
            byName.put(fields.get(i).text(), fields.get(i + 1).text());
        }
        return byName;
    }

    private void fill(String tag) {
        for (int i = 0; i < KEYS; i++) {
            assertThat(source.ask("SET", tag + i, "value").text()).isEqualTo("OK");
        }
    }

    /** An operator first tells all nodes with what they log in to each other, and then lets them require it. */
    @Test
    void slotsMoveBetweenTheTwoStepsOfAFirstPassword() {
        for (String password : List.of("secret", "")) {
            assertThat(source.ask("CONFIG", "SET", "masterauth", password).text()).isEqualTo("OK");
            assertThat(target.ask("CONFIG", "SET", "masterauth", password).text()).isEqualTo("OK");
            String slot = password.isEmpty() ? "11" : "10";
            String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", slot, slot).text();
            await().until(() -> task(target, id).get("state").equals("completed"));
        }
    }

    @Test
    void theTargetGetsTheSlotsWithTheirKeys() {
        fill("{06S}");
        String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", "0", "0", "3", "4").text();
        assertThat(id).matches("[0-9a-f]{40}");
        await().until(() -> task(target, id).get("state").equals("completed"));
        assertThat(task(target, id)).containsEntry("operation", "import").containsEntry("slots", "0-0 3-4")
                .containsEntry("source", cluster.node(0).id().hex()).containsEntry("dest", cluster.node(1).id().hex())
                .containsEntry("last_error", "").hasSize(12);
        await().until(() -> task(source, id).get("state").equals("completed"));
        assertThat(task(source, id)).containsEntry("operation", "migrate");
        assertThat(target.ask("CLUSTER", "COUNTKEYSINSLOT", "0").text()).isEqualTo(Integer.toString(KEYS));
        assertThat(target.ask("CLUSTER", "MIGRATION", "IMPORT", "0", "0").text())
                .isEqualTo("ERR this node is already the owner of the slot range");
    }

    @Test
    void aCancelledImportLeavesTheSlotsAtTheSource() {
        fill("{Qi}");
        source.ask("CONFIG", "SET", "rdb-key-save-delay", "100000");
        String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", "1", "1").text();
        assertThat(target.ask("CLUSTER", "MIGRATION", "IMPORT", "2", "2").text())
                .isEqualTo("ERR another ASM task is already in progress");
        await().until(() -> task(target, id).get("state").equals("accumulate-buffer"));
        assertThat(target.ask("CLUSTER", "MIGRATION", "CANCEL", "ID", "x").text()).isEqualTo("0");
        assertThat(target.ask("CLUSTER", "MIGRATION", "CANCEL", "ID", id).text()).isEqualTo("1");
        await().until(() -> task(target, id).get("state").equals("canceled"));
        source.ask("CONFIG", "SET", "rdb-key-save-delay", "0");
        await().until(() -> task(source, id).get("state").equals("failed"));
        assertThat(source.ask("SET", "{Qi}", "after").text()).isEqualTo("OK");
        assertThat(source.ask("CLUSTER", "COUNTKEYSINSLOT", "1").text()).isEqualTo(Integer.toString(KEYS + 1));
        assertThat(target.ask("CLUSTER", "COUNTKEYSINSLOT", "1").text()).isEqualTo("0");
    }

    /** The target would wait for ever for the source to begin an import that has ended long ago. */
    @Test
    void anImportThatTheLogHasForgottenIsNotInProgress() {
        String id = target.ask("CLUSTER", "MIGRATION", "IMPORT", "20", "20").text();
        await().until(() -> task(target, id).get("state").equals("completed"));
        target.ask("CONFIG", "SET", "cluster-slot-migration-log-max-len", "0");
        assertThat(target.ask("CLUSTER", "MIGRATION", "STATUS", "ID", id).items()).isEmpty();
        String next = target.ask("CLUSTER", "MIGRATION", "IMPORT", "21", "21").text();
        assertThat(next).matches("[0-9a-f]{40}");
        await().until(() -> task(target, next).get("state").equals("completed"));
        target.ask("CONFIG", "SET", "cluster-slot-migration-log-max-len", "1000");
    }

    /** A source runs four exports at a time, so a request may wait for long. */
    @Test
    @Tag("system")
    void aNodeStopsWhileTheSourceHasNotBegunItsImport() throws IOException {
        SlotTags tags = new SlotTags();
        try (EmbeddedCluster three = EmbeddedCluster.start(3);
                Connection from = Connection.to(three.node(0).port()); Connection to = Connection.to(three.node(1).port())) {
            from.ask("CONFIG", "SET", "rdb-key-save-delay", "60000000");
            for (int i = 0; i < 4; i++) {
                String slot = Integer.toString(i);
                from.ask("SET", "{" + tags.of(i) + "}", "value");
                assertThat(from.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", three.node(2).id().hex()).text())
                        .isEqualTo("OK");
            }
            String id = to.ask("CLUSTER", "MIGRATION", "IMPORT", "4", "4").text();
            await().until(() -> from.ask("CLUSTER", "MIGRATION", "STATUS", "ID", id).items().size() == 1);
            CompletableFuture<Void> end = CompletableFuture.runAsync(three.node(1)::stop);
            try {
                assertThat(end).succeedsWithin(Duration.ofSeconds(10));
            } finally {
                from.ask("CLUSTER", "CANCELSLOTMIGRATIONS");
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            IMPORT 1                ; ERR wrong number of arguments for 'cluster|migration' command
            IMPORT 2 1              ; ERR start slot number 2 is greater than end slot number 1
            IMPORT 1 5 5 6          ; ERR Slot 5 specified multiple times
            IMPORT 1 16384          ; ERR Invalid or out of range slot
            IMPORT 5 9000           ; ERR slots belong to different source nodes
            CANCEL 1                ; ERR unknown argument
            CANCEL ID               ; ERR wrong number of arguments for 'cluster|migration' command
            EXPORT ALL              ; ERR unknown argument
            """)
    void invalidRequestsAreRefusedInRedissWords(String request, String error) {
        assertThat(target.ask(("CLUSTER MIGRATION " + request).split(" ")).text()).isEqualTo(error);
    }
}
