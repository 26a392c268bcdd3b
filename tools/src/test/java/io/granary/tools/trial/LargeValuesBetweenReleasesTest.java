package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.slotmigration.LargeValue;
import io.granary.resp.CliText;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a large value of each type through three shards: one of the last release, one of this version, and one whose replica is older. */
@Tag("soak")
class LargeValuesBetweenReleasesTest {

    private static final int SHARDS = 3;
    private static final int VALUE_BYTES = 1_500_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path folder;

    @Test
    void allNodesOfEachShardGetTheValues() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        Program present = Program.granary(TestLauncher.writeTo(folder));
        List<Program> programs = List.of(released, present, present, released, present, released);
        try (TrialCluster cluster = TrialCluster.start(programs, NodePorts.next(2 * SHARDS), folder, 15_000, "--enable-debug-command", "yes")) {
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
                    await().atMost(TIMEOUT).until(() -> node.ask("DBSIZE").equals(Integer.toString(expected.size())));
                    cluster.awaitSettled();
                    assertThat(digests(node)).as("%s", node).isEqualTo(expected);
                }
                assertThat(target.info("stats").number("sync_full")).isOne();
            }
        }
    }

    /**
     * The source has begun to send a document as a list, because the target had no older replica. The replica could not turn the list into
     * the document. The move fails, so that the target keeps its replica, and the next move sends a form that the replica knows.
     */
    @Test
    void anOlderReplicaThatAttachesInTheMiddleOfAValueStaysInSync() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        Program present = Program.granary(TestLauncher.writeTo(folder));
        List<Program> programs = List.of(present, present, present, released);
        try (TrialCluster cluster = TrialCluster.start(programs, NodePorts.next(4), folder, 15_000, "--enable-debug-command", "yes")) {
            cluster.awaitSettled();
            TrialNode source = cluster.nodes().getFirst();
            TrialNode target = cluster.nodes().get(1);
            TrialNode replica = cluster.replicaOf(target);
            String key = TrialCluster.tagOf(source);
            try (Connection client = Connection.to(source.address().port())) {
                LargeValue.JSON.create(client, key, 20 * VALUE_BYTES);
            }
            Map<String, String> expected = digests(source);
            int slot = Slot.of(key.getBytes(StandardCharsets.US_ASCII));
            Object[] move = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.ask("CLUSTER", "MYID")};
            replica.kill();
            await().atMost(TIMEOUT).until(() -> target.info("replication").number("connected_slaves") == 0);

            // the source rests after the first parts, and the target applies no others before its replica is back
            source.ask("CONFIG", "SET", "rdb-key-save-delay", 1_000_000);
            source.ask(move);
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> target.ask("CLUSTER", "COUNTKEYSINSLOT", slot).equals("1"));
            target.ask("CLIENT", "PAUSE", TIMEOUT.toMillis(), "WRITE");
            source.ask("CONFIG", "SET", "rdb-key-save-delay", 0);
            assertThat(target.ask("INFO", "commandstats")).doesNotContain("loadparts");
            replica.start();
            await().atMost(TIMEOUT).until(() -> replica.answers() && replica.ask("INFO", "replication").contains("master_link_status:up"));
            long fullSyncs = target.info("stats").number("sync_full");
            target.ask("CLIENT", "UNPAUSE");

            await().atMost(TIMEOUT).until(() -> migrations(source).matches("(?s).*(failed|success).*"));
            await().atMost(TIMEOUT).until(() -> migrations(target).matches("(?s).*(failed|success).*"));
            assertThat(migrations(source)).contains("failed", "does not know the command 'loadparts'");
            assertThat(source.ask(move)).isEqualTo("OK");
            await().atMost(TIMEOUT).until(() -> migrations(source).contains("success") && replica.ask("DBSIZE").equals("1"));
            cluster.awaitSettled();
            assertThat(digests(target)).isEqualTo(expected);
            assertThat(digests(replica)).isEqualTo(expected);
            assertThat(target.info("stats").number("sync_full")).isEqualTo(fullSyncs);
        }
    }

    private static String migrations(TrialNode node) throws IOException {
        return CliText.of(node.call("CLUSTER", "GETSLOTMIGRATIONS"));
    }

    private static Map<String, String> digests(TrialNode node) throws IOException {
        try (Connection client = Connection.to(node.address().port())) {
            client.ask("READONLY");
            return SampleValues.digests(client);
        }
    }
}
