package io.granary.tools.trial;

import static io.granary.tools.trial.HostClients.nowMs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Six real nodes on three hosts keep the whole promise while each host in turn is cut off, twice in each way, and no operator acts.
 */
@Tag("soak")
class LostMachineTest {

    private static final int HOSTS = 3;
    private static final int ROUNDS = 2;
    private static final int NODES = 6;
    private static final int NODE_TIMEOUT_MS = 3000;
    private static final int GOAL_MS = NODE_TIMEOUT_MS + 1000;
    /** A reply to a write from before a cut may arrive so much later. */
    private static final int IN_FLIGHT_MS = 500;
    private static final Duration WHOLE = Duration.ofSeconds(90);
    /** A key of each shard. */
    private static final List<String> KEYS = List.of("b", "c", "a");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private final HostClients clients = new HostClients(KEYS);

    @Test
    @Timeout(900)
    void eachShardTakesWritesAgainInTimeAndTheHistoryIsLinearizable() throws IOException, InterruptedException, ExecutionException {
        List<Long> allWaitsMs = new ArrayList<>();
        try (clients; TestHosts hosts = new TestHosts()) {
            hosts.create(HOSTS);
            for (int node = 0; node < NODES; node++) {
                start(hosts, node);
            }
            awaitWhole();
            IntStream.range(0, NODES).forEach(node -> clients.workAt(socket(node), () -> true));
            for (TestHosts.Cut cut : TestHosts.Cut.values()) {
                for (int turn = 0; turn < ROUNDS * HOSTS; turn++) {
                    allWaitsMs.addAll(lose(hosts, turn % HOSTS, cut));
                }
            }
            clients.requireLinearizableHistory();
        }
        assertThat(allWaitsMs).as("waits of the shards; logs in %s", folder).allMatch(waitMs -> waitMs < GOAL_MS);
    }

    /** Returns for each shard how long it took no write. */
    private List<Long> lose(TestHosts hosts, int host, TestHosts.Cut cut) throws IOException {
        clients.awaitWrites(nowMs());
        hosts.cutOff(host, cut);
        long cutMs = nowMs();
        List<Long> waitsMs = clients.awaitWrites(cutMs + IN_FLIGHT_MS).stream().map(endMs -> endMs - cutMs).toList();
        hosts.connectAll();
        long healedMs = nowMs();
        awaitWhole();
        System.out.println(cut + " of host " + host + ": the shards take writes after " + waitsMs + " ms, and the primaries are spread "
                + (nowMs() - healedMs) + " ms after its return");
        return waitsMs;
    }

    private void start(TestHosts hosts, int node) throws IOException {
        Path own = Files.createDirectory(folder.resolve("node" + node));
        String seeds = IntStream.range(0, NODES).mapToObj(seed -> TestHosts.address(seed % HOSTS) + ":" + port(seed))
                .collect(Collectors.joining(" "));
        Files.writeString(own.resolve("granary.conf"), """
                bind %s
                port %d
                protected-mode no
                unixsocket %s
                dir %s
                cluster-enabled yes
                cluster-seed-nodes %s
                cluster-init-primaries 3
                cluster-init-replicas 1
                cluster-node-timeout %d
                repl-diskless-sync-delay 0
                cluster-promise on
                appendonly yes
                """.formatted(TestHosts.address(node % HOSTS), port(node), socket(node), own, seeds, NODE_TIMEOUT_MS));
        hosts.start(node % HOSTS, List.of(Path.of("../target/dist/bin/granary-server").toAbsolutePath().toString(),
                own.resolve("granary.conf").toString()), own.resolve("log"));
    }

    private static int port(int node) {
        return 7000 + node;
    }

    private Path socket(int node) {
        return folder.resolve(node + ".sock");
    }

    /** Waits until each host has one primary, whose replica counts, and no node suspects another. */
    private void awaitWhole() {
        await().atMost(WHOLE).pollInterval(Duration.ofMillis(200)).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            List<Integer> hostsOfPrimaries = new ArrayList<>();
            for (int node = 0; node < NODES; node++) {
                try (UnixClient client = new UnixClient(socket(node))) {
                    assertThat(client.ask("CLUSTER NODES")).as("node %d; logs in %s", node, folder).doesNotContain("fail", "disconnected");
                    if (client.ask("INFO replication").contains("write_quorum_replicas:1")) {
                        assertThat(client.ask("INFO replication")).contains("state=online");
                        hostsOfPrimaries.add(node % HOSTS);
                    }
                }
            }
            assertThat(hostsOfPrimaries).as("hosts of whole primaries; logs in %s", folder).containsExactlyInAnyOrder(0, 1, 2);
        });
    }
}
