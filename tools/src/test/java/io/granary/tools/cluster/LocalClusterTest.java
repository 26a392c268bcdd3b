package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes, as {@code granary up} and {@code down} run them. */
class LocalClusterTest {

    private static final int NODES = 4;
    private static final int REPLICAS_EACH = 1;
    private static final int TIMEOUT_MS = 60_000;

    @TempDir
    private Path folder;
    private Path launcher;
    private LocalCluster cluster;

    @BeforeEach
    void prepare() throws IOException {
        launcher = TestLauncher.writeTo(folder);
        cluster = LocalCluster.of(folder.resolve("data"), NodePorts.next(NODES), NODES);
    }

    @AfterEach
    void stop() throws IOException {
        cluster.stop(Deadline.inSeconds(30));
    }

    private void up() throws IOException {
        Deadline deadline = Deadline.inSeconds(60);
        cluster.start(launcher, 0, deadline);
        Placement placement = Placement.of(cluster.addresses(), Map.of(), REPLICAS_EACH);
        assertThat(new Formation(cluster.addresses(), placement, Access.within(TIMEOUT_MS), _ -> { }).form(deadline)).isTrue();
    }

    @Test
    void existingNodesKeepTheirSentinelPorts() throws IOException {
        int first = cluster.firstPort();
        cluster.configure(Access.within(TIMEOUT_MS), node -> node.port() == first ? List.of("sentinel-port 26379") : List.of());

        assertThat(LocalCluster.resumed(folder.resolve("data"), null, null).addresses("sentinel-port"))
                .containsExactly(Address.local(26379));
    }

    @Test
    @Tag("system")
    void aClusterIsFormedOnceAndSurvivesStoppingItsNodes() throws IOException {
        up();
        List<String> ids = ids();
        assertThat(Survey.of(cluster.addresses(), Access.within(TIMEOUT_MS)).coveredSlots()).isEqualTo(Slot.COUNT);
        List<NodeEntry> selves = selves();
        assertThat(selves.stream().map(NodeEntry::role)).containsExactly("primary", "primary", "replica", "replica");
        assertThat(selves.subList(2, 4).stream().map(NodeEntry::primaryId)).containsExactlyElementsOf(ids.subList(0, 2));

        assertThat(cluster.start(launcher, 0, Deadline.inSeconds(60)).nodes()).isEmpty();

        assertThat(cluster.stop(Deadline.inSeconds(30))).isEqualTo(NODES);
        assertThat(cluster.stop(Deadline.inSeconds(30))).isZero();
        try (ServerSocket _ = new ServerSocket(cluster.lastPort(), 50, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(this::up).hasMessageContaining("is taken");
            assertThat(cluster.nodes().getFirst().process()).as("a member goes on although another one cannot start").isPresent();
        }
        up();
        assertThat(ids()).isEqualTo(ids);

        cluster.stop(Deadline.inSeconds(30));
        cluster.wipe();
        assertThat(folder.resolve("data")).doesNotExist();
    }

    @Test
    @Tag("system")
    void aNodeThatWasRemovedStaysOut() throws IOException {
        Path data = folder.resolve("data");
        up();
        cluster.markJoined();
        List<Address> nodes = cluster.addresses();
        Run.expecting(0, "del-node", nodes.getFirst().toString(), nodes.getLast().toString(), "--yes");

        await().until(() -> LocalCluster.resumed(data, null, null).addresses().equals(nodes.subList(0, NODES - 1)));
        assertThat(LocalCluster.resumed(data, nodes.getFirst().port(), null).addresses()).isEqualTo(nodes.subList(0, NODES - 1));
        assertThat(LocalCluster.members(data).others().addresses()).containsExactly(nodes.getLast());
        assertThat(LocalCluster.resumed(data, null, NODES).addresses()).isEqualTo(nodes);
        assertThat(Run.expecting(0, "down", "--data", data.toString(), "--wipe", "--yes").out()).contains(NODES + " nodes stopped");
        assertThat(data).doesNotExist();
    }

    @Test
    @Tag("system")
    void aNodeThatIsStillEndingIsStartedAgain() throws IOException {
        LocalCluster one = LocalCluster.of(folder.resolve("one"), NodePorts.next(), 1);
        try {
            assertThat(one.start(launcher, 0, Deadline.inSeconds(60)).nodes()).hasSize(1);
            try (Connection connection = Connection.open(one.addresses().getFirst(), TIMEOUT_MS)) {
                // it hangs up, and lives for a moment longer
                assertThatThrownBy(() -> connection.call("SHUTDOWN", "NOSAVE")).isInstanceOf(IOException.class);
            }
            assertThat(one.start(launcher, 0, Deadline.inSeconds(20)).nodes()).hasSize(1);
        } finally {
            one.stop(Deadline.inSeconds(30));
        }
    }

    /** The clock of a virtual machine steps after the sleep of its laptop. A node with a password does not tell its process. */
    @Test
    @Tag("system")
    void aRunningNodeIsNeverTakenForAStoppedOne() throws IOException {
        cluster = LocalCluster.of(folder.resolve("data"), cluster.firstPort(), 1);
        cluster.configure(new Access(null, "secret", TIMEOUT_MS), _ -> List.of());
        LocalNode node = cluster.start(launcher, 0, Deadline.inSeconds(60)).nodes().getFirst();
        ProcessHandle process = node.process().orElseThrow();
        try {
            Path record = node.folder().resolve("node.pid");
            Files.delete(record);
            assertThatThrownBy(() -> cluster.stop(Deadline.inSeconds(30))).hasMessageContaining(node.address() + " still runs");

            Files.writeString(record, process.pid() + " " + process.info().startInstant().orElseThrow().minus(Duration.ofHours(1)));
            assertThat(cluster.stop(Deadline.inSeconds(30))).isOne();
            assertThat(process.isAlive()).isFalse();
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void whatIsNotAskedForIsAsInTheDataFolder() throws IOException {
        Path data = folder.resolve("data");
        assertThat(LocalCluster.resumed(data, null, null).addresses())
                .containsExactly(Address.local(7001), Address.local(7002), Address.local(7003),
                        Address.local(7004), Address.local(7005), Address.local(7006));
        for (int port : new int[] {7301, 7302}) {
            Path configuration = new LocalNode(data, port).configuration();
            Files.createDirectories(configuration.getParent());
            Files.createFile(configuration);
        }
        assertThat(LocalCluster.resumed(data, null, null).addresses())
                .containsExactly(Address.local(7301), Address.local(7302));
        assertThat(LocalCluster.resumed(data, null, 3).addresses())
                .containsExactly(Address.local(7301), Address.local(7302), Address.local(7303));
    }

    @Test
    void aNewNodeInheritsThePersistenceOfTheCluster() throws IOException {
        Path data = folder.resolve("data");
        List<String> persistence = List.of("appendonly yes", "appendfsync always", "save \"\"");
        LocalCluster.of(data, 7301, 3).configure(Access.within(TIMEOUT_MS), _ -> persistence);
        LocalCluster.resumed(data, null, 4).configure(Access.within(TIMEOUT_MS), _ -> List.of());
        assertThat(Files.readAllLines(new LocalNode(data, 7304).configuration())).containsAll(persistence);
    }

    @Test
    void noNodeOfTheDataFolderIsLeftOut() throws IOException {
        Path data = folder.resolve("data");
        for (int port : new int[] {7301, 7302, 7304}) {
            Path configuration = new LocalNode(data, port).configuration();
            Files.createDirectories(configuration.getParent());
            Files.createFile(configuration);
        }
        assertThat(LocalCluster.resumed(data, null, null).addresses())
                .containsExactly(Address.local(7301), Address.local(7302), Address.local(7304));
        assertThatThrownBy(() -> LocalCluster.resumed(data, null, 2)).isInstanceOf(IOException.class)
                .hasMessageContaining("has more nodes: 7304;").hasMessageContaining("--nodes").hasMessageContaining("down --wipe");
        assertThatThrownBy(() -> LocalCluster.resumed(data, 7302, 3)).isInstanceOf(IOException.class)
                .hasMessageContaining("has more nodes: 7301;");
    }

    /** The other nodes end, and the next attempt may use other ports. */
    @Test
    @Tag("system")
    void aPortThatIsTakenIsNamedAndNothingIsLeftBehind() throws IOException {
        int port = cluster.addresses().getLast().port();
        cluster.configure(Access.within(TIMEOUT_MS), _ -> List.of());
        try (ServerSocket _ = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> cluster.start(launcher, 0, Deadline.inSeconds(60)))
                    .isInstanceOf(IOException.class).hasMessageContaining("port " + port + " is taken");
        }
        for (LocalNode node : cluster.nodes()) {
            assertThat(node.process()).isEmpty();
        }
        assertThat(LocalCluster.existing(folder.resolve("data")).nodes()).isEmpty();
    }

    @Test
    @Tag("system")
    void aNodeThatDoesNotStartLeavesItsLastWords() throws IOException {
        Path data = folder.resolve("data");
        LocalNode first = cluster.nodes().getFirst();
        Files.createDirectories(first.configuration().getParent());
        Files.writeString(first.configuration(), "no-such-directive yes\n");
        Files.writeString(first.log(), "a line of an earlier start\n");

        assertThatThrownBy(() -> cluster.start(launcher, 0, Deadline.inSeconds(60)))
                .isInstanceOf(IOException.class).hasMessageContaining("no-such-directive").hasMessageNotContaining("earlier start");
        assertThat(data).exists();
    }

    private List<String> ids() {
        return selves().stream().map(NodeEntry::id).toList();
    }

    private List<NodeEntry> selves() {
        return Survey.of(cluster.addresses(), Access.within(TIMEOUT_MS)).reports().stream().map(NodeReport::self).toList();
    }

    @Test
    @Tag("system")
    void anErrorOfTheNodeArrivesInItsOwnWords() throws IOException {
        LocalCluster one = LocalCluster.of(folder.resolve("one"), cluster.addresses().getFirst().port(), 1);
        one.start(launcher, 0, Deadline.inSeconds(60));
        try (Connection connection = Connection.open(one.addresses().getFirst(), TIMEOUT_MS)) {
            assertThatThrownBy(() -> connection.call("GET")).isInstanceOf(ErrorReply.class)
                    .hasMessage("ERR wrong number of arguments for 'get' command");
        } finally {
            one.stop(Deadline.inSeconds(30));
        }
    }
}
