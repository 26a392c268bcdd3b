package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.tools.client.Connection;
import io.granary.tools.docs.TestDistribution;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Caches of 50 MB in processes of 256 MB, as the manual sizes them. The nodes are told this limit as their launcher tells them that of a
 * control group. The test compares it with the largest size that each process has had.
 */
@Tag("soak")
class SmallContainerTest {

    /** Two of the three primaries are a majority while the target of a move hangs. */
    private static final int NODES = 6;
    private static final int LIMIT_MB = 256;
    private static final int MB = 1 << 20;
    private static final int CLIENTS = 150;
    private static final int TIMEOUT_MS = 60_000;
    private static final int VALUES_IN_A_MB = 50;

    private final byte[] value = new byte[MB / VALUES_IN_A_MB];
    private final List<Socket> clients = new ArrayList<>();
    @TempDir
    private Path folder;
    private TrialCluster cluster;
    private int keys;

    @AfterEach
    void stop() throws IOException {
        closeClients();
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void noNodeOutgrowsItsLimit() throws Exception {
        Program granary = new Program("granary", List.of(
                "env", "JAVA25_HOME=" + System.getProperty("java.home"), "GRANARY_HEAP=" + LIMIT_MB / 4 + "m",
                "JAVA_OPTS=-Dgranary.memory-high-mb=" + LIMIT_MB, TestDistribution.built().resolve("bin/granary-server").toString()));
        cluster = TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, TIMEOUT_MS,
                "--maxmemory", "50mb", "--maxmemory-policy", "allkeys-lru");
        cluster.awaitSettled();
        new Random(1).nextBytes(value);
        TrialNode first = cluster.primaries().getFirst();
        TrialNode primary = cluster.primaries().getLast();
        String tag = TrialCluster.tagOf(first);

        write(first, tag, 40);
        Run.expecting(0, "reshard", first.address().toString(), "--ranges", slot(tag), "--to", primary.address().toString(), "--yes");
        write(primary, tag, 30);
        Run.expecting(0, "backup", first.address().toString(), folder.resolve("backup").toString());
        aReplicaHangs(primary, tag);
        theTargetOfAMoveHangs(primary, first, tag);
        clientsSendLargeValues(primary, tag);
        clientsDoNotReadLargeValues(primary, tag);

        assertThat(primary.ask("SET", tag, new byte[4 * MB])).as("the node has its memory back").isEqualTo("OK");
        cluster.awaitSettled();
        for (TrialNode node : cluster.nodes()) {
            System.out.println(node + " has had " + peakMb(node) + " MB");
            assertThat(peakMb(node)).as(node.toString()).isLessThanOrEqualTo(LIMIT_MB);
        }
    }

    private void aReplicaHangs(TrialNode primary, String tag) throws Exception {
        TrialNode replica = cluster.replicaOf(primary);
        replica.pause();
        writeUntil(primary, tag, () -> primary.info("replication").number("connected_slaves") == 0);
        assertThat(Files.readString(primary.log())).contains("Disconnecting replica", "of the 256.00M that it may use");
        replica.resume();
        cluster.awaitSettled();
        assertThat(primary.info("stats").number("sync_full")).isGreaterThan(1);
    }

    private void theTargetOfAMoveHangs(TrialNode source, TrialNode target, String tag) throws Exception {
        String id = target.ask("CLUSTER", "MYID");
        long before = target.info("memory").number("used_memory_dataset");
        source.ask("CONFIG", "SET", "rdb-key-save-delay", 2000);
        source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot(tag), slot(tag), "NODE", id);
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> target.info("memory").number("used_memory_dataset") > before + MB);
        target.pause();
        write(source, tag, LIMIT_MB / 2);
        target.resume();
        // the source frees the changes at once, but ends the move only when its write to the target returns
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> source.info("migrations").number("slot_migrations_remembered_failed") > 0);
        source.ask("CONFIG", "SET", "rdb-key-save-delay", 0);
        assertThat(Files.readString(source.log())).contains("no more changes can wait for the target");
        cluster.awaitSettled();
    }

    /** All requests are under way at the same time. */
    private void clientsSendLargeValues(TrialNode node, String tag) throws IOException {
        connectClients(node, "*3\r\n$3\r\nSET\r\n$" + tag.length() + "\r\n" + tag + "\r\n$" + 4 * MB + "\r\n");
        byte[] piece = new byte[MB / 4];
        for (int round = 0; round < 12; round++) {
            for (Socket client : clients) {
                try {
                    client.getOutputStream().write(piece);
                } catch (SocketException _) {
                    client.close();
                }
            }
        }
        assertThat(clients).as("the node closes only as many as it must").anyMatch(client -> !client.isClosed());
        assertThat(Files.readString(node.log())).contains("Closing a client with a request of at least");
        closeClients();
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> node.info("clients").number("connected_clients") < 5);
    }

    private void clientsDoNotReadLargeValues(TrialNode node, String tag) throws IOException {
        node.ask("SET", tag, new byte[8 * MB]);
        // a cache would evict the value, because the replies count towards maxmemory
        node.ask("CONFIG", "SET", "maxmemory-policy", "noeviction");
        connectClients(node, "GET " + tag + "\r\n");
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> node.info("stats").number("keyspace_hits") >= CLIENTS);
        assertThat(Files.readString(node.log())).contains("waiting bytes, because");
        closeClients();
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> node.info("clients").number("connected_clients") < 5);
        node.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
    }

    private void connectClients(TrialNode node, String firstBytes) throws IOException {
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new Socket(node.address().host(), node.address().port()));
            OutputStream out = clients.getLast().getOutputStream();
            out.write(firstBytes.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private void closeClients() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
        clients.clear();
    }

    private void writeUntil(TrialNode node, String tag, Callable<Boolean> done) throws Exception {
        for (int mb = 0; !done.call(); mb += 4) {
            assertThat(mb).as("MB that were written").isLessThan(2 * LIMIT_MB);
            write(node, tag, 4);
        }
    }

    private void write(TrialNode node, String tag, int mb) throws IOException {
        try (Connection connection = Connection.open(node.address(), TIMEOUT_MS)) {
            for (int i = 0; i < mb * VALUES_IN_A_MB; i++) {
                assertThat(connection.text("SET", tag + keys++, value)).isEqualTo("OK");
            }
        }
    }

    private static String slot(String tag) {
        return Integer.toString(Slot.of(tag.getBytes(StandardCharsets.US_ASCII)));
    }

    private static long peakMb(TrialNode node) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + node.pid() + "/status")).stream().filter(line -> line.startsWith("VmHWM:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).findFirst().orElseThrow() >> 10;
    }
}
