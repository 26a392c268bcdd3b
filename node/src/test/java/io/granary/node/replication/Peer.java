package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A server that takes part in replication, with a connection for the test's commands. */
final class Peer implements AutoCloseable {

    private static final int DATABASES = 2;

    private final LiveServer server;
    private final Connection connection;

    private Peer(LiveServer server) {
        this.server = server;
        connection = server.connect();
    }

    /** Starts a server that sends snapshots without delay. It sends no PING to replicas, because that would change the offset. */
    static Peer start(LiveServer.Kind kind, String... directives) {
        return new Peer(kind.start(quiet(directives)));
    }

    /** Starts a newer server like {@link #start}. */
    static Peer start(NewerServer program, String... directives) {
        return new Peer(LiveServer.start(program, quiet(directives)));
    }

    /** Starts a node like {@link #start}, with a clock that the test controls. */
    static Peer startAt(Clock clock, String... directives) {
        return new Peer(TestNode.startAt(clock, quiet(directives)));
    }

    private static String[] quiet(String... directives) {
        List<String> all = new ArrayList<>(List.of(
                "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "3600"));
        all.addAll(List.of(directives));
        return all.toArray(String[]::new);
    }

    int port() {
        return server.port();
    }

    Connection connection() {
        return connection;
    }

    Frame ask(String... arguments) {
        return connection.ask(arguments);
    }

    String text(String... arguments) {
        return connection.ask(arguments).text();
    }

    /** The log of a Granary node. */
    String log() {
        return ((TestNode) server).log();
    }

    Map<String, String> info(String section) {
        Map<String, String> fields = new LinkedHashMap<>();
        text("INFO", section).lines().filter(line -> line.contains(":")).forEach(line -> {
            int colon = line.indexOf(':');
            fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
        });
        return fields;
    }

    long count(String field) {
        return Long.parseLong(info("stats").get(field));
    }

    long offset() {
        return Long.parseLong(info("replication").get("master_repl_offset"));
    }

    boolean linkIsUp() {
        return "up".equals(info("replication").get("master_link_status"));
    }

    /** Sends REPLICAOF until it succeeds. A node refuses it while it loads a snapshot beside its old data. */
    void follow(int port) {
        await().until(() -> text("REPLICAOF", "127.0.0.1", Integer.toString(port)).startsWith("OK"));
    }

    /** Sends REPLICAOF NO ONE until it succeeds, like {@link #follow}. */
    void lead() {
        await().until(() -> text("REPLICAOF", "NO", "ONE").equals("OK"));
    }

    /** Saves as soon as no other snapshot runs: that for a replica, or the save that follows a full sync. */
    void save() {
        assertThat(await().until(() -> text("SAVE"), reply -> !reply.equals("ERR Background save already in progress"))).isEqualTo("OK");
    }

    Peer awaitLink() {
        await().until(this::linkIsUp);
        return this;
    }

    /** Waits until this replica has the same offset and replication ID as its primary. */
    void awaitSame(Peer primary) {
        await().until(() -> linkIsUp() && offset() == primary.offset()
                && info("replication").get("master_replid").equals(primary.info("replication").get("master_replid")));
    }

    /** All keys with their values and expiries: {@code database key -> value, expiry}. */
    Map<String, String> data() {
        Map<String, String> all = new TreeMap<>();
        try (Connection reading = server.connect()) {
            for (int database = 0; database < DATABASES; database++) {
                reading.ask("SELECT", Integer.toString(database));
                String cursor = "0";
                do {
                    List<Frame> page = ((Frame.Array) reading.ask("SCAN", cursor, "COUNT", "1000")).items();
                    cursor = page.getFirst().text();
                    for (Frame key : ((Frame.Array) page.getLast()).items()) {
                        all.put(database + " " + key.text(), reading.ask("GET", key.text()).text() + ", "
                                + reading.ask("PEXPIRETIME", key.text()).text());
                    }
                } while (!cursor.equals("0"));
            }
        }
        return all;
    }

    @Override
    public void close() {
        connection.close();
        server.close();
    }
}
