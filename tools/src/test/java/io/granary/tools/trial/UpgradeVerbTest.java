package io.granary.tools.trial;

import static io.granary.tools.trial.Polls.awaitCalmly;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TcpProxy;
import io.granary.node.system.Build;
import io.granary.node.system.Version;
import io.granary.slots.tier.Programs;
import io.granary.slots.tier.Tier;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** {@code granary upgrade} takes a cluster from the last release to this one, while clients write. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class UpgradeVerbTest extends ClusterStories {

    private static final int NODES = 6;
    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int CLIENTS = 2;
    private static final int KEYS = 50;
    private static final long PACE_NS = Tier.size(10_000_000, 1_000_000);
    /** A node may need long to start on a busy machine. */
    private static final String PATIENCE_SECONDS = "240";
    /** The last release is built from an archive of its sources, which names no commit. */
    private static final String FORMER_BUILD = "granary 0.7.0 (commit unknown)";
    private static final String PRESENT_BUILD = "granary " + Version.GRANARY + " (commit " + Build.COMMIT + ")";

    private Program former;
    private Program present;
    private String any;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        present = granary;
        former = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        return TrialCluster.start(Collections.nCopies(NODES, former), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS);
    }

    @Override
    protected void prepare() {
        any = cluster.nodes().getFirst().address().toString();
    }

    @Test
    @Order(1)
    void itBeginsOnlyIfSettingsStayAndClientsAreServedMeanwhile() throws IOException {
        for (TrialNode node : cluster.nodes()) {
            node.ask("CONFIG", "SET", "min-replicas-to-write", 1);
        }
        try (Operator operator = new Operator(cluster, present, folder.resolve("operator"))) {
            assertThat(Run.expecting(3, "upgrade", any, "--run", operator.script() + " {node}").err())
                    .contains("only in its memory: the value of min-replicas-to-write").contains("No node was restarted");
            assertThat(Run.expecting(3, "upgrade", any, "--run", operator.script() + " {node}", "--ignore-unsaved").err())
                    .contains("min-replicas-to-write 1").contains("or set min-replicas-to-write 0").contains("No node was restarted");
            assertThat(operator.restarts()).isEmpty();
        } finally {
            for (TrialNode node : cluster.nodes()) {
                node.ask("CONFIG", "SET", "min-replicas-to-write", 0);
            }
        }
    }

    @Test
    @Order(2)
    void itNoticesACommandThatRestartsNothing() {
        assertThat(Run.expecting(3, "upgrade", any, "--run", ": {node}", "--timeout", "2").err())
                .contains("has not restarted: its process is the same as before");
        assertThat(Run.expecting(2, "upgrade", any, "--run", "restart {host}").err()).contains("several nodes have the same command");
        assertThat(Run.expecting(3, "upgrade", any, "--run", ": {node}", "--to-version", "0.6.0").err())
                .contains("cannot share a cluster with 0.6.0. Downgrade to 0.7.0 first");
    }

    @Test
    @Order(3)
    void aNodeThatComesBackUnchangedDoesNotTakeOver() throws IOException {
        List<TrialNode> primaries = cluster.primaries();
        try (Operator operator = new Operator(cluster, former, folder.resolve("operator"))) {
            String command = operator.script() + " {node}";
            Run stopped = Run.expecting(3, "upgrade", any, "--run", command, "--timeout", PATIENCE_SECONDS);
            String complaint = operator.restarts().getFirst() + " still runs " + FORMER_BUILD;
            assertThat(stopped.err()).contains(complaint);

            assertThat(Run.expecting(3, "upgrade", any, "--run", command, "--since", Operator.beginning(stopped)).err())
                    .contains(complaint);
            assertThat(operator.restarts()).hasSize(1);
            assertThat(cluster.primaries()).isEqualTo(primaries);
        }
    }

    /** After three restarts, a node is stopped, but does not start. The second run begins with this node. Both use a load balancer. */
    @Test
    @Order(4)
    void itContinuesWhereItStoppedAndLosesNoWrite() throws IOException {
        List<Address> nodes = cluster.nodes().stream().map(TrialNode::address).toList();
        try (Operator operator = new Operator(cluster, present, folder.resolve("operator"));
                TcpProxy balancer = TcpProxy.roundRobin(
                        () -> cluster.nodes().stream().filter(TrialNode::isRunning).map(node -> node.address().port()).toList());
                CheckedLoad load = CheckedLoad.start(nodes, _ -> true, CLIENTS, KEYS, PACE_NS)) {
            String command = operator.script() + " {node}";
            operator.failAfter(3);
            long upgradeNanos = System.nanoTime();

            Run stopped = Run.expecting(1, "upgrade", balancer.address(), "--run", command, "--timeout", PATIENCE_SECONDS);
            assertThat(stopped.err()).contains("has failed with exit code 7");
            assertThat(operator.restarts()).hasSize(3);
            String running = operator.restarts().getFirst();
            assertThat(Run.expecting(3, "check", running).out()).contains("different builds: " + FORMER_BUILD + " on ", PRESENT_BUILD);
            JsonNode done = Run.expecting(0, "upgrade", balancer.address(), "--run", command, "--since", Operator.beginning(stopped),
                    "--json", "--timeout", PATIENCE_SECONDS).json();

            double longestMs = load.longestStallMs(upgradeNanos);
            long failoverNanos = System.nanoTime();
            Run.expecting(0, "failover", any, any, "--timeout", PATIENCE_SECONDS);
            System.out.printf("the longest wait of a client: %.0f ms, and %.0f ms in a planned failover%n", longestMs,
                    load.longestStallMs(failoverNanos));
            load.stop();
            assertThat(load.faults()).isEmpty();
            assertThat(operator.faults()).isEmpty();
            assertThat(operator.restarts()).doesNotHaveDuplicates().containsExactlyInAnyOrder(Operator.addresses(cluster));
            assertThat(done.get("restarts")).hasSize(3);
            cluster.awaitSettled();
            assertThat(Run.expecting(0, "check", any).out()).contains("The cluster is ok").doesNotContain("different builds");
            assertThat(Run.expecting(0, "status", any).out()).contains("Version: " + PRESENT_BUILD, "Promise: linearizable");
        }
    }

    @Test
    @Order(5)
    void redisJoinsAndThePromiseFallsShortUntilItLeaves() throws IOException {
        int port = NodePorts.next();
        Program redis = new Program("Redis", List.of(Programs.find("redis-server").toString()));
        TrialNode old = new TrialNode(redis, port, folder.resolve("old"), List.of("--cluster-enabled", "yes", "--save", ""));
        old.start();
        try {
            awaitCalmly().until(old::answers);
            String shortfall = old.address() + " runs redis";
            assertThat(Run.expecting(0, "add-node", old.address().toString(), any, "--replica").err()).contains(shortfall);
            assertThat(Run.expecting(0, "status", any).out()).contains("Promise: falls short: " + shortfall).doesNotContain("differs");
            assertThat(Run.expecting(0, "check", any).out()).contains(shortfall);
            assertThat(Run.expecting(0, "promise", any, "on").out()).contains(shortfall);

            Run.expecting(0, "del-node", any, old.address().toString());
            awaitCalmly().untilAsserted(() -> assertThat(Run.expecting(0, "promise", any).out()).contains("Promise: linearizable"));
        } finally {
            old.kill();
        }
    }

    @Test
    @Order(6)
    void aNodeOfTheLastReleaseJoinsAndLeadsWithThePromise() throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        String key = TrialCluster.tagOf(primary);
        assertThat(primary.ask("SET", key, "1")).isEqualTo("OK");
        TrialNode old = new TrialNode(former, NodePorts.next(), folder.resolve("released"), primary.directives());
        String address = old.address().toString();
        old.start();
        try {
            awaitCalmly().until(old::answers);
            Run.expecting(0, "add-node", address, any, "--replica", "--primary-id", primary.ask("CLUSTER", "MYID"));
            awaitCalmly().untilAsserted(() -> assertThat(Run.of("promise", any).out())
                    .contains("Promise: linearizable").doesNotContain("falls short"));

            Run.expecting(0, "failover", any, address, "--timeout", PATIENCE_SECONDS);
            assertThat(old.ask("INCR", key)).isEqualTo("2");
            Run.expecting(0, "failover", any, primary.address().toString(), "--timeout", PATIENCE_SECONDS);
            assertThat(primary.ask("INCR", key)).isEqualTo("3");
            Run.expecting(0, "del-node", any, old.ask("CLUSTER", "MYID"));
        } finally {
            old.kill();
        }
        cluster.awaitSettled();
    }

    @Test
    @Order(7)
    void itNamesWhatARestartWouldLose() throws IOException {
        TrialNode node = cluster.nodes().getLast();
        node.ask("CONFIG", "SET", "maxmemory", "100mb");
        node.ask("CONFIG", "SET", "cluster-shared", "");
        node.ask("ACL", "SETUSER", "shop");

        assertThat(Run.expecting(3, "upgrade", any, "--run", ": {node}", "--same-version").err())
                .contains(node.address() + " would lose", "maxmemory", "1 changed user", "No node was restarted");
    }
}
