package io.granary.node.conformance;

import static org.awaitility.Awaitility.await;

import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests of blocking commands: one client writes, and the others wait for its writes. */
abstract class WithWaitingClients extends OnEitherServer {

    final List<Connection> waiting = new ArrayList<>();

    @SuppressWarnings("NullAway.Init")
    Connection writer;

    @BeforeEach
    void connect() {
        writer = Connection.raw(server);
        writer.cli("FLUSHALL");
    }

    @AfterEach
    void disconnect() {
        waiting.forEach(Connection::close);
        waiting.clear();
        writer.close();
        await().until(() -> blocked() == 0);
    }

    /** The number of blocked clients. */
    final int blocked() {
        try (Connection asking = Connection.raw(server)) {
            return asking.request("INFO", "clients").frame().text().lines().filter(line -> line.startsWith("blocked_clients:"))
                    .mapToInt(line -> Integer.parseInt(line.substring(line.indexOf(':') + 1).strip())).sum();
        }
    }

    /** Sends a request, and returns when its client is blocked. */
    final Connection waits(String... request) {
        int before = blocked();
        Connection client = Connection.raw(server).request(request);
        waiting.add(client);
        await().until(() -> blocked() == before + 1);
        return client;
    }
}
