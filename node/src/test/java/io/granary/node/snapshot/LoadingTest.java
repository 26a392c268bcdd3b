package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How a node loads its RDB file when it starts. */
@Timeout(60)
class LoadingTest {

    @TempDir
    private Path folder;

    private Path file() {
        return folder.resolve("dump.rdb");
    }

    /** Saves a file with three keys in two databases. One of the keys has expired long ago. */
    private void save() {
        try (LiveServer server = TestNode.start("--dir", folder.toString(), "--appendonly", "no"); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("SET", "b", "text ".repeat(20));
            client.ask("SET", "short", "lived", "PX", "1");
            client.ask("SELECT", "3");
            client.ask("SET", "c", "3", "PXAT", "4000000000000");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        }
    }

    private Node node(int port, Shutdown shutdown, String... more) {
        String[] arguments = Arrays.copyOf(new String[] {
            "--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString()}, 6 + more.length);
        System.arraycopy(more, 0, arguments, 6, more.length);
        return new Node(Configuration.of(arguments), NodeLog.silent(), Surroundings.MACHINE, shutdown);
    }

    private void refused(String reason) throws IOException {
        Node node = node(NodePorts.next(), new Shutdown());
        try {
            assertThatThrownBy(node::start).isInstanceOfSatisfying(StartFailure.class, failure -> {
                assertThat(failure.lines().getFirst()).contains("dump.rdb", reason);
                assertThat(failure.lines().getLast())
                        .isEqualTo("Fatal error loading the DB, check server logs. Exiting.");
            });
        } finally {
            node.stop();
        }
    }

    @Test
    void keysWhoseTimeHasComeAreLeftOut() {
        save();
        try (TestNode node = TestNode.start("--dir", folder.toString()); Connection client = node.connect()) {
            assertThat(client.ask("INFO", "persistence").text())
                    .contains("rdb_last_load_keys_loaded:3", "rdb_last_load_keys_expired:1");
            assertThat(client.ask("INFO", "keyspace").text()).contains("db0:keys=2,expires=0", "db3:keys=1,expires=1");
            assertThat(node.log()).contains("Done loading RDB, keys loaded: 3, keys expired: 1.", "DB loaded from disk: ");
        }
    }

    @Test
    void aDamagedFileIsRefusedWithTheReason() throws IOException {
        save();
        byte[] whole = Files.readAllBytes(file());
        Files.write(file(), Arrays.copyOf(whole, whole.length / 2));
        refused("the RDB ends in the middle");
        byte[] flipped = whole.clone();
        flipped[whole.length - 20] ^= 4;
        Files.write(file(), flipped);
        refused(", at byte ");
        Files.write(file(), "This is not an RDB file".getBytes());
        refused("this is no RDB");
        Files.write(file(), new byte[0]);
        refused("the RDB ends in the middle");
        Files.delete(file());
        Files.createDirectory(file());
        refused("s a directory");
    }

    @Test
    void aTypeThatIsMissingHereIsRefusedByName() throws IOException {
        String idOfGraphs = "\201" + "\202\266\251\205\326\255\150\001";
        String ofModule = "REDIS0011" + "\7" + "\5board" + idOfGraphs + "\0" + "\377" + "\0".repeat(8);
        Files.write(file(), ofModule.getBytes(StandardCharsets.ISO_8859_1));
        refused("a value of the module type graphdata at key 'board', a type that this version does not have");
    }

    /** Until the whole file is loaded, clients can connect, but get a LOADING error. */
    @Simulated
    void whileItLoadsClientsAreAskedToWait() throws Exception {
        save();
        int port = NodePorts.next();
        Node node = node(port, new Shutdown(), "--key-load-delay", "800000");
        CompletableFuture<Void> listening = new CompletableFuture<>();
        CompletableFuture<Void> start = CompletableFuture.runAsync(() -> {
            try {
                node.start(() -> listening.complete(null));
            } catch (StartFailure failure) {
                throw new IllegalStateException(failure);
            }
        });
        listening.join();
        try (Connection client = Connection.to(port)) {
            assertThat(client.ask("GET", "a").text()).isEqualTo("LOADING Redis is loading the dataset in memory");
            assertThat(client.ask("SET", "a", "2").text()).startsWith("LOADING");
            assertThat(client.ask("PING").text()).startsWith("LOADING");
            assertThat(client.ask("INFO", "persistence").text())
                    .contains("loading:1", "async_loading:0", "loading_total_bytes:");
            start.join();
            assertThat(client.ask("GET", "a").text()).isEqualTo("1");
            assertThat(client.ask("INFO", "persistence").text()).contains("loading:0").doesNotContain("loading_total_bytes");
        } finally {
            start.join();
            node.stop();
        }
    }

    /** ioredis sends its waiting commands as soon as INFO has {@code loading:0}. */
    @Test
    void infoReportsTheLoadingBeforeTheFileIsOpened() throws StartFailure {
        save();
        int port = NodePorts.next();
        Node node = node(port, new Shutdown());
        try {
            node.start(() -> {
                try (Connection client = Connection.to(port)) {
                    assertThat(client.ask("GET", "a").text()).startsWith("LOADING");
                    assertThat(client.ask("INFO", "persistence").text().lines()).contains("loading:1", "loading_eta_seconds:1");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } finally {
            node.stop();
        }
    }

    @Test
    void aNodeThatIsToEndLoadsNoFurther() throws IOException {
        save();
        Shutdown shutdown = new Shutdown();
        shutdown.request(Shutdown.Wish.of("", () -> { }));
        Node node = node(NodePorts.next(), shutdown);
        try {
            assertThatThrownBy(node::start).isInstanceOf(StartFailure.class)
                    .hasMessage("Received shutdown signal during loading, exiting now.");
        } finally {
            node.stop();
        }
    }

    @Test
    void aNodeClaimsUnassignedSlotsOfWhichItHasKeys() {
        try (TestNode standalone = TestNode.start("--dir", folder.toString()); Connection client = standalone.connect()) {
            client.ask("SET", "foo", "bar");
            client.ask("SAVE");
        }
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--cluster-enabled", "yes",
                        "--cluster-require-full-coverage", "no");
                Connection client = node.connect()) {
            await().until(() -> client.ask("GET", "foo").text().equals("bar"));
            assertThat(node.log()).contains("I have keys for unassigned slot 12182. Taking responsibility for it.");
            assertThat(client.ask("CLUSTER", "SLOTS").toString()).contains("12182");
        }
    }

    /** Such keys may be the rest of a move that has failed, while their source still has all of them. */
    @Test
    void aNodeClaimsNoSlotWhoseKeysItWasDeleting() throws IOException {
        try (TestNode standalone = TestNode.start("--dir", folder.toString()); Connection client = standalone.connect()) {
            client.ask("MSET", "foo", "lost", "bar", "kept");
            client.ask("SAVE");
        }
        ByteBuffer lost = ByteBuffer.allocate(SlotSet.BYTES);
        SlotSet.of(12182).write(lost, 0);
        Files.write(folder.resolve("nodes.conf.lost"), lost.array());
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--cluster-enabled", "yes",
                        "--cluster-require-full-coverage", "no");
                Connection client = node.connect()) {
            await().until(() -> client.ask("GET", "bar").text().equals("kept"));
            assertThat(client.ask("GET", "foo").text()).startsWith("CLUSTERDOWN");
        }
    }
}
