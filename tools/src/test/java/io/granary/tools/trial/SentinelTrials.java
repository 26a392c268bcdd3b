package io.granary.tools.trial;

import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/**
 * Trials in which a {@link WatchedServer} loses its primary. One client increments a counter at this primary as long as it can. Another
 * one asks a Sentinel for the next primary, and writes there.
 */
final class SentinelTrials {

    private static final int TIMEOUT_MS = 60_000;
    /** The resolution of the measured outage. */
    private static final Duration POLL = Duration.ofMillis(25);
    private static final int WARM_WRITES = 1000;
    private static final long PACE_NANOS = 1_000_000;
    private static final String COUNTER = "counter";

    private SentinelTrials() {}

    /**
     * @param seconds from the fault until the next primary has acknowledged a write
     * @param lostWrites which the former primary has acknowledged until then, and the next one lacks
     */
    record Outage(double seconds, long lostWrites) {}

    static Outage kill(WatchedServer server) throws IOException {
        int victim = server.awaitSettled();
        Outage outage = measure(server, victim, node -> server.nodes().get(node).kill());
        server.nodes().get(victim).start();
        return outage;
    }

    static Outage cutOff(WatchedServer server) throws IOException {
        Outage outage = measure(server, server.awaitSettled(), server::cutOff);
        server.heal();
        return outage;
    }

    private static Outage measure(WatchedServer server, int victim, IntConsumer fault) throws IOException {
        AtomicLong acknowledged = new AtomicLong();
        try (Connection sentinel = Connection.open(server.sentinel((victim + 1) % WatchedServer.NODES), TIMEOUT_MS)) {
            Thread writer;
            double seconds;
            try (Connection client = Connection.open(server.server(victim), TIMEOUT_MS)) {
                client.call("DEL", COUNTER);
                writer = Thread.ofPlatform().daemon().start(() -> count(client, acknowledged));
                WatchedServer.await("the writer does not get going", () -> acknowledged.get() > WARM_WRITES);
                long struck = System.nanoTime();
                fault.accept(victim);
                await("a replica takes over").pollInSameThread().pollInterval(POLL).atMost(Duration.ofMillis(TIMEOUT_MS))
                        .ignoreExceptionsInstanceOf(IOException.class).until(() -> {
                            int next = server.primary(sentinel);
                            return next != victim && ask(server, next, "SET", "probe", 1).equals("OK");
                        });
                seconds = (System.nanoTime() - struck) / 1e9;
            }
            Uninterruptibles.joinUninterruptibly(writer);
            long kept = Long.parseLong(ask(server, server.primary(sentinel), "INCRBY", COUNTER, 0));
            // the last write may have arrived without an acknowledgement
            return new Outage(seconds, Math.max(0, acknowledged.get() - kept));
        }
    }

    private static String ask(WatchedServer server, int node, Object... request) throws IOException {
        try (Connection client = Connection.open(server.server(node), TIMEOUT_MS)) {
            return client.text(request);
        }
    }

    /** Ends with the connection. */
    private static void count(Connection client, AtomicLong acknowledged) {
        while (true) {
            try {
                acknowledged.set(Long.parseLong(client.text("INCR", COUNTER)));
            } catch (ErrorReply _) {
                // a refused write cannot be lost
            } catch (IOException _) {
                return;
            }
            LockSupport.parkNanos(PACE_NANOS);
        }
    }
}
