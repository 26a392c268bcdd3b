package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.math.BigInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Values of all types change while a backup is taken, slots are rebalanced and a primary is killed. In the end every replica has
 * what its primary has, and so has a backup.
 */
@Tag("soak")
@Tag("seeded")
class AllTypesUnderLoadTest extends ThreeShards {

    private static final int CLIENTS = 4;
    private static final int COMMANDS = 1500;
    private static final int TIMEOUT_MS = 10_000;

    @Test
    void allNodesAgreeInTheEnd() throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        String any = cluster.nodes().getFirst().address().toString();
        try (CollectionLoad load = CollectionLoad.start(
                cluster.nodes().stream().map(TrialNode::address).toList(), CLIENTS, seed)) {
            awaitMore(load);
            Run.expecting(0, "backup", any, folder.resolve("early").toString());
            Run.expecting(0, "rebalance", any, "--weight", id(cluster.primaries().getFirst()) + "=2", "--yes");
            awaitMore(load);
            TrialNode victim = cluster.primaries().getLast();
            TrialNode heir = cluster.replicaOf(victim);
            victim.kill();
            await().until(() -> heir.info("replication").text("role").equals("master"));
            awaitMore(load);
            victim.start();
            cluster.awaitSettled();
            assertThat(load.refusals()).as("seed %d", seed).isEmpty();
        }
        for (TrialNode primary : cluster.primaries()) {
            TrialNode replica = cluster.replicaOf(primary);
            await().untilAsserted(
                    () -> assertThat(digest(replica.address())).as("seed %d", seed).isEqualTo(digest(primary.address())));
        }
        restores("early", seed, false);
        Run.expecting(0, "backup", any, folder.resolve("late").toString());
        restores("late", seed, true);
    }

    private static void awaitMore(CollectionLoad load) {
        long wanted = load.count() + COMMANDS;
        await().until(() -> load.count() >= wanted);
    }

    private static String id(TrialNode node) throws IOException {
        return node.ask("CLUSTER", "MYID");
    }

    private static BigInteger digest(Address node) throws IOException {
        try (Connection connection = Connection.open(node, TIMEOUT_MS)) {
            return new BigInteger(connection.text("DEBUG", "DIGEST"), 16);
        }
    }

    /** The digests of an odd number of nodes with different keys, combined by XOR, are that of a node that has all of them. */
    private void restores(String backup, long seed, boolean same) throws IOException {
        try (EmbeddedCluster other = EmbeddedCluster.start(1, "--enable-debug-command", "yes")) {
            Run.expecting(0, "restore", other.node(0).address(), folder.resolve(backup).toString());
            BigInteger restored = digest(Address.parse(other.node(0).address()));
            assertThat(restored).isNotZero();
            if (same) {
                BigInteger all = BigInteger.ZERO;
                for (TrialNode primary : cluster.primaries()) {
                    all = all.xor(digest(primary.address()));
                }
                assertThat(restored).as("seed %d", seed).isEqualTo(all);
            }
        }
    }
}
