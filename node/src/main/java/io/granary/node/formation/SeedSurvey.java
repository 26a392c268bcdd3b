package io.granary.node.formation;

import io.granary.node.config.SeedNodes.Seed;
import io.granary.node.fault.NodeThreads;
import io.granary.node.formation.SeedReport.Silent;
import io.granary.node.formation.SeedReport.Told;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Asks all seeds at once over their ports for clients. Their names are resolved again each time. While an answer of a seed is
 * pending, that seed is not asked again. A late answer is ignored, because it may be outdated.
 */
final class SeedSurvey implements AutoCloseable {

    private static final long PATIENCE_MS = 3000;

    /** The most addresses of one name that are tried. */
    private static final int ADDRESSES_MOST = 4;

    private final List<Seed> seeds;
    private final NodeConnector nodes;
    private final Clock clock;
    private final List<Future<SeedReport>> asked = new ArrayList<>();
    /** The addresses to which the names of the seeds were resolved last. */
    private final Map<Seed, Set<InetAddress>> found = new ConcurrentHashMap<>();
    private final ExecutorService askers;

    SeedSurvey(List<Seed> seeds, NodeConnector nodes, Clock clock, NodeThreads threads) {
        this.seeds = seeds;
        this.nodes = nodes;
        this.clock = clock;
        askers = threads.pool("cluster-seed-", Math.max(1, seeds.size()), new LinkedBlockingQueue<>());
        seeds.forEach(_ -> asked.add(null));
    }

    /** Asks all seeds and waits for their answers for a limited time. The answers are in the order of the list. */
    List<SeedReport> ask() throws InterruptedException {
        long deadline = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);
        List<Future<SeedReport>> current = new ArrayList<>();
        for (int i = 0; i < seeds.size(); i++) {
            Seed seed = seeds.get(i);
            boolean free = asked.get(i) == null || asked.get(i).isDone();
            if (free) {
                asked.set(i, CompletableFuture.supplyAsync(() -> report(seed, deadline), askers));
            }
            current.add(free ? asked.get(i) : null);
        }
        List<SeedReport> reports = new ArrayList<>();
        for (Future<SeedReport> each : current) {
            reports.add(await(each, deadline));
        }
        return reports;
    }

    /** Whether a seed was found at that address. From any thread. */
    boolean isSeed(InetAddress address) {
        return found.values().stream().anyMatch(addresses -> addresses.contains(address));
    }

    private SeedReport await(@Nullable Future<SeedReport> report, long deadline) throws InterruptedException {
        try {
            return report == null ? new Silent("no answer yet")
                    : report.get(Math.max(0, deadline - clock.nanos()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
            return new Silent("no answer yet");
        } catch (ExecutionException failure) {
            // the cause is what the task has thrown
            return new Silent(Objects.requireNonNull(failure.getCause()).toString());
        }
    }

    /**
     * Asks a seed at all addresses of its name. If different nodes answer, it is not clear which of them is the seed, so the result
     * is an error.
     */
    private SeedReport report(Seed seed, long deadline) {
        InetAddress[] addresses;
        try {
            addresses = InetAddress.getAllByName(seed.host());
        } catch (UnknownHostException _) {
            return new Silent("unknown host");
        }
        found.put(seed, Set.of(addresses));
        SeedReport answer = null;
        int count = Math.min(addresses.length, ADDRESSES_MOST);
        for (int i = 0; i < count; i++) {
            // each address gets a part of the time, so that one without an answer leaves enough for the others
            long share = (deadline - clock.nanos()) / (count - i);
            SeedReport report = new SeedQuestion(addresses[i], seed.port(), clock, clock.nanos() + share).ask(nodes);
            if (report instanceof Told told && answer instanceof Told before
                    && !told.self().id().equals(before.self().id())) {
                return new Silent("different nodes answer at addresses of this name");
            }
            answer = answer instanceof Told ? answer : report;
        }
        // a known host has one address at least
        return Objects.requireNonNull(answer);
    }

    @Override
    public void close() {
        askers.shutdownNow();
    }
}
