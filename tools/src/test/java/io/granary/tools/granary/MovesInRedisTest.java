package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.ConfigEpochs;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.trial.RedisTools;
import io.granary.tools.trial.TrialCluster;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Slots moved by our CLI in a cluster of redis-server alone, key by key. */
@Tag("system")
final class MovesInRedisTest extends RebalanceStories {

    private static final int NODES = 4;
    private static final int NODE_TIMEOUT_MS = 5000;
    /** What MEMORY USAGE says of a short string. */
    private static final int KEY_BYTES_LEAST = 40;
    private static final int KEY_BYTES_MOST = 150;

    @Override
    FourPrimaries start() throws IOException {
        TrialCluster cluster = TrialCluster.startUnformed(Collections.nCopies(NODES, RedisTools.server()),
                NodePorts.next(NODES), folder, NODE_TIMEOUT_MS, FourPrimaries.DIRECTIVES);
        for (TrialNode node : cluster.nodes()) {
            node.ask("ACL", "SETUSER", "default", "-cluster|addslotsrange");   // which is new in Redis 7.0
        }
        return FourPrimaries.of(cluster);
    }

    @Test
    @Tag("soak")
    void goesOnAfterTheCliWasKilled() throws IOException, InterruptedException {
        goesOnAfterTheCliWasKilled(20_000, 1, true);
    }

    /** Before CLUSTER SLOT-STATS small servers are asked about each key, large ones are estimated, and load is not known. */
    @Test
    void memoryIsThatOfTheKeysAndLoadIsNotKnown() throws IOException {
        Keys.write(seed, 3000);
        Run planned = run("rebalance", seed, "--by", "memory", "--use-empty-masters", "--dry-run", "--json");
        assertThat(done(planned).err()).isEmpty();
        JsonNode nodes = new ObjectMapper().readTree(planned.out()).path("nodes");
        assertThat(nodes).hasSize(NODES).allSatisfy(node -> assertThat(node.path("memoryThen").asLong()).isPositive());
        for (JsonNode node : nodes) {
            long keys = survey().find(Address.parse(node.path("address").asText())).orElseThrow().keys();
            assertThat(node.path("memory").asLong()).isBetween(keys * KEY_BYTES_LEAST, keys * KEY_BYTES_MOST);
        }
        try (Connection owner = Connection.open(ownerOf("large"), ACCESS)) {
            owner.call("SETRANGE", "large", 40_000_000, "end");
        }
        assertThat(done(run("rebalance", seed, "--by", "memory", "--dry-run")).err())
                .contains("does not tell the memory of its slots: estimated from its keys").hasLineCount(1);
        Run refused = run("rebalance", seed, "--by", "load", "--sample", "0");
        assertThat(refused.code()).isEqualTo(ExitCode.FAILED);
        assertThat(refused.err()).contains("does not tell the load of its slots").contains("--by slots, keys or memory works");
    }

    /**
     * Lets two primaries with slots take the same config epoch, as targets of one rebalance do. Redis parts them when one has
     * heard the other, which takes up to seconds.
     */
    private List<NodeReport> shareConfigEpoch() throws IOException {
        List<NodeReport> primaries = survey().primaries().stream()
                .sorted(Comparator.comparing(primary -> primary.slots().isEmpty())).toList();
        try (Connection one = Connection.open(primaries.get(0).address(), ACCESS);
                Connection other = Connection.open(primaries.get(1).address(), ACCESS);
                Connection last = Connection.open(primaries.getLast().address(), ACCESS)) {
            boolean shared = Deadline.inSeconds(SECONDS).await(() -> {
                last.call("CLUSTER", "BUMPEPOCH");
                long greatest = epoch(last, "cluster_my_epoch");
                Deadline.inSeconds(SECONDS).await(() -> epoch(one, "cluster_current_epoch") >= greatest
                        && epoch(other, "cluster_current_epoch") >= greatest);
                one.send("CLUSTER", "BUMPEPOCH");
                other.send("CLUSTER", "BUMPEPOCH");
                one.receive();
                other.receive();
                return epoch(one, "cluster_my_epoch") == epoch(other, "cluster_my_epoch");
            });
            assertThat(shared).isTrue();
        }
        return primaries.subList(0, 2);
    }

    private static long epoch(Connection node, String field) throws IOException {
        return InfoText.parse(node.text("CLUSTER", "INFO")).number(field);
    }

    /** Else one of them could take a slot back that has just moved, and its new owner would delete the keys. */
    @Test
    void noSlotLeavesPrimariesThatShareAConfigEpoch() throws IOException {
        List<NodeReport> two = shareConfigEpoch();
        ConfigEpochs.awaitOwn(two, survey().reports().stream().map(NodeReport::address).toList(), ACCESS);
        assertThat(survey().primaries()).extracting(primary -> primary.self().configEpoch()).doesNotHaveDuplicates();
        Keys keys = Keys.write(seed, 10_000);
        shareConfigEpoch();
        done(run("rebalance", seed, "--use-empty-masters"));
        assertSettled();
        keys.assertIntact();
    }

    private Address ownerOf(String key) {
        int slot = Slot.of(key.getBytes(StandardCharsets.US_ASCII));
        return survey().primaries().stream().filter(each -> each.slots().contains(slot)).findFirst().orElseThrow().address();
    }

    /** What makes no sense is exit code 2; nothing was changed. */
    @Test
    void refusesNonsense() {
        assertThat(run("rebalance", seed, "--threshold", "-1").code()).isEqualTo(ExitCode.USAGE);
        assertThat(run("rebalance", seed, "--by", "colour").code()).isEqualTo(ExitCode.USAGE);
        assertThat(run("reshard", seed, "--slots", "0").code()).isEqualTo(ExitCode.USAGE);
        assertThat(run("reshard", seed, "--ranges", "7-3", "--to", empty).code()).isEqualTo(ExitCode.USAGE);
        assertThat(run("reshard", seed, "--slots", "5", "--from", empty, "--to", empty, "--yes").code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(run("apply", folder.resolve("none.json")).code()).isEqualTo(ExitCode.FAILED);
        assertThat(run("rebalance", "127.0.0.1:1").code()).isEqualTo(ExitCode.FAILED);
    }
}
