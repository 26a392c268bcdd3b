package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/** The switch for the promise, in a cluster whose nodes have no configuration files. */
class PromiseVerbTest extends ClusterStories {

    private static final int NODES = 6;
    private static final int CLIENTS = 2;
    private static final int KEYS = 50;
    private static final long PACE_NS = 10_000_000;
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String KEPT = "Promise: linearizable; each write is on two nodes";
    private static final String ON = "on majority";
    private static final String OFF = "off no";

    private final List<TrialNode> newcomers = new ArrayList<>();
    private Program program;
    private String any;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        program = granary;
        return TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, SHORT_NODE_TIMEOUT_MS);
    }

    @Override
    protected void prepare() {
        any = cluster.nodes().getFirst().address().toString();
    }

    @AfterEach
    void endNewcomers() {
        newcomers.forEach(TrialNode::kill);
    }

    private TrialNode newcomer(String... directives) throws IOException {
        int port = NodePorts.next();
        List<String> words = new ArrayList<>(List.of("--cluster-enabled", "yes", "--save", "", "--repl-diskless-sync-delay", "0"));
        words.addAll(List.of(directives));
        TrialNode node = new TrialNode(program, port, folder.resolve(Integer.toString(port)), words);
        newcomers.add(node);
        node.start();
        return node;
    }

    private static String promise(TrialNode node) throws IOException {
        return String.join(" ", List.of("promise", "write_quorum").stream().map(node.info("promise")::text).toList());
    }

    private static void assertPromise(List<TrialNode> nodes, String expected) throws IOException {
        for (TrialNode node : nodes) {
            assertThat(promise(node)).as("%s", node).isEqualTo(expected);
        }
    }

    private static String problems(TrialNode node) throws IOException {
        return String.join(" ", node.call("PROBLEMS").items().stream().map(each -> each.items().get(1).text()).toList());
    }

    /** Each node starts alone, so it has the promise from its own disk. */
    private void assertAfterRestart(String expected) throws IOException {
        cluster.nodes().forEach(TrialNode::kill);
        for (TrialNode node : cluster.nodes()) {
            node.start();
            assertThat(promise(node)).as("%s", node).isEqualTo(expected);
            node.kill();
        }
        for (TrialNode node : cluster.nodes()) {
            node.start();
        }
        cluster.awaitSettled();
    }

    @Simulated
    void bothPositionsAreOnEachDiskWhenTheCommandReturns() throws IOException {
        await().atMost(LONG).untilAsserted(() -> assertThat(Run.expecting(0, "promise", any).out()).contains(KEPT));

        assertThat(Run.expecting(0, "promise", any, "off").out()).contains("Promise: none");
        assertAfterRestart(OFF);

        assertThat(Run.expecting(0, "promise", any, "on").out()).contains(KEPT);
        assertPromise(cluster.nodes(), ON);
        assertAfterRestart(ON);
    }

    /** A replica with the quorum would not be elected, because its primary has never counted it. */
    @Simulated
    void aPrimaryThatFailsDuringTheFirstStepIsReplaced() throws IOException {
        TrialNode primary = cluster.primaries().getLast();
        TrialNode replica = cluster.replicaOf(primary);
        Run.expecting(0, "promise", any, "off");
        primary.pause();
        cluster.nodes().getFirst().ask("CLUSTER", "PROMISE", "PREPARING");

        await().atMost(LONG).until(() -> promise(replica).equals("preparing majority"));
        assertThat(replica.info("replication").text("role")).isEqualTo("master");
        await().atMost(LONG).untilAsserted(() -> assertThat(problems(replica)).contains("promise-short"));
        primary.resume();
        cluster.awaitSettled();
        assertThat(Run.expecting(0, "promise", any, "on").out()).contains(KEPT);
    }

    @Simulated
    void itGoesOnOnlyInASoundClusterAndOffInAnyCluster() throws IOException {
        assertThat(Run.expecting(3, "promise", any, "zones").err()).contains("in another availability-zone; nothing was changed");
        assertThat(Run.expecting(2, "promise", any, "preparing").err()).contains("on, zones or off");
        Run.expecting(0, "promise", any, "on");
        TrialNode away = cluster.nodes().getLast();
        away.kill();

        await().atMost(LONG).untilAsserted(() -> assertThat(Run.expecting(3, "promise", any).out()).contains("new writes have one copy"));
        assertThat(Run.expecting(0, "promise", any, "off").err()).contains(away.address() + " does not answer");
        assertThat(Run.expecting(3, "promise", any, "on").err()).contains("nothing was changed");
        away.start();
        assertPromise(cluster.nodes(), OFF);
    }

    @Simulated
    void aNodeThatJoinsTakesThePromiseOver() throws IOException {
        Run.expecting(0, "promise", any, "on");
        TrialNode added = newcomer("--cluster-promise", "off");
        TrialNode met = newcomer("--cluster-promise", "off");
        TrialNode seeded = newcomer("--cluster-promise", "off", "--cluster-seed-nodes", any);

        met.ask("CLUSTER", "MEET", "127.0.0.1", cluster.nodes().getFirst().address().port());
        await().atMost(LONG).untilAsserted(() -> assertPromise(List.of(met, seeded), ON));
        await().atMost(LONG).untilAsserted(() -> Run.expecting(0, "check", any));
        Run.expecting(0, "add-node", added.address().toString(), any, "--replica");
        assertThat(promise(added)).isEqualTo(ON);
    }

    @Simulated
    void theDirectiveOfANodeNeverTurnsThePromiseBackOn() throws IOException {
        TrialNode configured = newcomer("--cluster-promise", "on");
        Run.expecting(0, "add-node", configured.address().toString(), any, "--replica");

        Run.expecting(0, "promise", any, "off");
        configured.kill();
        configured.start();
        await().atMost(LONG).until(() -> configured.info("replication").text("master_link_status").equals("up"));
        await().during(Duration.ofSeconds(5)).atMost(LONG).untilAsserted(() -> assertPromise(cluster.nodes(), OFF));
        assertThat(problems(configured)).contains("promise-short");
    }

    @Simulated
    void theVerbsKeepThePromiseAndAllWrites() throws IOException {
        Run.expecting(0, "promise", any, "on");
        String primary = newcomer().address().toString();
        String replica = newcomer().address().toString();
        String backup = folder.resolve("backup").toString();
        List<Address> nodes = cluster.nodes().stream().map(TrialNode::address).toList();
        try (CheckedLoad load = CheckedLoad.start(nodes, _ -> true, CLIENTS, KEYS, PACE_NS)) {
            Run.expecting(0, "add-node", primary, any);
            Run.expecting(0, "add-node", replica, any, "--primary-id", primary);
            Run.expecting(0, "rebalance", any, "--use-empty-primaries", "--yes");
            Run.expecting(0, "failover", any, replica);
            Run.expecting(0, "backup", any, backup);
            Run.expecting(0, "rebalance", any, "--weight", replica + "=0", "--yes");
            Run.expecting(0, "del-node", any, primary);
            Run.expecting(0, "del-node", any, replica);
            load.stop();
            Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
            Run.expecting(0, "undo", any);
            assertThat(load.faults()).isEmpty();
        }
        Run.expecting(0, "restore", any, backup, "--replace");
        assertThat(Run.expecting(0, "promise", any).out()).contains(KEPT);
    }

    @Simulated
    void aVerbSaysSoIfItLeavesAShardWithOneCopy() throws IOException {
        Run.expecting(0, "promise", any, "on");
        String added = newcomer().address().toString();
        TrialNode primary = cluster.primaries().getLast();
        Run.expecting(0, "add-node", added, any);

        assertThat(Run.expecting(0, "reshard", any, "--to", added, "--ranges", "0-9", "--yes").err()).contains(added + " has no replica");
        assertThat(Run.expecting(0, "del-node", any, cluster.replicaOf(primary).address().toString()).err())
                .contains(primary.address() + " has no replica");
        await().atMost(LONG).untilAsserted(() -> assertThat(Run.expecting(0, "promise", any).out()).contains("each write is on one node"));
    }

    @Simulated
    void withZonesNoVerbLeavesAShardInOneZone() throws IOException {
        for (TrialNode primary : cluster.primaries()) {
            primary.ask("CONFIG", "SET", "availability-zone", "a", "cluster-spread-primaries", "no");
            cluster.replicaOf(primary).ask("CONFIG", "SET", "availability-zone", "b", "cluster-spread-primaries", "no");
        }
        assertThat(Run.expecting(0, "promise", any, "zones").out()).contains("linearizable; each write is in two zones");
        String primary = newcomer("--availability-zone", "a").address().toString();
        String replica = newcomer("--availability-zone", "b").address().toString();
        String[] reshard = {"reshard", any, "--to", primary, "--ranges", "0-5000", "--yes"};
        String refusal = primary + " takes no write without a replica in another availability-zone";
        List<Address> nodes = cluster.nodes().stream().map(TrialNode::address).toList();
        try (CheckedLoad load = CheckedLoad.start(nodes, _ -> true, CLIENTS, KEYS, PACE_NS)) {
            Run.expecting(0, "add-node", primary, any);
            assertThat(Run.expecting(3, reshard).err()).contains(refusal, "nothing was changed");
            Run.expecting(0, "add-node", replica, any, "--primary-id", primary);
            Run.expecting(0, reshard);
            assertThat(Run.expecting(1, "del-node", any, replica).err()).contains(refusal, "nothing was changed");
            Run.expecting(0, "failover", any, replica);
            assertThat(Run.expecting(0, "promise", any, "on").out()).contains(KEPT);
            Run.expecting(0, "del-node", any, primary);
            load.stop();
            assertThat(load.faults()).isEmpty();
        }
    }
}
