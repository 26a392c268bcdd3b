package io.granary.tools.trial;

import static io.granary.tools.trial.Polls.awaitCalmly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster of the last release is upgraded node by node, as docs/operating/upgrade.md describes it, while clients change values of all
 * types and use the standalone server. Nodes of both versions hand over shards and slots to each other.
 */
@Tag("seeded")
class UpgradeStoryTest extends ClusterStories {

    private static final int NODES = Tier.size(4, 6);
    /** Long, so that no node is marked as failed on a busy machine. */
    private static final int NODE_TIMEOUT_MS = 15_000;
    /** During the upgrade of so many shards, a slot and the shard go to the other version and back. */
    private static final int EXCHANGING_SHARDS = Tier.size(1, NODES / 2);
    private static final int CLIENTS = 2;
    private static final int JOBS = 50;
    private static final long PACE_NANOS = Tier.size(40_000_000, 5_000_000);
    private static final String TAG = "{samples}";
    private static final int SLOT_OF_SAMPLES = Slot.of(TAG.getBytes(StandardCharsets.US_ASCII));

    private Program present;
    private Address server;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        present = granary;
        int port = NodePorts.next(NODES + 1);
        server = Address.local(port + NODES);
        return TrialCluster.start(Collections.nCopies(NODES, released), port, folder, NODE_TIMEOUT_MS, "--enable-debug-command", "yes",
                "--standalone-port", Integer.toString(server.port()), "--standalone-port-shared", "yes");
    }

    @Test
    void anUpgradeNodeByNodeLosesNothing() throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        SlotOwners owners = new SlotOwners(cluster);
        try (Connection owner = Connection.to(owners.of(SLOT_OF_SAMPLES).address().port())) {
            SampleValues.fill(owner, TAG);
            SampleValues.fillTypesOfRedis8(owner, TAG);
        }
        Map<String, String> samples = samplesOf(owners.of(SLOT_OF_SAMPLES));
        assertThat(samples).isNotEmpty();
        try (CollectionLoad load = CollectionLoad.start(cluster.nodes().stream().map(TrialNode::address).toList(), CLIENTS, seed);
                StandaloneJobs jobs = new StandaloneJobs(List.of(server), PACE_NANOS)) {
            List<TrialNode> formers = cluster.primaries();
            for (TrialNode former : formers) {
                TrialNode replica = cluster.replicaOf(former);
                upgrade(replica, jobs);
                jobs.note("failover of " + former);
                handOver(former, seed);
                awaitJobs(jobs);
                if (formers.indexOf(former) < EXCHANGING_SHARDS) {
                    moveSamples();
                    moveSamples();
                    assertThat(samplesOf(owners.of(SLOT_OF_SAMPLES))).isEqualTo(samples);
                    handOver(former, seed);
                    handOver(former, seed);
                }
                assertThat(cluster.ownerOf(former)).isSameAs(replica);
                upgrade(former, jobs);
            }
            assertThat(load.refusals()).as("seed %d", seed).isEmpty();
            assertThat(jobs.finish()).as(jobs::report).isEmpty();
        }
        for (TrialNode primary : cluster.primaries()) {
            TrialNode replica = cluster.replicaOf(primary);
            awaitCalmly().untilAsserted(
                    () -> assertThat(replica.ask("DEBUG", "DIGEST")).as("seed %d", seed).isEqualTo(primary.ask("DEBUG", "DIGEST")));
        }
        assertThat(samplesOf(owners.of(SLOT_OF_SAMPLES))).isEqualTo(samples);
    }

    private void upgrade(TrialNode node, StandaloneJobs jobs) throws IOException {
        // all nodes share the port of the standalone server, so some clients are connected to this one
        jobs.killing(node);
        node.stop();
        node.startAs(present);
        cluster.awaitSettled();
    }

    private static void awaitJobs(StandaloneJobs jobs) {
        int before = jobs.finished();
        await().until(() -> jobs.finished() > before + JOBS);
    }

    /** Hands a shard over to its other node. */
    private void handOver(TrialNode member, long seed) throws IOException {
        assertThat(Trials.handover(cluster, cluster.ownerOf(member)).loss().lost()).as("seed %d", seed).isZero();
    }

    /** Moves the slot of the samples to a primary of the other version, if there is one. */
    private void moveSamples() throws IOException {
        SlotOwners owners = new SlotOwners(cluster);
        TrialNode source = owners.of(SLOT_OF_SAMPLES);
        TrialNode target = cluster.primaries().stream().filter(node -> !node.program().equals(source.program())).findFirst()
                .orElse(owners.anotherThan(SLOT_OF_SAMPLES));
        // the target may still delete the keys that it had before
        awaitCalmly().until(() -> target.ask("CLUSTER", "COUNTKEYSINSLOT", SLOT_OF_SAMPLES).equals("0"));
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT_OF_SAMPLES, SLOT_OF_SAMPLES, "NODE",
                target.ask("CLUSTER", "MYID"))).isEqualTo("OK");
        awaitCalmly().until(() -> owners.of(SLOT_OF_SAMPLES) == target);
        owners.awaitAgreement();
    }

    /** The digest of each sample. */
    private static Map<String, String> samplesOf(TrialNode owner) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        try (Connection connection = Connection.to(owner.address().port())) {
            for (Frame key : connection.ask("KEYS", TAG + "*").items()) {
                digests.put(key.text(), SampleValues.digest(connection, key.text()));
            }
        }
        return digests;
    }
}
