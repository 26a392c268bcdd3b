package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Writer;
import io.granary.slots.tier.Tier;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** All nodes of a cluster with append-only files lose their power at once, under load. */
@Tag("seeded")
class PowerCutStoriesTest extends ClusterStories {

    private static final int NODES = Tier.size(2, 6);
    private static final int WRITES = 500;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.start(
                Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS, "--appendonly", "yes");
    }

    @Test
    void theClusterFormsAgainAndHasAllAcknowledgedWrites() throws IOException {
        cutPower("always", 0);
    }

    /** The last second may be lost, and what a sync takes. */
    @Test
    @Tag("soak")
    void withEverysecOnlyTheLastWritesAreLost() throws IOException {
        cutPower("everysec", 1300);
    }

    private void cutPower(String sync, long lostMsMax) throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        cluster.awaitSettled();
        for (TrialNode node : cluster.nodes()) {
            node.ask("CONFIG", "SET", "appendfsync", sync);
        }
        Map<TrialNode, Writer> writers = new HashMap<>();
        for (TrialNode primary : cluster.primaries()) {
            writers.put(primary, Trials.startWriter(TrialCluster.tagOf(primary), cluster, primary));
        }
        long begun = System.nanoTime();
        await().until(() -> writers.values().stream().allMatch(writer -> writer.count() > WRITES)
                && System.nanoTime() - begun > 2 * lostMsMax * 1_000_000);
        long cut = System.nanoTime();
        // all get the signal before any is waited for, so that no replica takes over in between
        cluster.nodes().forEach(node -> ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroyForcibly));
        cluster.nodes().forEach(TrialNode::kill);
        writers.values().forEach(Writer::stop);
        long synced = lostMsMax == 0 ? System.nanoTime() : cut - lostMsMax * 1_000_000;
        for (TrialNode node : cluster.nodes()) {
            Writer writer = writers.get(node);
            PowerCut.drop(node, writer == null ? null : writer.key(acknowledgedBefore(writer, synced).getLast()), random);
        }
        for (TrialNode node : cluster.nodes()) {
            node.start();
        }
        cluster.awaitRunning();
        cluster.awaitSettled();
        for (Map.Entry<TrialNode, Writer> shard : writers.entrySet()) {
            Set<Integer> missing = Loss.missing(shard.getValue(), cluster.ownerOf(shard.getKey()));
            assertThat(acknowledgedBefore(shard.getValue(), synced)).as("seed %d", seed).noneMatch(missing::contains);
        }
    }

    private static List<Integer> acknowledgedBefore(Writer writer, long nanos) {
        return writer.history().requiring(ack -> ack.nanos() - nanos < 0).acknowledged();
    }
}
