package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.StaleClients;
import io.granary.slots.tier.Seeds;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The real redis-cli moves counters and locks between processes, while clients with old slot tables use them on several event loops. No
 * node fails, so each reply must be right. {@link ClassicMoveStoriesTest} has the moves that are interrupted.
 */
@Tag("system")
@Tag("seeded")
class ReshardUnderLoadTest {

    private static final int KEYS = 20_000;
    /** Few, so that many requests concern the migrating slot. redis-cli moves the lowest slots of a node. */
    private static final int SLOTS = 4;
    private static final int CLIENTS = 4;
    private static final long PAUSE_NANOS = 1_000_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void eachReplyIsRightDuringReshardAndRebalance(String promise) throws IOException {
        List<String> tags = IntStream.range(0, SLOTS).mapToObj(TrialCluster::tagOf).toList();
        List<String> keys = IntStream.range(0, KEYS).mapToObj(i -> tags.get(i * SLOTS / KEYS) + i).toList();
        try (TrialCluster cluster = start(promise)) {
            cluster.awaitSettled();
            TrialNode source = cluster.owner(0);
            TrialNode target = cluster.primaries().stream().filter(node -> !node.equals(source)).findFirst().orElseThrow();
            try (StaleClients clients = StaleClients.start(source.port(), keys, CLIENTS, PAUSE_NANOS, Seeds.first())) {
                moveAllKeys(source, clients, "--cluster", "reshard", source.address().toString(), "--cluster-from", id(source),
                        "--cluster-to", id(target), "--cluster-slots", Integer.toString(SLOTS), "--cluster-yes");
                cluster.awaitSettled();
                moveAllKeys(target, clients, "--cluster", "rebalance", source.address().toString(), "--cluster-threshold", "0.01");

                assertThat(clients.finish()).isEmpty();
                System.out.println(clients.replies() + " right replies, " + clients.asked() + " after ASK");
            }
        }
    }

    private TrialCluster start(String promise) throws IOException {
        List<Program> programs = Collections.nCopies(ThreeShards.NODES, Program.granary(TestLauncher.writeTo(folder)));
        return TrialCluster.start(programs, NodePorts.next(programs.size()), folder, ClusterStories.NODE_TIMEOUT_MS,
                "--io-threads", "3", "--cluster-promise", promise);
    }

    private void moveAllKeys(TrialNode from, StaleClients clients, String... arguments) throws IOException {
        long asked = clients.asked();
        String printed = RedisTools.printed(folder, arguments);

        assertThat(clients.faults()).isEmpty();
        assertThat(from.ask("DBSIZE")).as(printed).isEqualTo("0");
        assertThat(clients.asked() - asked).as("ASK redirects").isPositive();
        assertThat(from.self().open()).as(printed).isEmpty();
    }

    private static String id(TrialNode node) throws IOException {
        return node.ask("CLUSTER", "MYID");
    }
}
