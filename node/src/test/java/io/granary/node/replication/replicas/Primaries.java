package io.granary.node.replication.replicas;

import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;

/** Common steps of the tests in which a {@link TestReplica} replicates from a server. */
final class Primaries {

    private Primaries() {}

    /** Starts a server that begins a full sync without waiting for more replicas, and sends no pings. */
    static LiveServer start(LiveServer.Kind kind, String... directives) {
        List<String> all = new ArrayList<>(List.of(
                "--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "1000"));
        all.addAll(List.of(directives));
        return kind.start(all.toArray(String[]::new));
    }

    static String info(Connection client, String field) {
        return client.ask("INFO").text().lines().filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1)).findFirst().orElseThrow();
    }

    /** Connects a replica with a full sync, and acknowledges the current offset. */
    static TestReplica online(LiveServer server) {
        TestReplica replica = TestReplica.to(server.port()).introduced();
        String[] answer = replica.ask("PSYNC", "?", "-1").split(" ");
        replica.snapshot();
        awaitOnline(server);
        replica.say("REPLCONF", "ACK", answer[2]);
        return replica;
    }

    /** Redis ignores acknowledgements until it has noticed that the snapshot was sent completely. */
    static void awaitOnline(LiveServer server) {
        try (Connection client = server.connect()) {
            await().until(() -> info(client, "slave0").contains("state=online"));
        }
    }
}
