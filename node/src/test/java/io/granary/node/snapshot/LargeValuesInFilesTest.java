package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.node.slotmigration.LargeValue;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** The types that a snapshot writes or loads in a way of their own if a value is large. */
@Tag("system")
class LargeValuesInFilesTest {

    private static final int VALUE_BYTES = 2_500_000;
    private static final List<LargeValue> VALUES =
            List.of(LargeValue.STRING, LargeValue.BITMAP, LargeValue.JSON, LargeValue.TOP_K, LargeValue.STREAM);

    private static EmbeddedCluster start(String... directives) throws IOException {
        EmbeddedCluster cluster = EmbeddedCluster.start(1, directives);
        try (Connection node = Connection.to(cluster.node(0).port())) {
            VALUES.forEach(value -> value.create(node, value.name(), VALUE_BYTES));
            node.ask("BLESS", "SET", LargeValue.STRING.name(), "NO-EVICT");
        }
        return cluster;
    }

    private static String persistence(Connection node) {
        return node.ask("INFO", "persistence").text();
    }

    @Simulated
    void anRdbHasTheValuesOfItsBeginning() throws IOException {
        try (EmbeddedCluster cluster = start("--enable-debug-command", "yes", "--rdb-key-save-delay", "500000");
                Connection node = Connection.to(cluster.node(0).port())) {
            // the snapshot pauses after this key of slot 0
            node.ask("SET", "{06S}", "x".repeat(100_000));
            Map<String, String> expected = SampleValues.digests(node);
            node.ask("BGSAVE");
            for (LargeValue value : VALUES) {
                assertThat(value.change(node, value.name(), 1).isError()).isFalse();
            }
            assertThat(persistence(node)).contains("rdb_bgsave_in_progress:1");
            await().until(() -> persistence(node).contains("rdb_bgsave_in_progress:0"));
            assertThat(node.ask("DEBUG", "RELOAD", "NOSAVE").text()).isEqualTo("OK");
            assertThat(SampleValues.digests(node)).isEqualTo(expected);
        }
    }

    @Simulated
    void aBaseOfCommandsHasTheValues() throws IOException {
        try (EmbeddedCluster cluster = start("--enable-debug-command", "yes", "--aof-use-rdb-preamble", "no");
                Connection node = Connection.to(cluster.node(0).port())) {
            Map<String, String> expected = SampleValues.digests(node);
            node.configure("appendonly", "yes");
            await().until(() -> persistence(node).contains("aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0"));
            // the file has the string in pieces, so this limit must not apply to their sum
            node.configure("proto-max-bulk-len", "1mb");
            assertThat(node.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            assertThat(SampleValues.digests(node)).isEqualTo(expected);
        }
    }
}
