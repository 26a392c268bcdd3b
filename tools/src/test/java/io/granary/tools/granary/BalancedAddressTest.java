package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.TcpProxy;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.tools.backup.Backup;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The CLI behind an address that leads to another node with each connection. A subcommand is right, or it fails. */
@Tag("system")
class BalancedAddressTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(5000);
    private static final String[] NO_SYNC_DELAY = {"--repl-diskless-sync-delay", "0"};
    private static final String[] NO_CLUSTER = {"--cluster-enabled", "no", "--repl-diskless-sync-delay", "0"};
    private static final Set<String> DISCOVERY = Set.of("PROBLEMS", "INFO", "CLUSTER NODES", "CLUSTER INFO", "CLUSTER VOTERS");

    private final Set<String> balancedRequests = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path folder;

    private TcpProxy proxy(IntSupplier targets) {
        return new TcpProxy(targets, () -> {
            FrameDecoder requests = new FrameDecoder();
            return (toServer, bytes, length) -> {
                if (toServer && length > 0) {
                    requests.feed(bytes, 0, length);
                    record(requests);
                }
                return true;
            };
        });
    }

    private void record(FrameDecoder requests) {
        try {
            for (Frame request = requests.next(); request != null; request = requests.next()) {
                balancedRequests.add(request.items().stream().map(Frame::text).collect(Collectors.joining(" ")));
            }
        } catch (IOException notResp) {
            balancedRequests.add(notResp.toString());
        }
    }

    private TcpProxy roundRobin(List<EmbeddedNode> nodes) {
        AtomicInteger connections = new AtomicInteger();
        return proxy(() -> nodes.get(connections.getAndIncrement() % nodes.size()).port());
    }

    /** Runs a subcommand whose second word is the address, and requires that it has only discovered the cluster there. */
    private String run(int code, TcpProxy balancer, String subcommand, Object... arguments) {
        List<String> words = new ArrayList<>(List.of(subcommand, balancer.address()));
        List.of(arguments).forEach(argument -> words.add(argument.toString()));
        return run(code, words.toArray(String[]::new));
    }

    private String run(int code, String... words) {
        Run run = Run.expecting(code, words);
        assertThat(balancedRequests).as(words[0]).isNotEmpty().isSubsetOf(DISCOVERY);
        return run.out() + run.err();
    }

    @Simulated
    void subcommandsUseTheAddressOnlyForDiscovery() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--repl-diskless-sync-delay", "0", "--appendonly", "yes");
        Keys keys = Keys.write(Address.parse(cluster.node(0).address()), 300);
        String[] members = cluster.nodes().stream().map(EmbeddedNode::address).toArray(String[]::new);
        try (TcpProxy balancer = roundRobin(cluster.nodes())) {
            assertThat(run(0, balancer, "status")).contains(members);
            assertThat(run(0, balancer, "info")).contains(members);
            assertThat(run(0, balancer, "top", "--once")).contains(members);
            Instant afterAllStarts = Instant.now().plusSeconds(60).truncatedTo(ChronoUnit.SECONDS);
            assertThat(run(0, balancer, "upgrade", "--run", "restart {node}", "--since", afterAllStarts, "--dry-run")).contains(members);
            assertThat(run(0, balancer, "check")).contains("3 primaries, 3 replicas");
            assertThat(run(0, balancer, "call", "CLUSTER", "MYID"))
                    .contains(cluster.nodes().stream().map(node -> node.address() + ": " + node.id().hex()).toList());
            run(0, balancer, "compare");
            run(0, balancer, "fix", "--yes");
            run(0, balancer, "set-timeout", 7000);
            run(0, balancer, "voters", "--set", id(0) + "," + id(1) + "," + id(2), "--yes");
            run(0, balancer, "promise", "off", "--yes");

            run(0, balancer, "backup", folder.resolve("backup"));
            run(0, balancer, "call", "--only-primaries", "FLUSHALL");
            run(0, balancer, "undo");
            keys.assertIntact();
            run(0, balancer, "call", "--only-primaries", "FLUSHALL");
            run(0, balancer, "restore", folder.resolve("backup"));
            keys.assertIntact();

            run(0, balancer, "reshard", "--from", id(1), "--to", id(0), "--slots", 1000, "--yes");
            run(0, balancer, "rebalance", "--dry-run", "--plan-file", folder.resolve("plan"));
            run(0, "apply", folder.resolve("plan").toString(), balancer.address(), "--yes");
            run(0, balancer, "failover", id(3));
            run(0, balancer, "del-node", id(5), "--yes");
            try (EmbeddedCluster fresh = EmbeddedCluster.unformed(1, NO_SYNC_DELAY)) {
                List<EmbeddedNode> remaining = cluster.nodes().subList(0, 5);
                try (TcpProxy smaller = roundRobin(remaining)) {
                    run(0, "add-node", fresh.node(0).address(), smaller.address(), "--replica");
                    assertThat(run(0, smaller, "check")).contains("3 primaries, 3 replicas");
                }
                keys.assertIntact();
            }
        }
    }

    @Simulated
    void aContinuousBackupRecordsEachShard() throws IOException, InterruptedException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, NO_SYNC_DELAY);
        try (TcpProxy balancer = roundRobin(cluster.nodes())) {
            Thread backup = Thread.ofPlatform().start(() -> Run.of("backup", "--continuous", balancer.address(), folder.toString()));
            Keys keys;
            Instant written;
            try {
                await().until(() -> Survey.spreadingFrom(List.of(Address.parse(cluster.node(0).address())), ACCESS).lastBackup() > 0);
                keys = Keys.write(Address.parse(cluster.node(0).address()), 300);
                written = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
                await().until(() -> Run.of("restore", balancer.address(), folder.toString(), "--at", written.toString(),
                        "--prefix", "probe:").code() == 0);
            } finally {
                backup.interrupt();
                backup.join();
            }
            run(0, balancer, "call", "--only-primaries", "FLUSHALL");
            run(0, balancer, "restore", folder, "--at", written);
            keys.assertIntact();
        }
    }

    @Simulated
    void topDoesNotCountItsOwnCommands() throws InterruptedException {
        cluster = EmbeddedCluster.start(3);
        StringWriter out = new StringWriter();
        Supplier<List<String>> totals = () -> out.toString().lines().filter(line -> line.contains("slots served")).toList();
        try (TcpProxy balancer = roundRobin(cluster.nodes())) {
            Thread top = Thread.ofPlatform().start(() -> Run.printingTo(out, "top", balancer.address(), "--interval", "1"));
            await().until(() -> totals.get().size() > 3);
            top.interrupt();
            top.join();
        }
        // the first page has the rates that the nodes report
        assertThat(totals.get().stream().skip(1)).allMatch(line -> line.endsWith(" 0 ops/s"));
    }

    /** The simulator cannot run its web server. */
    @Test
    void theDashboardUsesTheAddressOnlyForDiscovery() throws IOException {
        cluster = EmbeddedCluster.start(2);
        try (TcpProxy balancer = roundRobin(cluster.nodes()); RunningDashboard dashboard = new RunningDashboard(balancer.address())) {
            assertThat(dashboard.url()).startsWith("http://");
            assertThat(balancer.acceptedConnections()).isOne();
        }
    }

    @Simulated
    void dataArriveThroughTheAddress() throws IOException {
        cluster = EmbeddedCluster.start(3);
        try (EmbeddedCluster old = EmbeddedCluster.unformed(2, NO_CLUSTER); TcpProxy balancer = roundRobin(cluster.nodes())) {
            for (EmbeddedNode server : old.nodes()) {
                try (Connection connection = Connection.open(Address.parse(server.address()), ACCESS)) {
                    connection.call("SET", "from " + server.port(), "value");
                }
            }
            run(0, "follow", old.node(0).address(), balancer.address());
            assertThat(run(0, balancer, "following")).contains(old.node(0).address());
            run(0, balancer, "take-over");
            run(0, balancer, "import", "--from", old.node(1).address());
            assertThat(Run.expecting(0, "info", balancer.address(), "--json").json().get("keys").asInt()).isEqualTo(2);
            assertThat(run(1, balancer, "rejoin", "--surplus", folder)).contains("pair");
        }
    }

    @Simulated
    void theAddressCannotNameANode() {
        cluster = EmbeddedCluster.startWithReplicas(1, 2, NO_SYNC_DELAY);
        String any = cluster.node(0).address();
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(4);
                TcpProxy replicas = roundRobin(cluster.nodes().subList(1, 3));
                TcpProxy empty = roundRobin(fresh.nodes().subList(0, 2))) {
            assertThat(List.of(
                    run(1, replicas, "failover"),
                    run(1, replicas, "del-node", "--yes"),
                    run(1, replicas, "call", "--only-node", replicas.address(), "PING"),
                    run(1, replicas, "reshape", any, "--shards", 1, "--replicas", 1, "--yes"),
                    run(1, empty, "add-node", any),
                    run(1, empty, "create", fresh.node(2).address(), fresh.node(3).address(), "--yes")))
                    .allSatisfy(output -> assertThat(output).contains("leads to several nodes"));
        }
    }

    @Simulated
    void anotherAddressOfOneNodeNamesIt() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 2, NO_SYNC_DELAY);
        try (TcpProxy tunnel = roundRobin(List.of(cluster.node(2)))) {
            run(0, tunnel, "failover");
        }
        assertThat(tell(2, "INFO", "replication")).contains("role:master");
    }

    /** As if a new pod had got the address of a primary. */
    @Simulated
    void aBackupFailsIfAnotherNodeTakesTheAddressOfAPrimary() {
        cluster = EmbeddedCluster.start(2, NO_SYNC_DELAY);
        AtomicInteger connections = new AtomicInteger();
        int surveys = 2;
        try (TcpProxy address = proxy(() -> cluster.node(connections.getAndIncrement() == surveys ? 1 : 0).port())) {
            Survey survey = Survey.of(List.of(Address.parse(address.address()), Address.parse(cluster.node(1).address())), ACCESS);
            Backup backup = new Backup(folder);

            assertThatIOException().isThrownBy(() -> backup.take(survey, ACCESS, _ -> { }, _ -> { }))
                    .withMessageContaining("another node than " + id(0));
            assertThat(backup.isComplete()).isFalse();
        }
    }

    @Simulated
    void serversWithoutAClusterAreNotMixedUp() throws IOException {
        cluster = EmbeddedCluster.start(1);
        try (EmbeddedCluster servers = EmbeddedCluster.unformed(2, NO_CLUSTER); TcpProxy balancer = roundRobin(servers.nodes())) {
            assertThat(Run.expecting(1, "backup", balancer.address(), folder.toString()).err()).contains("another node");
            assertThat(Run.expecting(1, "call", balancer.address(), "FLUSHALL").out()).contains("another node");
            assertThat(Run.expecting(1, "import", cluster.node(0).address(), "--from", balancer.address()).err()).contains("another node");
        }
    }

    @Simulated
    void theVerificationNeedsNoFurtherPermission() throws IOException {
        cluster = EmbeddedCluster.start(2);
        Run.expecting(0, "call", cluster.node(0).address(), "ACL", "SETUSER", "ops", "on", ">secret", "+info", "+cluster|nodes",
                "+cluster|info", "+dbsize");
        Access access = new Access("ops", "secret", ACCESS.timeoutMs());
        List<Address> nodes = Survey.spreadingFrom(List.of(Address.parse(cluster.node(0).address())), access).answering().stream()
                .map(NodeReport::address).toList();

        try (Connection connection = Connection.open(nodes.getFirst(), access)) {
            assertThat(connection.text("DBSIZE")).isEqualTo("0");
        }
        Address taken = new Address(nodes.getLast().host(), nodes.getLast().port(), nodes.getFirst().expected());
        assertThatIOException().isThrownBy(() -> Connection.open(taken, access).close()).withMessageContaining("another node");
    }
}
