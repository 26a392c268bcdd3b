package io.granary.tools.trial;

import static io.granary.tools.trial.WatchedServer.NODES;
import static io.granary.tools.trial.WatchedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Tier;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.FrameworkQueue.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** With default settings, real Sidekiq, Celery and BullMQ run each job that was accepted, and no worker exits. */
@Tag("system")
@Tag("seeded")
class AcceptedJobsTest {

    /** Faults strike the primary and one replica, and in soak the other replica, too. */
    private static final int RANKS = Tier.size(2, NODES);
    private static final int SHORT_TIMEOUT_MS = 3000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private WatchedServer server;
    @AutoClose
    private JobOracle oracle;
    private Program granary;

    @Test
    void noJobIsLostWhenANodeCrashes() throws IOException {
        start(ClusterStories.NODE_TIMEOUT_MS, false);
        strike(ShardEvent.KILL_AHEAD_OF_OTHERS, 1);
        strike(ShardEvent.KILL, RANKS);
        strike(ShardEvent.POWER_CUT, 1);
    }

    @Test
    void noJobIsLostBehindAForwardingNode() throws IOException {
        startNodes(SHORT_TIMEOUT_MS, true);
        int primary = server.awaitSettled();
        oracle.start(directory, server.server((primary + 1) % NODES), JobFramework.values());
        for (ShardEvent event : List.of(ShardEvent.HANG_AND_KILL, ShardEvent.PARTITION)) {
            assertNoLoss(event + " at the forwarding node", () -> event.strike(server, 1));
            assertThat(server.awaitSettled()).as("the primary").isEqualTo(primary);
        }
        strike(ShardEvent.KILL_AHEAD_OF_OTHERS, 1);
    }

    @Test
    void noJobIsLostWhenNodesPauseOrArePartitioned() throws IOException {
        start(SHORT_TIMEOUT_MS, true);
        strike(ShardEvent.PAUSE_OTHERS, 1);
        strike(ShardEvent.PAUSE, RANKS);
        strike(ShardEvent.PARTITION, RANKS);
    }

    @Test
    void noJobIsLostInPlannedOperations() throws IOException {
        start(ClusterStories.NODE_TIMEOUT_MS, false);
        assertExactlyOnce("a failover to each node", () -> {
            for (int i = 0; i < NODES; i++) {
                Run.expecting(0, "failover", address((server.awaitSettled() + 1) % NODES));
            }
        });
        assertExactlyOnce("SENTINEL FAILOVER", () -> {
            int former = server.awaitSettled();
            try (Connection sentinel = Connection.open(server.sentinel(former), ClusterStories.NODE_TIMEOUT_MS)) {
                sentinel.text("SENTINEL", "FAILOVER", RealSentinels.NAME);
            }
            server.awaitPrimaryOtherThan(former);
        });
        strike(ShardEvent.SIGTERM, 1);
        try (Operator operator = new Operator(server.cluster(), TrialNode::program, directory.resolve("operator"))) {
            assertNoLoss("a rolling restart",
                    () -> Run.expecting(0, "upgrade", address(0), "--same-version", "--run", operator.script() + " {node}"));
            assertThat(operator.restarts()).hasSize(NODES);
        }
        migrateThereAndBack();
    }

    private void migrateThereAndBack() throws IOException {
        int port = NodePorts.next(2);
        List<String> directives = new ArrayList<>(server.nodes().getFirst().directives());
        directives.addAll(List.of("--standalone-port", Integer.toString(port + 1)));
        TrialNode target = new TrialNode(granary, port, directory.resolve("target"), directives);
        TrialNode source = server.nodes().get(server.awaitSettled());
        try {
            target.start();
            await(target + " does not answer", target::answers);
            Run.expecting(0, "add-node", target.address().toString(), address(0));
            assertExactlyOnce("a slot migration there and back", () -> {
                migrate(source, target);
                migrate(target, source);
            });
        } finally {
            target.kill();
        }
    }

    /** Returns when workers have fetched jobs from the target. */
    private static void migrate(TrialNode source, TrialNode target) throws IOException {
        String id = target.ask("CLUSTER", "MYID");
        target.ask("CONFIG", "RESETSTAT");
        await("the migration does not begin", () -> source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", id).equals("OK"));
        await("no worker arrives at " + target, () -> target.ask("INFO", "commandstats").matches("(?s).*cmdstat_brpop:calls=\\d{3}.*"));
    }

    private void start(int nodeTimeoutMs, boolean apart) throws IOException {
        startNodes(nodeTimeoutMs, apart);
        oracle.start(directory, null, JobFramework.values());
    }

    private void startNodes(int nodeTimeoutMs, boolean apart) throws IOException {
        granary = Program.granary(TestLauncher.writeTo(directory));
        server = new WatchedServer(NodePorts.next(3 * NODES), directory, nodeTimeoutMs, apart);
        server.startWithVoters(granary, JobOracle.DIRECTIVES.toArray(String[]::new));
        oracle = new JobOracle(server);
    }

    private String address(int node) {
        return server.nodes().get(node).address().toString();
    }

    private void strike(ShardEvent event, int ranks) throws IOException {
        for (int rank = 0; rank < ranks; rank++) {
            int victim = rank;
            assertNoLoss(event + " at " + (rank == 0 ? "the primary" : "replica " + rank), () -> event.strike(server, victim));
        }
    }

    /** Celery and BullMQ repeat a job by themselves if they cannot report its end. */
    private void assertExactlyOnce(String name, Deadline.Step event) throws IOException {
        assertThat(assertNoLoss(name, event).get(JobFramework.SIDEKIQ).repeated()).as("%s: repeated jobs of Sidekiq", name).isZero();
    }

    private Map<JobFramework, Outcome> assertNoLoss(String name, Deadline.Step event) throws IOException {
        Map<JobFramework, Outcome> outcomes = oracle.observe(event);
        System.out.println(name + ": " + outcomes);
        assertThat(outcomes.values()).as("%s: %s; logs in %s", name, outcomes, directory).extracting(Outcome::lost).containsOnly(0);
        return outcomes;
    }
}
