package io.granary.node.features.balance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.node.cluster.NodePermission;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.fault.Faults;
import io.granary.node.kit.NodeUser;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerNetwork;
import io.granary.node.process.Shutdown;
import io.granary.node.simulation.Simulated;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster gives the slots of a busy primary to the others, but not while a node is down. */
class LoadBalancerTest {

    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);
    private static final int KEYS = 40;

    /** Keeps the owners of some slots of the first node busy until it is closed. */
    private static final class Load implements AutoCloseable {
        private final EmbeddedCluster cluster;
        private final List<String> keys = new ArrayList<>();
        private final Thread thread = Thread.ofPlatform().daemon().unstarted(this::run);
        private volatile boolean ended;

        Load(EmbeddedCluster cluster) {
            this.cluster = cluster;
            SlotSet slots = owned(cluster, 0);
            for (int i = 0; keys.size() < KEYS; i++) {
                if (slots.contains(Slot.of(("list:" + i).getBytes(StandardCharsets.US_ASCII)))) {
                    keys.add("list:" + i);
                }
            }
            thread.start();
        }

        private void run() {
            Map<Integer, Connection> clients = new HashMap<>();
            for (int i = 0; !ended; i++) {
                int port = cluster.node(0).view().owner(Slot.of(keys.get(i % KEYS).getBytes(StandardCharsets.US_ASCII))).port();
                // a key that has just moved is answered with a redirect, which costs nothing
                occupy(clients.computeIfAbsent(port, Load::connect), keys.get(i % KEYS), "0.01");
                // the requests take a third of the time, and the balancer relieves a primary that takes more than a tenth
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
            clients.values().forEach(Connection::close);
        }

        private static Connection connect(int port) {
            try {
                return Connection.to(port);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        @Override
        public void close() {
            ended = true;
        }
    }

    /** The time of a transaction counts as load of its slot. */
    private static Frame occupy(Connection client, String key, String seconds) {
        client.ask("MULTI");
        client.ask("EXISTS", key);
        client.ask("DEBUG", "SLEEP", seconds);
        return client.ask("EXEC");
    }

    private static EmbeddedCluster start(int primaries) {
        return EmbeddedCluster.startWithReplicas(primaries, 1, NodeUser.allowing(NodePermission.BALANCING,
                "--cluster-balance-period", "200", "--cluster-node-timeout", "5000", "--enable-debug-command", "yes"));
    }

    private static SlotSet owned(EmbeddedCluster cluster, int node) {
        return cluster.node(node).view().ownedBy(cluster.node(node).view().myself());
    }

    private static void set(EmbeddedCluster cluster, String value) throws IOException {
        for (EmbeddedNode node : cluster.nodes().stream().filter(EmbeddedNode::isRunning).toList()) {
            try (Connection client = Connection.to(node.port())) {
                assertThat(client.ask("CONFIG", "SET", "cluster-balance-slots-per-hour", value).text()).isEqualTo("OK");
            }
        }
    }

    private static int exports(EmbeddedCluster cluster) throws IOException {
        try (Connection client = Connection.to(cluster.node(0).port())) {
            Frame moves = client.ask("CLUSTER", "GETSLOTMIGRATIONS");
            return moves.items().size();
        }
    }

    @Simulated
    @Tag("system")
    void aBusyPrimaryGivesSlotsAwayWhileAllNodesRun() throws IOException {
        try (EmbeddedCluster cluster = start(3); Load _ = new Load(cluster)) {
            int before = owned(cluster, 0).size();
            cluster.node(5).stop();
            await().atMost(LONG_TIMEOUT).until(() -> cluster.nodes().stream().limit(3).allMatch(node -> node.view().nodes().stream()
                    .anyMatch(each -> each.is(NodeFlag.FAIL) || each.is(NodeFlag.PFAIL))));
            set(cluster, "2000");
            // in this time a cluster without a failure moves slots
            await().during(Duration.ofSeconds(8)).pollInterval(Duration.ofSeconds(1)).until(() -> exports(cluster) == 0);

            cluster.node(5).start();
            await().atMost(LONG_TIMEOUT).until(() -> owned(cluster, 0).size() < before);

            assertThat(before - owned(cluster, 0).size()).isLessThanOrEqualTo(2000);
            set(cluster, "0");
            assertThat(exports(cluster)).isPositive();
        }
    }

    @Simulated
    void aBugIsReportedAndTheNextTurnStillComes() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 0)) {
            Configuration configuration = Configuration.of("--cluster-balance-slots-per-hour", "1", "--cluster-balance-period", "200");
            Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, new Shutdown(), () -> { });
            NodeConnector withBug = new NodeConnector(
                    () -> {
                        throw new IllegalStateException("a bug");
                    },
                    null, PeerNetwork.DIRECT, new NodeTls(configuration, Clock.SYSTEM, NodeLog.silent(),
                            TestFaults.threads()), configuration);
            LoadBalancer balancer = new LoadBalancer(cluster.node(0)::view, withBug, Clock.SYSTEM, NodeLog.silent(), faults, configuration);

            await().atMost(LONG_TIMEOUT).until(() -> {
                balancer.tick();
                return faults.count() >= 2;
            });
        }
    }

    /** The new primaries know how many slots have moved, and which. */
    @Test
    @Tag("soak")
    void theLimitOfAnHourAppliesAcrossFailovers() throws IOException {
        try (EmbeddedCluster cluster = start(2); Load _ = new Load(cluster)) {
            int before = owned(cluster, 0).size();
            set(cluster, "5");
            await().atMost(LONG_TIMEOUT).until(() -> owned(cluster, 0).size() == before - 5);
            for (int i = 2; i < 4; i++) {
                EmbeddedNode successor = cluster.node(i);
                await().atMost(LONG_TIMEOUT).until(successor::isInSync);
                try (Connection client = Connection.to(successor.port())) {
                    assertThat(client.ask("CLUSTER", "FAILOVER").text()).isEqualTo("OK");
                }
                await().atMost(LONG_TIMEOUT).until(() -> successor.view().myself().isPrimary());
            }
            Set<Integer> sizes = Set.of(owned(cluster, 2).size(), owned(cluster, 3).size());
            assertThat(sizes).contains(before - 5);

            await().during(Duration.ofSeconds(8)).atMost(LONG_TIMEOUT)
                    .until(() -> sizes.equals(Set.of(owned(cluster, 2).size(), owned(cluster, 3).size())));
        }
    }

    /** A replica that takes over has counted the reads of its own clients, which are no load of the last second. */
    @Simulated
    @Tag("soak")
    void aFailoverIsNoLoad() throws IOException {
        try (EmbeddedCluster cluster = start(3)) {
            NodeId measuring = cluster.nodes().stream().limit(3).map(EmbeddedNode::id).min(Comparator.comparing(NodeId::hex)).orElseThrow();
            EmbeddedNode replica = cluster.nodes().stream().skip(3).filter(node -> !node.view().myself().primary().equals(measuring))
                    .max(Comparator.comparing(node -> node.id().hex())).orElseThrow();
            SlotSet slots = replica.view().ownedBy(replica.view().node(replica.view().myself().primary()));
            // a single busy slot would not move anyway
            List<String> keys = IntStream.range(0, Slot.COUNT).mapToObj(i -> "list:" + i)
                    .filter(name -> slots.contains(Slot.of(name.getBytes(StandardCharsets.US_ASCII)))).limit(10).toList();
            try (Connection client = Connection.to(replica.port())) {
                client.ask("READONLY");
                for (String key : keys) {
                    assertThat(occupy(client, key, "0.2").isError()).isFalse();
                }
                set(cluster, "2000");
                // the load counts from the tenth measurement on
                await().pollDelay(Duration.ofSeconds(3)).until(() -> exports(cluster) == 0);
                assertThat(client.ask("CLUSTER", "FAILOVER").text()).isEqualTo("OK");
                await().atMost(LONG_TIMEOUT).until(() -> replica.view().myself().isPrimary());
            }
            await().during(Duration.ofSeconds(3)).atMost(LONG_TIMEOUT)
                    .until(() -> owned(cluster, cluster.nodes().indexOf(replica)).equals(slots));
        }
    }
}
