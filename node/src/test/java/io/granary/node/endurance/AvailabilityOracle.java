package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.WriteHistory;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Judges one simulated shard as its clients do: it is available if any node acknowledges a new write. That node must then have every
 * write that was ever acknowledged. Each node has a client of its own, so a dead node delays no other client.
 *
 * <p>The oracle asks no node for its opinion. It knows from the faults which nodes are intact, and counts copies in the data directories.
 */
final class AvailabilityOracle {
    private static final String KEY = "jobs";
    private static final int REST_MS = 100;

    private final WriteHistory<String> history = new WriteHistory<>();
    private final Set<String> forgiven = new HashSet<>();
    private final List<SimulatedServer> nodes = new ArrayList<>();
    private final Set<SimulatedServer> damaged = new HashSet<>();
    private final List<String> singleCopies = new ArrayList<>();
    private boolean countsCopies;
    private int sent;
    private int latest;
    private int latestPort;
    private boolean stopped;

    /** Writes to a node from now on, in each of its roles and processes. */
    void watch(SimulatedServer node) {
        nodes.add(node);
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
                if (!client.ask("SADD", KEY, name(job)).isError()) {
                    history.acknowledge(name(job));
                    countCopies(name(job));
                    latest = job;
                    latestPort = node.port();
                }
                Pause.ms(REST_MS);
            }
        } catch (IOException | UncheckedIOException failure) {
            Simulation.note("the client of " + node.port() + " reconnects: " + failure);
        }
    }

    private static String name(int job) {
        return "<job " + job + ">";
    }

    /** For three data nodes with {@code appendfsync always} and uncompressed files. */
    void requireTwoCopies() {
        countsCopies = true;
    }

    /** While a lost volume is replaced, the shard has only two members. */
    private void countCopies(String job) {
        if (countsCopies && damaged.isEmpty() && nodes.stream().filter(node -> stores(node, job)).limit(2).count() < 2) {
            Simulation.note(job + " has one copy");
            singleCopies.add(job);
        }
    }

    private static boolean stores(SimulatedServer node, String job) {
        try (Stream<Path> files = Files.walk(node.folder())) {
            for (Path file : files.filter(each -> Files.isRegularFile(each) && !each.endsWith("log")).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(job)) {
                    return true;
                }
            }
            return false;
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    /** The node may have lost writes that it had confirmed. */
    void damage(SimulatedServer node) {
        damaged.add(node);
    }

    /** The shard has served for a node timeout while all nodes were connected, so each has had the time to catch up. */
    void regardAllAsIntact() {
        damaged.clear();
    }

    boolean areIntactExcept(SimulatedServer node) {
        return damaged.stream().allMatch(node::equals);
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
        WriteHistory<String> earlier = history.requiring(ack -> !forgiven.contains(ack.write()));
        try (Connection client = Connection.to(latestPort)) {
            Frame jobs = client.ask("SMEMBERS", KEY);
            if (jobs.isError()) {
                return false;
            }
            assertThat(earlier.checkSet(jobs.items().stream().map(Frame::text).toList())).isEmpty();
            return true;
        }
    }

    /** Without a write quorum, a failover may lose the last write. */
    void forgiveLatestWrite() {
        forgiven.add(name(latest));
    }

    void stop() {
        stopped = true;
        assertThat(singleCopies).as("acknowledged writes with one copy").isEmpty();
    }
}
