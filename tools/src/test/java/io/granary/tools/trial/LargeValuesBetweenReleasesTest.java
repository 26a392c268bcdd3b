package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.slotmigration.LargeValue;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a large value of each type through three shards: one of the last release, one of this version, and one whose replica is older. */
@Tag("soak")
@Tag("release")
class LargeValuesBetweenReleasesTest {

    private static final int SHARDS = 3;
    private static final int VALUE_BYTES = 1_500_000;

    @TempDir
    private Path folder;

    @Test
    void allNodesOfEachShardGetTheValues() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        Program present = Program.granary(TestLauncher.writeTo(folder));
        List<Program> programs = List.of(released, present, present, released, present, released);
        try (TrialCluster cluster = TrialCluster.start(programs, NodePorts.next(2 * SHARDS), folder, 15_000,
                "--enable-debug-command", "yes")) {
            TrialNode first = cluster.nodes().getFirst();
            String tag = TrialCluster.tagOf(first);
            try (Connection client = Connection.to(first.address().port())) {
                for (LargeValue value : LargeValue.values()) {
                    value.create(client, tag + value, VALUE_BYTES);
                }
            }
            Map<String, String> expected = digests(first);
            int slot = Slot.of(tag.getBytes(StandardCharsets.US_ASCII));
            for (int shard = 0; shard < SHARDS; shard++) {
                TrialNode target = cluster.nodes().get((shard + 1) % SHARDS);
                TrialNode replica = cluster.replicaOf(target);
                String id = target.ask("CLUSTER", "MYID");
                assertThat(cluster.nodes().get(shard).ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id)).isEqualTo("OK");
                for (TrialNode node : List.of(target, replica)) {
                    await().until(() -> node.ask("DBSIZE").equals(Integer.toString(expected.size())));
                    cluster.awaitSettled();
                    assertThat(digests(node)).as("%s", node).isEqualTo(expected);
                }
                assertThat(target.info("stats").number("sync_full")).isOne();
            }
        }
    }

    private static Map<String, String> digests(TrialNode node) throws IOException {
        try (Connection client = Connection.to(node.address().port())) {
            client.ask("READONLY");
            return SampleValues.digests(client);
        }
    }
}
