package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.Writer;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Cluster clients that append numbers to a list in each quarter of the slots, without a pause that would let a replica catch up. */
final class SteadyWrites implements AutoCloseable {

    private static final int LISTS = 4;
    private static final int PACE_MS = 80;
    private static final int REPLY_MS = 2000;

    private final List<Writer> writers = new ArrayList<>();

    SteadyWrites(Site site) {
        for (int list = 0; list < LISTS; list++) {
            String key = Clients.tag((((2 * list) + 1) * Slot.COUNT) / (2 * LISTS)) + "list";
            writers.add(new Writer(TimeUnit.MILLISECONDS.toNanos(PACE_MS), number -> List.of("RPUSH", key, number))
                    .leavingNodeAfter(_ -> true).start(client(site.servers())));
        }
    }

    /** The client learns of later nodes from redirections. */
    private static ClusterConnection<Integer> client(List<SimulatedServer> seeds) {
        return ClusterConnection.to(seeds.stream().map(SimulatedServer::port).toList(),
                port -> Connection.raw(port).timeoutMs(REPLY_MS), "AUTH", Site.OLD_PASSWORD);
    }

    /** Requires that these nodes serve each write that has been acknowledged so far. */
    void requireAll(List<SimulatedServer> nodes) {
        for (Writer writer : writers) {
            List<Integer> acknowledged = writer.history().acknowledged();
            Set<Integer> stored = new HashSet<>(read(writer, nodes));
            assertThat(acknowledged.stream().filter(number -> !stored.contains(number))).as("lost writes to %s", writer.key(0)).isEmpty();
        }
    }

    /** Stops the clients, and also requires that no write was repeated or reordered. */
    void finish(List<SimulatedServer> nodes) {
        close();
        for (Writer writer : writers) {
            WriteHistory<Integer> history = writer.history();
            assertThat(history.count()).as("acknowledged writes to %s", writer.key(0)).isPositive();
            assertThat(history.checkList(read(writer, nodes))).isEmpty();
        }
    }

    private static List<Integer> read(Writer writer, List<SimulatedServer> nodes) {
        String key = writer.key(0);
        try (ClusterConnection<Integer> client = client(nodes)) {
            return Writer.numbers(await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(200)).ignoreExceptions()
                    .until(() -> client.call(key, "LRANGE", key, "0", "-1"), reply -> !reply.isError()));
        }
    }

    @Override
    public void close() {
        writers.forEach(Writer::close);
    }
}
