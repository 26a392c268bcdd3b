package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.problem.Reported;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster of version 0.3.0 with a password is upgraded under writes, and then protects its bus. */
@Tag("soak")
class PasswordUpgradeTest extends ClusterStories {

    private static final int NODES = 4;
    private static final String PASSWORD = "correct-horse";
    private static final String SECRET = "the-secret-of-this-bus";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int KEYS = 50;
    private static final long PACE_NANOS = 5_000_000;

    private Program released;
    private Program present;
    private int users;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        released = new Program("0.3.0", List.of(TestLauncher.ofVersion03(folder).toString()));
        present = granary;
        return TrialCluster.start(Collections.nCopies(NODES, released), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS,
                "--requirepass", PASSWORD, "--masterauth", PASSWORD, "--cluster-shared", "users functions settings");
    }

    @Test
    void theOldProofCountsUntilAllNodesAreUpgraded() throws IOException {
        List<Address> addresses = cluster.nodes().stream().map(TrialNode::address).toList();
        try (CheckedLoad load = CheckedLoad.start(addresses, PASSWORD, 1, KEYS, PACE_NANOS)) {
            for (TrialNode primary : cluster.primaries()) {
                TrialNode replica = cluster.replicaOf(primary);
                upgrade(replica);
                shareUser(primary);
                shareUser(replica);
                awaitWrites(load);
                Trials.handOver(replica);
                cluster.awaitSettled();
                upgrade(primary);
            }
            refuseOlderNewcomer();

            List<TrialNode> primaries = cluster.primaries();
            for (TrialNode node : cluster.nodes()) {
                assertThat(node.ask("CONFIG", "SET", "cluster-bus-secret", SECRET)).isEqualTo("OK");
                shareUser(node);
            }
            awaitWrites(load);
            assertThat(cluster.primaries()).isEqualTo(primaries);
            load.stop();
            assertThat(load.faults()).isEmpty();
        }
    }

    /** With an optional secret, the node also has to reach those that do not know the handshake. */
    private void upgrade(TrialNode node) throws IOException {
        node.stop();
        node.startAs(present);
        cluster.awaitSettled();
        assertThat(node.ask("CONFIG", "SET", "cluster-bus-secret", SECRET + " none")).isEqualTo("OK");
    }

    private void shareUser(TrialNode from) throws IOException {
        String user = "user-" + ++users;
        assertThat(from.ask("ACL", "SETUSER", user)).isEqualTo("OK");
        for (TrialNode node : cluster.nodes()) {
            await().atMost(TIMEOUT).until(() -> node.call("ACL", "USERS").items().stream().anyMatch(name -> name.text().equals(user)));
        }
    }

    private static void awaitWrites(CheckedLoad load) {
        long before = load.count();
        await().atMost(TIMEOUT).until(() -> load.count() > before + KEYS);
    }

    /** The newcomer is refused also by a node that finds it in its nodes.conf at the next start. */
    private void refuseOlderNewcomer() throws IOException {
        TrialNode replica = cluster.replicaOf(cluster.primaries().getFirst());
        TrialNode newcomer = new TrialNode(released, NodePorts.next(), folder.resolve("newcomer"), replica.directives());
        newcomer.start();
        try {
            await().atMost(TIMEOUT).until(newcomer::answers);
            newcomer.ask("CLUSTER", "MEET", "127.0.0.1", replica.address().port());
            awaitRefusal(replica);
            replica.stop();
            replica.start();
            awaitRefusal(replica);
            assertThat(newcomer.call("ACL", "USERS").items()).hasSize(1);
            assertThat(replica.ask("CONFIG", "SET", "cluster-bus-secret", SECRET + " none")).isEqualTo("OK");
        } finally {
            newcomer.kill();
        }
    }

    private static void awaitRefusal(TrialNode node) {
        await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() ->
                assertThat(Reported.in(node.call("PROBLEMS"))).anyMatch(problem -> problem.cause().contains("a version before 0.4.0")));
    }
}
