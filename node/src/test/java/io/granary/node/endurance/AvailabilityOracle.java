package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Judges one simulated shard as its clients do: it is available if any node acknowledges a new write. That node must then have every
 * write that was ever acknowledged. Each node has a client of its own, so a dead node delays no other client.
 */
final class AvailabilityOracle {
    private static final String KEY = "jobs";
    private static final int REST_MS = 100;

    private final Set<String> acknowledged = new HashSet<>();
    private int sent;
    private int latest;
    private int latestPort;
    private boolean stopped;

    /** Writes to a node from now on, in each of its roles and processes. */
    void watch(SimulatedServer node) {
        Thread.startVirtualThread(() -> {
            while (!stopped) {
                if (node.isRunning()) {
                    writeUntilDisconnected(node);
                }
                Pause.ms(REST_MS);
            }
        });
    }

    private void writeUntilDisconnected(SimulatedServer node) {
        try (Connection client = node.connect()) {
            while (!stopped) {
                int job = ++sent;
                if (!client.ask("SADD", KEY, Integer.toString(job)).isError()) {
                    acknowledged.add(Integer.toString(job));
                    latest = job;
                    latestPort = node.port();
                }
                Pause.ms(REST_MS);
            }
        } catch (IOException | UncheckedIOException failure) {
            Simulation.note("the client of " + node.port() + " reconnects: " + failure);
        }
    }

    /** Whether a write that is sent from now on is acknowledged in time. Fails if the serving node lacks an acknowledged write. */
    boolean servesWithin(long ms) throws IOException {
        int before = sent;
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
        while (System.nanoTime() - deadline < 0) {
            Pause.ms(REST_MS);
            if (latest > before && readsAllWrites()) {
                return true;
            }
        }
        return false;
    }

    private boolean readsAllWrites() throws IOException {
        Set<String> lost = new HashSet<>(acknowledged);
        try (Connection client = Connection.to(latestPort)) {
            Frame jobs = client.ask("SMEMBERS", KEY);
            if (jobs.isError()) {
                return false;
            }
            jobs.items().forEach(job -> lost.remove(job.text()));
        }
        assertThat(lost).withFailMessage("LOST %d of %d acknowledged writes", lost.size(), acknowledged.size()).isEmpty();
        return true;
    }

    /** Without a write quorum, a failover may lose the last write. */
    void forgiveLatestWrite() {
        acknowledged.remove(Integer.toString(latest));
    }

    void stop() {
        stopped = true;
    }
}
