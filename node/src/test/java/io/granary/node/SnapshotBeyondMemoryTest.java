package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.CliText;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** How a replica with a memory limit takes a full sync. Its old data have 8 MB, and the new ones 12 MB. */
@Tag("system")
class SnapshotBeyondMemoryTest {

    private static final String BESIDE = "Loading DB in memory, beside the old data";
    private static final String BY_FILE = "Flushing old data";

    private TestNode primary;
    private TestNode replica;

    private void follow(String limit, String load) {
        primary = TestNode.start("--repl-diskless-sync-delay", "0", "--rdbcompression", "no", "--enable-debug-command", "yes");
        replica = TestNode.start("--memory-limit", limit, "--repl-diskless-load", load, "--key-load-delay", "10000",
                "--enable-debug-command", "yes");
        assertThat(ask(primary, "DEBUG", "POPULATE", "96", "new", "130000")).isEqualTo("OK");
        assertThat(ask(replica, "DEBUG", "POPULATE", "64", "old", "130000")).isEqualTo("OK");
        ask(replica, "REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
    }

    @AfterEach
    void stop() {
        replica.close();
        primary.close();
    }

    private static String ask(TestNode node, String... words) {
        try (Connection connection = node.connect()) {
            return CliText.of(connection.ask(words));
        }
    }

    private void limit(String bytes) {
        assertThat(ask(replica, "CONFIG", "SET", "memory-limit", bytes)).isEqualTo("OK");
    }

    private void awaitLogged(String text) {
        await().untilAsserted(() -> assertThat(replica.log()).contains(text));
    }

    private void awaitNewData() {
        await().untilAsserted(() -> assertThat(ask(replica, "DBSIZE")).as(replica.log()).isEqualTo("(integer) 96"));
    }

    @Simulated
    void withRoomForBothItLoadsBesideTheOldData() {
        follow("32mb", "auto");
        awaitNewData();
        assertThat(replica.log()).contains(BESIDE).doesNotContain(BY_FILE);
    }

    @Simulated
    void withRoomForOneItUsesAFileAtTheFirstAttempt() {
        follow("18mb", "auto");
        awaitNewData();
        assertThat(replica.log()).contains(BY_FILE).doesNotContain(BESIDE);
    }

    @Simulated
    void aLoadThatRunsOutOfRoomIsRepeatedThroughAFile() {
        follow("32mb", "auto");
        awaitLogged(BESIDE);
        limit("18mb");
        awaitLogged("does not fit beside the old data");
        limit("32mb");
        awaitNewData();
        assertThat(replica.log()).contains(BY_FILE);
    }

    @Simulated
    void withoutRoomItKeepsItsDataAndSaysWhy() {
        follow("11mb", "auto");
        awaitLogged("do not fit into the memory of this node; the data stay as they are");
        assertThat(ask(replica, "PROBLEMS")).contains("do not fit into the memory");
        assertThat(ask(replica, "DBSIZE")).isEqualTo("(integer) 64");
        limit("18mb");
        awaitNewData();
    }

    @Simulated
    void swapdbNeverUsesAFile() {
        follow("14mb", "swapdb");
        awaitLogged("does not fit beside the old data");
        await().until(() -> ask(replica, "PROBLEMS").contains("swapdb allows no file"));
        assertThat(ask(replica, "DBSIZE")).isEqualTo("(integer) 64");
    }
}
