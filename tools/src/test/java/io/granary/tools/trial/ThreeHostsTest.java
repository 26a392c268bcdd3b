package io.granary.tools.trial;

import static io.granary.tools.trial.HostClients.nowMs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * One shard of three real nodes on three hosts keeps the promise while each host is cut off, and while an operator replaces volumes and
 * changes the number of shards with the CLI.
 */
@Tag("soak")
class ThreeHostsTest {

    private static final int HOSTS = 3;
    private static final int FIRST_PORT = 7000;
    private static final int NODE_TIMEOUT_MS = 3000;
    /** A reply to a write from before a cut may arrive so much later. */
    private static final int IN_FLIGHT_MS = 500;
    private static final Duration WHOLE = Duration.ofSeconds(90);
    private static final Path PROGRAMS = Path.of("../target/dist/bin").toAbsolutePath();
    /** A key in each quarter of the slots. */
    private static final List<String> KEYS = List.of("b", "c", "d", "a");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    @AutoClose
    private final TestHosts hosts = new TestHosts();
    @AutoClose
    private final HostClients clients = new HostClients(KEYS);
    private final List<HostNode> members = new CopyOnWriteArrayList<>();
    private int started;

    private record HostNode(int host, int port, Path socket, Process process) {

        String address() {
            return TestHosts.address(host) + ":" + port;
        }

        String ask(String command) throws IOException {
            return UnixClient.ask(socket, command);
        }
    }

    @BeforeEach
    void createShard() throws IOException {
        hosts.create(HOSTS);
        for (int host = 0; host < HOSTS; host++) {
            start(host, FIRST_PORT);
        }
        granary("create " + addresses(" ") + " --replicas 2 --voters --promise --wait");
        members.forEach(this::employ);
        awaitWhole();
    }

    @Test
    void theShardOutlivesEachHost() throws IOException, InterruptedException, ExecutionException {
        for (TestHosts.Cut cut : TestHosts.Cut.values()) {
            for (int host = 0; host < HOSTS; host++) {
                lose(host, cut);
            }
        }
        clients.requireLinearizableHistory();
    }

    @Test
    void theShardGetsNewVolumesAndGrowsAndShrinks() throws IOException, InterruptedException, ExecutionException {
        for (HostNode old : List.copyOf(members)) {
            replaceVolume(old);
        }
        shrink(grow());
        lose(primary().host(), TestHosts.Cut.DROP);
        clients.requireLinearizableHistory();
    }

    private void lose(int host, TestHosts.Cut cut) throws IOException {
        String role = primary().host() == host ? "primary" : "replica";
        hosts.cutOff(host, cut);
        long cutMs = nowMs();
        long waitMs = Collections.max(clients.awaitWrites(cutMs + IN_FLIGHT_MS)) - cutMs;
        System.out.println(cut + " of host " + host + " with a " + role + ": the shard takes writes after at most " + waitMs + " ms");
        awaitGoingOnWithout(host);
        hosts.connectAll();
        awaitWhole();
    }

    private void replaceVolume(HostNode old) throws IOException {
        String id = old.ask("CLUSTER MYID");
        kill(old);
        awaitGoingOnWithout(old.host());
        HostNode fresh = start(old.host(), old.port());
        employ(fresh);
        String entry = members.getFirst().address();
        granary("del-node " + entry + " " + id);
        granary("add-node " + fresh.address() + " " + entry + " --replica");
        granary("voters " + entry + " --set " + addresses(","));
        awaitWhole();
    }

    /** Returns the primaries of three further shards. */
    private List<HostNode> grow() throws IOException {
        HostNode entry = members.getFirst();
        List<HostNode> added = new ArrayList<>();
        for (int host = 0; host < HOSTS; host++) {
            added.add(start(host, FIRST_PORT + 1));
            employ(added.getLast());
            granary("add-node " + added.getLast().address() + " " + entry.address());
        }
        granary("rebalance " + entry.address() + " --use-empty-primaries");
        assertThat(entry.ask("CLUSTER INFO")).contains("cluster_size:4", "cluster_voters:3");
        clients.awaitWrites(nowMs());
        return added;
    }

    private void shrink(List<HostNode> added) throws IOException {
        String entry = members.getFirst().address();
        granary("rebalance " + entry + added.stream().map(node -> " --weight " + node.address() + "=0").collect(Collectors.joining()));
        for (HostNode node : added) {
            granary("del-node " + entry + " " + node.address());
            kill(node);
        }
        awaitWhole();
    }

    /** Starts a node with an empty folder. */
    private HostNode start(int host, int port) throws IOException {
        Path own = Files.createDirectory(folder.resolve("node" + started++));
        Path socket = own.resolve("socket");
        Path configuration = Files.writeString(own.resolve("granary.conf"), """
                bind %s
                port %d
                protected-mode no
                unixsocket %s
                dir %s
                cluster-enabled yes
                cluster-bus-secret the-secret-of-three-test-hosts-0123456789
                cluster-node-timeout %d
                repl-diskless-sync-delay 0
                appendonly yes
                """.formatted(TestHosts.address(host), port, socket, own, NODE_TIMEOUT_MS));
        List<String> command = List.of(PROGRAMS.resolve("granary-server").toString(), configuration.toString());
        members.add(new HostNode(host, port, socket, hosts.start(host, command, own.resolve("log"))));
        return members.getLast();
    }

    /** Gives a node its clients, as soon as it answers. */
    private void employ(HostNode node) {
        eventually(() -> assertThat(node.ask("PING")).isEqualTo("+PONG"));
        clients.workAt(node.socket(), () -> members.contains(node));
    }

    private void kill(HostNode node) {
        members.remove(node);
        node.process().destroyForcibly().onExit().join();
    }

    private void granary(String arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(PROGRAMS.resolve("granary").toString()));
        command.addAll(List.of((arguments + " --yes").split(" ")));
        Path output = folder.resolve("output");
        int code = hosts.start(0, command, output).onExit().orTimeout(WHOLE.toSeconds(), TimeUnit.SECONDS).join().exitValue();
        assertThat(code).as("granary %s: %s; logs in %s", arguments, Files.readString(output), folder).isZero();
    }

    private String addresses(String separator) {
        return members.stream().map(HostNode::address).collect(Collectors.joining(separator));
    }

    /** The primary of the whole shard. */
    private HostNode primary() {
        return awaitPrimary(members);
    }

    /** Waits until one of these nodes is a primary that counts all the others, and no further replica. */
    private HostNode awaitPrimary(List<HostNode> nodes) {
        List<HostNode> found = new ArrayList<>();
        eventually(() -> {
            for (HostNode node : nodes) {
                if (node.ask("INFO replication").contains("write_quorum_replicas:" + (nodes.size() - 1))) {
                    found.add(node);
                }
            }
            assertThat(found).as("primaries among %s", nodes).isNotEmpty();
        });
        return found.getFirst();
    }

    private void awaitGoingOnWithout(int host) {
        awaitPrimary(members.stream().filter(node -> node.host() != host).toList());
        clients.awaitWrites(nowMs());
    }

    /** Waits until each replica could take over. */
    private void awaitWhole() {
        eventually(() -> {
            for (HostNode node : members) {
                assertThat(node.ask("CLUSTER NODES")).doesNotContain("fail", "disconnected").containsOnlyOnce("master");
                assertThat(node.ask("CLUSTER INFO")).contains("cluster_voters_reachable:3");
                assertThat(node.ask("INFO promise")).contains("write_quorum:majority").doesNotContain("write_quorum_counted:0");
                assertThat(node.ask("INFO replication")).containsAnyOf("write_quorum_replicas:2", "master_link_status:up");
            }
        });
        clients.awaitWrites(nowMs());
    }

    private void eventually(ThrowingRunnable assertions) {
        await("logs in " + folder).atMost(WHOLE).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(assertions);
    }
}
