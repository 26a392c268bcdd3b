package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnitLog;
import io.granary.node.changes.UnreadLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.Slot;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Predicts the throughput of many event loops from measurements with two, and prints the table of docs/reference/benchmarks.md.
 *
 * <p>First, each of two event loops has slots of its own. Then they take turns on all slots, so each request finds its lock, its table and its
 * record in the cache of the other core. With N event loops and random keys, this happens to (N - 1) / N of all requests.
 *
 * <p>Writers also meet at the replication log. Two threads that do nothing but append show how long each append occupies it. The prediction
 * treats the log as a queue with one server (mean value analysis). What a request costs in the kernel is assumed to stay the same.
 */
@Tag("soak")
class ManyLoopsTest {

    private static final int KEYS = 200_000;
    private static final ThreadMXBean CPU = ManagementFactory.getThreadMXBean();
    private static final int PIPELINE = 16;
    private static final int STRIPES = 1024;
    /** Each pipeline has one key of each lock of a group. */
    private static final int GROUPS = STRIPES / PIPELINE;
    private static final int BATCHES = 64 * GROUPS;
    private static final int ROUNDS = 6;
    private static final long ROUND_NANOS = 400_000_000L;
    private static final int BACKLOG_BYTES = 1 << 20;
    private static final int[] LOOPS = {2, 4, 8, 16};
    /** The CPU time of the kernel for a request at pipeline 16, while the machine of the benchmarks is at its fastest. */
    private static final double KERNEL_NANOS = 375;
    private static final int SET_BYTES = 121;
    /** With 16 event loops. docs/reference/benchmarks.md has the usual figure, which is higher. */
    private static final double SPEEDUP_LEAST = 8;

    /** A log that keeps nothing: the least that event loops must share to agree on an order. */
    private static final class Counter implements UnitLog {

        private final AtomicLong offset = new AtomicLong();

        @Override
        public boolean active() {
            return true;
        }

        @Override
        public long append(Effects unit) {
            return offset.incrementAndGet();
        }

        @Override
        public void wake() {
            // it has no readers
        }
    }

    /** CPU nanoseconds for each request of an event loop, the least of all rounds: alone, beside another one with slots of its own, and in turns with the other one. */
    private record Times(double alone, double own, double foreign) {

        Times least(Times other) {
            return new Times(Math.min(alone, other.alone), Math.min(own, other.own), Math.min(foreign, other.foreign));
        }

        /** The time with many event loops and random keys. */
        double with(int loops) {
            return own + (foreign - own) * (loops - 1) / loops;
        }
    }

    @Test
    void foreignCacheLinesAndTheLogLimitManyLoops() throws Exception {
        ReplicationLog history = new ReplicationLog(
                () -> UnpooledByteBufAllocator.DEFAULT, () -> BACKLOG_BYTES, ReplicationIds.of("a".repeat(40)), false);
        try (ExecutorService threads = Executors.newFixedThreadPool(2, new DefaultThreadFactory("loop"))) {
            history.activate("b".repeat(40));
            Times get = measure(threads, "GET", new UnreadLog());
            Times set = measure(threads, "SET", new UnreadLog());
            Times counted = measure(threads, "SET", new Counter());
            Times logged = measure(threads, "SET", new Propagation(history));
            double one = occupied(threads, history, SET_BYTES);
            double pipeline = occupied(threads, history, SET_BYTES * PIPELINE) / PIPELINE;
            System.out.printf(Locale.ROOT, "| ns for each request | alone | own slots | in turns |%n|---|---:|---:|---:|%n");
            print("GET", get);
            print("SET", set);
            print("SET, one shared write for each", counted);
            print("SET with the replication log", logged);
            System.out.printf(Locale.ROOT, "%nthe log is occupied for %.0f ns by an append, for %.0f ns by each of %d together%n%n",
                    one, pipeline, PIPELINE);
            System.out.printf("| event loops | %s |%n|---|---:|---:|---:|---:|%n",
                    String.join(" | ", Arrays.stream(LOOPS).mapToObj(Integer::toString).toList()));
            predict("GET", get, 0);
            predict("SET", set, 0);
            predict("SET with the replication log", logged, pipeline);
            predict("the same, an append for each request", logged, one);
            assertThat(speedup(logged, pipeline, 16)).isGreaterThan(SPEEDUP_LEAST);
        } finally {
            history.close();
        }
    }

    private static void print(String name, Times times) {
        System.out.printf(Locale.ROOT, "| %s | %.0f | %.0f | %.0f |%n", name, times.alone, times.own, times.foreign);
    }

    private static void predict(String name, Times times, double lockedNanos) {
        System.out.printf("| %s | %s |%n", name, String.join(" | ", Arrays.stream(LOOPS)
                .mapToObj(loops -> String.format(Locale.ROOT, "%.1f", speedup(times, lockedNanos, loops))).toList()));
    }

    /** How many times the throughput of one event loop so many have, if each request occupies the log for some time. */
    private static double speedup(Times times, double lockedNanos, int loops) {
        double elsewhere = KERNEL_NANOS + times.with(loops) - lockedNanos;
        double waiting = 0;
        double throughput = 0;
        for (int i = 1; i <= loops; i++) {
            double atLog = lockedNanos * (1 + waiting);
            throughput = i / (elsewhere + atLog);
            waiting = throughput * atLog;
        }
        return throughput * (KERNEL_NANOS + times.alone);
    }

    // ---- measurements

    private static Times measure(ExecutorService threads, String command, UnitLog log) throws Exception {
        ClusterView view = LoopFixture.ownerOfAll();
        Keyspace keyspace = new Keyspace(NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT), new KeyHash(1, 2), 1, true, STRIPES);
        List<List<String>> keys = keysOfStripes(keyspace);
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> log, keyspace);
                LoopBuffers first = new LoopBuffers(node.allocator); LoopBuffers second = new LoopBuffers(node.allocator)) {
            List<Peer> clients = List.of(node.connect(first), node.connect(second));
            clients.forEach(client -> client.channel().pipeline().addFirst(new LoopScalingTest.Sink()));
            for (List<String> some : keys) {
                some.forEach(key -> clients.getFirst().channel().writeInbound(request("SET", List.of(key))));
            }
            int half = GROUPS / 2;
            List<List<ByteBuf>> own = List.of(requests(command, keys, 0, half), requests(command, keys, half, half));
            List<List<ByteBuf>> turns = List.of(requests(command, keys, 0, GROUPS), requests(command, keys, half, GROUPS));
            Times least = new Times(Double.MAX_VALUE, Double.MAX_VALUE, Double.MAX_VALUE);
            for (int i = 0; i < ROUNDS; i++) {
                least = least.least(new Times(perRequest(threads, clients.subList(0, 1), turns), perRequest(threads, clients, own),
                        perRequest(threads, clients, turns)));
            }
            own.forEach(batches -> batches.forEach(ByteBuf::release));
            turns.forEach(batches -> batches.forEach(ByteBuf::release));
            return least;
        }
    }

    private static List<List<String>> keysOfStripes(Keyspace keyspace) {
        IdentityHashMap<StripeLock, List<String>> byLock = new IdentityHashMap<>();
        for (int i = 0; i < STRIPES; i++) {
            byLock.put(keyspace.stripe(i), new ArrayList<>());
        }
        for (int i = 0; i < KEYS; i++) {
            String key = String.format(Locale.ROOT, "key:%012d", i);
            byLock.get(keyspace.lock(Slot.of(key.getBytes(StandardCharsets.US_ASCII)))).add(key);
        }
        return List.copyOf(byLock.values());
    }

    /** Pipelines for some groups of locks, one after the other. */
    private static List<ByteBuf> requests(String command, List<List<String>> keys, int firstGroup, int groups) {
        SplittableRandom random = new SplittableRandom(firstGroup);
        List<ByteBuf> batches = new ArrayList<>();
        for (int i = 0; i < BATCHES; i++) {
            int group = (firstGroup + i % groups) % GROUPS;
            batches.add(request(command, keys.subList(group * PIPELINE, (group + 1) * PIPELINE).stream()
                    .map(some -> some.get(random.nextInt(some.size()))).toList()));
        }
        return batches;
    }

    private static ByteBuf request(String command, List<String> keys) {
        String value = command.equals("SET") ? "$64\r\n" + "x".repeat(64) + "\r\n" : "";
        StringBuilder batch = new StringBuilder();
        for (String key : keys) {
            batch.append(String.format(Locale.ROOT, "*%d\r\n$3\r\n%s\r\n$16\r\n%s\r\n%s", value.isEmpty() ? 2 : 3, command, key, value));
        }
        return UnpooledByteBufAllocator.DEFAULT.directBuffer(batch.length()).writeBytes(batch.toString().getBytes(StandardCharsets.US_ASCII));
    }

    private static double perRequest(ExecutorService threads, List<Peer> clients, List<List<ByteBuf>> requests) throws Exception {
        List<LongSupplier> loops = new ArrayList<>();
        for (int i = 0; i < clients.size(); i++) {
            Peer client = clients.get(i);
            List<ByteBuf> batches = requests.get(i);
            loops.add(() -> {
                batches.forEach(batch -> client.channel().writeInbound(batch.retainedDuplicate()));
                return (long) batches.size() * PIPELINE;
            });
        }
        return together(threads, loops);
    }

    /** For how long an append of so many bytes occupies the log, while two threads do nothing else. */
    private static double occupied(ExecutorService threads, ReplicationLog history, int bytes) throws Exception {
        LongSupplier appends = () -> {
            byte[] request = new byte[bytes];
            for (int i = 0; i < 10_000; i++) {
                history.append(request);
            }
            return 10_000;
        };
        double least = Double.MAX_VALUE;
        for (int i = 0; i < ROUNDS; i++) {
            least = Math.min(least, together(threads, List.of(appends, appends)) / 2);
        }
        return least;
    }

    /**
     * Runs each task again and again on a thread of its own. Returns the CPU time of a thread for each thing that it gets done, in nanoseconds.
     * Unlike the time, this hardly depends on what else the machine does.
     */
    private static double together(ExecutorService threads, List<LongSupplier> tasks) throws Exception {
        CyclicBarrier start = new CyclicBarrier(tasks.size());
        List<Future<Double>> nanos = new ArrayList<>();
        for (LongSupplier task : tasks) {
            nanos.add(threads.submit(() -> {
                start.await();
                long end = System.nanoTime() + ROUND_NANOS;
                long began = CPU.getCurrentThreadCpuTime();
                long done = 0;
                while (System.nanoTime() - end < 0) {
                    done += task.getAsLong();
                }
                return (double) (CPU.getCurrentThreadCpuTime() - began) / done;
            }));
        }
        double sum = 0;
        for (Future<Double> each : nanos) {
            sum += each.get();
        }
        return sum / tasks.size();
    }
}
