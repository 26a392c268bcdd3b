package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** CLUSTERSCAN returns the keys of all nodes, also of slots that move meanwhile. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ClusterScanTest {

    /** Slot 0. */
    private static final String TAG = "{06S}";
    private static final int KEYS = 150;

    private EmbeddedCluster cluster;

    @BeforeAll
    void start() throws IOException {
        cluster = EmbeddedCluster.start(2);
        try (Connection first = Connection.to(cluster.node(0).port()); Connection second = Connection.to(cluster.node(1).port())) {
            for (int i = 0; i < KEYS; i++) {
                assertThat(first.ask("SET", TAG + i, "value").text()).isEqualTo("OK");
                // slots 1, 8192 and 16000
                first.ask("SET", "{Qi}" + i, "value");
                second.ask("SADD", "{8YG}" + i, "value");
                second.ask("SET", "{he}" + i, "value");
            }
        }
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private static List<Frame> ask(int port, boolean asking, String... request) {
        try (Connection client = Connection.to(port)) {
            if (asking) {
                assertThat(client.ask("ASKING").text()).isEqualTo("OK");
            }
            Frame reply = client.ask(request);
            return reply.isError() ? List.of(reply) : reply.items();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Asks as a cluster client does: follows redirects. */
    private static List<Frame> routed(int anyPort, String... request) {
        int port = anyPort;
        boolean asking = false;
        while (true) {
            List<Frame> reply = ask(port, asking, request);
            if (reply.size() > 1) {
                return reply;
            }
            String error = reply.getFirst().text();
            assertThat(error).matches("(MOVED|ASK) \\d+ 127\\.0\\.0\\.1:\\d+");
            asking = error.startsWith("ASK ");
            port = Integer.parseInt(error.substring(error.lastIndexOf(':') + 1));
        }
    }

    private Set<String> scan(String... options) {
        Set<String> keys = new HashSet<>();
        String cursor = "0";
        do {
            String[] request = new String[options.length + 2];
            request[0] = "CLUSTERSCAN";
            request[1] = cursor;
            System.arraycopy(options, 0, request, 2, options.length);
            List<Frame> reply = routed(cluster.node(0).port(), request);
            cursor = reply.getFirst().text();
            reply.get(1).items().forEach(key -> keys.add(key.text()));
        } while (!cursor.equals("0"));
        return keys;
    }

    @Test
    void allNodesAreScannedWithOneCursor() {
        assertThat(scan("COUNT", "100")).hasSize(4 * KEYS);
        assertThat(scan("COUNT", "100", "TYPE", "set")).hasSize(KEYS).allMatch(key -> key.startsWith("{8YG}"));
        assertThat(scan("COUNT", "100", "SLOT", "16000")).hasSize(KEYS).allMatch(key -> key.startsWith("{he}"));
        assertThat(scan("MATCH", "{Qi}1*", "COUNT", "100")).hasSize(61).allMatch(key -> key.startsWith("{Qi}1"));
    }

    @Test
    void theCursorsAreThoseOfValkey() {
        int port = cluster.node(0).port();
        assertThat(routed(port, "CLUSTERSCAN", "0").getFirst().text()).isEqualTo("0-{06S}-0");
        assertThat(routed(port, "CLUSTERSCAN", "0", "SLOT", "8192").getFirst().text()).isEqualTo("0-{8YG}-0");
        assertThat(routed(port, "CLUSTERSCAN", "0-{06S}-0", "MATCH", "{he}*").getFirst().text()).isEqualTo("0-{he}-0");
        assertThat(routed(port, "CLUSTERSCAN", "0-{he}-0", "MATCH", "{06S}*").getFirst().text()).isEqualTo("0");
        assertThat(routed(port, "CLUSTERSCAN", "0", "SLOT", "0", "MATCH", "{Qi}-*").getFirst().text()).isEqualTo("0");
        // after the last slot of a node comes the first one of the next
        assertThat(routed(port, "CLUSTERSCAN", "0-{5L5}-0", "COUNT", "1000").getFirst().text()).isEqualTo("0-{8YG}-0");
        for (String invalid : List.of("x{06S}", "0-{06S}", "0-{06S}-x", "0-{06S}--1", "0-{06S}-99999999999999999999")) {
            assertThat(ask(port, false, "CLUSTERSCAN", invalid).getFirst().text()).isEqualTo("ERR Invalid cursor");
        }
        assertThat(ask(port, false, "CLUSTERSCAN", "0-{06S}-0", "SLOT", "1").getFirst().text())
                .isEqualTo("ERR Cursor slot mismatch with SLOT argument");
        assertThat(ask(port, false, "CLUSTERSCAN", "0-{06S}-0", "SLOT", "0", "SLOT", "0").getFirst().text())
                .isEqualTo("ERR SLOT option can only be specified once");
        assertThat(ask(port, false, "CLUSTERSCAN", "0-{06S}-0", "TYPE", "x").getFirst().text()).isEqualTo("ERR unknown type name 'x'");
        assertThat(ask(port, false, "CLUSTERSCAN", "0-{06S}-0", "COUNT", "0").getFirst().text()).isEqualTo("ERR syntax error");
    }

    @Test
    @Tag("system")
    void aMovingSlotMissesNoKey() throws InterruptedException {
        AtomicBoolean over = new AtomicBoolean();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread mover = Thread.ofVirtual().start(() -> {
            try {
                for (int i = 0; i < 4; i++) {
                    move(cluster.node(i % 2), cluster.node(1 - i % 2), i % 4 < 2);
                }
            } catch (IOException | RuntimeException | Error reason) {
                failure.set(reason);
            } finally {
                over.set(true);
            }
        });
        int scans = 0;
        while (!over.get()) {
            assertThat(scan("SLOT", "0", "COUNT", "20")).hasSize(KEYS);
            scans++;
        }
        mover.join();
        assertThat(failure.get()).isNull();
        assertThat(scans).isGreaterThan(1);
    }

    /** The view may change between the routing of a request and its command. A transaction forces this. */
    @Test
    void aSlotThatLeavesAfterTheRoutingIsNotTakenForEmpty() throws IOException {
        try (EmbeddedCluster own = EmbeddedCluster.start(2);
                Connection from = Connection.to(own.node(0).port()); Connection to = Connection.to(own.node(1).port())) {
            String target = own.node(1).id().hex();
            assertThat(to.ask("CLUSTER", "SETSLOT", "0", "IMPORTING", own.node(0).id().hex()).text()).isEqualTo("OK");
            to.ask("ASKING");
            assertThat(to.ask("SET", TAG, "value").text()).isEqualTo("OK");

            from.ask("MULTI");
            from.ask("CLUSTER", "SETSLOT", "0", "NODE", target);
            from.ask("CLUSTERSCAN", "0-{06S}-0", "SLOT", "0");
            Frame scan = from.ask("EXEC").items().getLast();

            assertThat(scan.isError() ? scan.text() : "the next cursor is " + scan.items().getFirst().text())
                    .isEqualTo("MOVED 0 127.0.0.1:" + own.node(1).port());
        }
    }

    private static void move(EmbeddedNode source, EmbeddedNode target, boolean keyByKey) throws IOException {
        try (Connection from = Connection.to(source.port()); Connection to = Connection.to(target.port())) {
            if (keyByKey) {
                // A node refuses this until the slot migration before has ended there, too.
                await().until(() -> to.ask("CLUSTER", "SETSLOT", "0", "IMPORTING", source.id().hex()).text(), "OK"::equals);
                await().until(() -> from.ask("CLUSTER", "SETSLOT", "0", "MIGRATING", target.id().hex()).text(), "OK"::equals);
                for (int i = 0; i < KEYS; i++) {
                    String port = Integer.toString(target.port());
                    assertThat(from.ask("MIGRATE", EmbeddedCluster.HOST, port, TAG + i, "0", "30000").text()).isEqualTo("OK");
                }
                assertThat(to.ask("CLUSTER", "SETSLOT", "0", "NODE", target.id().hex()).text()).isEqualTo("OK");
                assertThat(from.ask("CLUSTER", "SETSLOT", "0", "NODE", target.id().hex()).text()).isEqualTo("OK");
            } else {
                String[] request = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex()};
                await().until(() -> from.ask(request).text(), "OK"::equals);
            }
        }
        await().until(() -> target.view().isMine(0) && source.view().owner(0).id().equals(target.id()));
    }
}
