package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the throughput of two event loops with that of one. Everything runs in this process without sockets, so that the load
 * generator takes no core from the event loops. Each event loop has a client that sends pipelines of 16 requests for random keys. The
 * test prints the rows for docs/reference/benchmarks.md: millions of requests in a second with one event loop and with two, the gain, the
 * serial share that follows from it by Amdahl's law, and the gains that this law gives for 8 and 32 cores.
 *
 * <p>{@code -Dgranary.loads=GET,FULL_CACHE} chooses some rows.
 */
@Tag("soak")
@Tag("optimized")
class LoopScalingTest {

    private static final int PIPELINE = 16;
    private static final int BATCHES = 8192;
    private static final int KEYS = 200_000;
    private static final int ROUNDS = 9;
    private static final long ROUND_NANOS = 150_000_000L;
    private static final int WARM_ROUNDS_MAX = 40;
    /** The code is warm when the compilers have worked for less than this during a round. */
    private static final long COMPILING_MS_MAX = 10;
    private static final String VALUE = "x".repeat(64);
    private static final String CACHE_BYTES = "24mb";
    /** docs/reference/benchmarks.md has the usual figures, which are higher. */
    private static final double FACTOR_LEAST = 1;
    private static final int STRIPES = 1024;
    private static final int BACKLOG_BYTES = 1 << 20;

    /** The commands of the clients, which determine what the event loops share besides the data. */
    enum Load {
        GET, SET, SET_WITH_LOG,
        /** Each client adds keys of its own, and then deletes them. */
        NEW_KEYS,
        /** Each key is new, and lives for 100 ms. */
        EXPIRY,
        /** Each key is new, and another one is evicted for it. */
        FULL_CACHE, FULL_CACHE_WITH_LOG,
        GET_WITHOUT_CLUSTER, SET_WITHOUT_CLUSTER;

        boolean clustered() {
            return this != GET_WITHOUT_CLUSTER && this != SET_WITHOUT_CLUSTER;
        }

        boolean logged() {
            return this == SET_WITH_LOG || this == FULL_CACHE_WITH_LOG;
        }

        boolean evicts() {
            return this == FULL_CACHE || this == FULL_CACHE_WITH_LOG;
        }

        /** The request with a number, of the client with a number. */
        String request(int client, int number, SplittableRandom random) {
            int all = BATCHES * PIPELINE;
            int first = KEYS + client * all;
            return switch (this) {
                case GET, GET_WITHOUT_CLUSTER -> encode("GET", key(random.nextInt(KEYS)));
                case SET, SET_WITH_LOG, SET_WITHOUT_CLUSTER -> encode("SET", key(random.nextInt(KEYS)), VALUE);
                case NEW_KEYS ->
                        number < all / 2 ? encode("SET", key(first + number), VALUE) : encode("DEL", key(first + number - all / 2));
                case EXPIRY -> encode("SET", key(first + number), VALUE, "PX", "100");
                case FULL_CACHE, FULL_CACHE_WITH_LOG -> encode("SET", key(first + number), VALUE);
            };
        }
    }

    /** A client that sends its pipelines again and again. */
    private static final class Sender implements AutoCloseable {

        private static final int KEY_OFFSET = "*3\r\n$3\r\nSET\r\n$16\r\n".length();

        private final Peer client;
        private final boolean renames;
        private final List<ByteBuf> batches;
        private long sent;

        Sender(Peer client, Load load, int number) {
            this.client = client;
            renames = load.evicts() || load == Load.EXPIRY;
            SplittableRandom random = new SplittableRandom(number);
            batches = IntStream.range(0, BATCHES).mapToObj(i -> pipeline(i, each -> load.request(number, each, random))).toList();
            client.channel().pipeline().addFirst(new Sink());
        }

        /** Sends for one round. Returns the requests per second. */
        double send() {
            long began = System.nanoTime();
            long next = sent;
            while (System.nanoTime() - began < ROUND_NANOS) {
                ByteBuf batch = batches.get((int) (next % BATCHES));
                for (int at = KEY_OFFSET; renames && at < batch.writerIndex(); at += batch.writerIndex() / PIPELINE) {
                    // two bytes, so that no hash tag can arise
                    batch.setShort(at, (int) (next / BATCHES));
                }
                client.channel().writeInbound(batch.retainedDuplicate());
                next++;
            }
            double rate = (next - sent) * PIPELINE * 1e9 / (System.nanoTime() - began);
            sent = next;
            return rate;
        }

        @Override
        public void close() {
            batches.forEach(ByteBuf::release);
        }
    }

    /** Accepts replies like a socket whose buffer is never full. */
    static final class Sink extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
        }
    }

    static Stream<Load> loads() {
        String chosen = System.getProperty("granary.loads");
        return chosen == null ? Stream.of(Load.values()) : Stream.of(chosen.split(",")).map(Load::valueOf);
    }

    @ParameterizedTest
    @MethodSource("loads")
    void twoLoopsGetMoreDone(Load load) throws Exception {
        ClusterView view = load.clustered() ? LoopFixture.ownerOfAll() : null;
        Keyspace keyspace = new Keyspace(
                NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT), new KeyHash(1, 2), 1, load.clustered(), STRIPES);
        ReplicationLog history = new ReplicationLog(
                () -> UnpooledByteBufAllocator.DEFAULT, () -> BACKLOG_BYTES, ReplicationIds.of("a".repeat(40)), false);
        if (load.logged()) {
            history.activate("b".repeat(40));
        }
        UnitLog log = new Propagation(history);
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> log, keyspace);
                LoopBuffers first = new LoopBuffers(node.allocator); LoopBuffers second = new LoopBuffers(node.allocator);
                Sender one = new Sender(node.connect(first), load, 0); Sender other = new Sender(node.connect(second), load, 1);
                ExecutorService threads = Executors.newFixedThreadPool(2, new DefaultThreadFactory("loop"))) {
            node.letTimeRun();
            node.configuration.set(List.of("maxmemory", load.evicts() ? CACHE_BYTES : "500mb", "maxmemory-policy", "allkeys-lru"), false);
            for (int i = 0; i < KEYS / PIPELINE; i++) {
                one.client.channel().writeInbound(pipeline(i, each -> encode("SET", key(each), VALUE)));
            }
            double gain = measure(load, threads, List.of(one, other));
            assertThat(keyspace.stats().misses()).isZero();
            assertThat(keyspace.stats().evicted() > 0).as("keys were evicted").isEqualTo(load.evicts());
            assertThat(keyspace.stats().expired() > 0).as("keys have expired").isEqualTo(load == Load.EXPIRY);
            if (load.clustered() && Runtime.getRuntime().availableProcessors() > 1) {
                assertThat(gain).isGreaterThan(FACTOR_LEAST);
            }
        } finally {
            history.close();
        }
    }

    /** Prints the row of a load, and returns the gain of two event loops. */
    private static double measure(Load load, ExecutorService threads, List<Sender> both) throws Exception {
        warmUp(threads, both);
        double[] one = new double[ROUNDS];
        double[] two = new double[ROUNDS];
        for (int i = 0; i < ROUNDS; i++) {
            one[i] = perSecond(threads, both.subList(0, 1));
            two[i] = perSecond(threads, both);
        }
        double gain = median(two) / median(one);
        double serial = Math.clamp(2 / gain - 1, 0, 1);
        System.out.printf(Locale.ROOT, "| %s | %.2f | %.2f | %.2f | %.0f %% | %.1f | %.1f |%n",
                load.name().toLowerCase(Locale.ROOT).replace('_', ' '), median(one) / 1e6, median(two) / 1e6, gain, 100 * serial,
                8 / (1 + 7 * serial), 32 / (1 + 31 * serial));
        return gain;
    }

    /** The compilers would take a core from the second event loop. */
    private static void warmUp(ExecutorService threads, List<Sender> both) throws Exception {
        int calmRounds = 0;
        for (int i = 0; i < WARM_ROUNDS_MAX && calmRounds < 3; i++) {
            long beforeMs = ManagementFactory.getCompilationMXBean().getTotalCompilationTime();
            perSecond(threads, both);
            perSecond(threads, both.subList(0, 1));
            boolean calm = ManagementFactory.getCompilationMXBean().getTotalCompilationTime() - beforeMs < COMPILING_MS_MAX;
            calmRounds = calm ? calmRounds + 1 : 0;
        }
    }

    /** A key of 16 bytes. */
    private static String key(int number) {
        return "key:" + (100_000_000_000L + number);
    }

    private static String encode(String... words) {
        StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return request.toString();
    }

    private static ByteBuf pipeline(int number, IntFunction<String> requests) {
        String text = IntStream.range(number * PIPELINE, (number + 1) * PIPELINE).mapToObj(requests).collect(Collectors.joining());
        return UnpooledByteBufAllocator.DEFAULT.directBuffer(text.length()).writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Requests per second of all clients. Each client has its own thread. */
    private static double perSecond(ExecutorService threads, List<Sender> senders) throws Exception {
        CyclicBarrier start = new CyclicBarrier(senders.size());
        List<Future<Double>> rates = senders.stream().map(sender -> threads.submit(() -> {
            start.await();
            return sender.send();
        })).toList();
        double sum = 0;
        for (Future<Double> rate : rates) {
            sum += rate.get();
        }
        return sum;
    }

    private static double median(double[] all) {
        double[] sorted = all.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }
}
