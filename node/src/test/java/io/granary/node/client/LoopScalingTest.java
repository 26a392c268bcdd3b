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
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the throughput of two event loops with that of one. Everything runs in this process without sockets, so that the load
 * generator takes no core from the event loops. Each event loop has a client that sends pipelines of 16 requests for random keys. The
 * test prints the figures for docs/internals/adr/0001.
 */
@Tag("soak")
@Tag("optimized")
class LoopScalingTest {

    private static final int KEYS = 200_000;
    private static final int PIPELINE = 16;
    private static final int BATCHES = 4096;
    private static final int ROUNDS = 3;
    private static final long ROUND_NANOS = 700_000_000L;
    /** docs/internals/adr/0001 has the usual figures, which are higher. */
    private static final double FACTOR_LEAST = 1;
    private static final int STRIPES = 1024;
    private static final int BACKLOG_BYTES = 1 << 20;

    /** The commands of the clients, which determine what the event loops share besides the data. */
    private enum Load {
        CLUSTER_GET(true, false, "GET"),
        CLUSTER_SET(true, false, "SET"),
        CLUSTER_SET_LOGGED(true, true, "SET"),
        STANDALONE_GET(false, false, "GET"),
        STANDALONE_SET(false, false, "SET");

        private final boolean clustered;
        private final boolean logged;
        private final String command;

        Load(boolean clustered, boolean logged, String command) {
            this.clustered = clustered;
            this.logged = logged;
            this.command = command;
        }
    }

    /** Accepts replies like a socket whose buffer is never full. */
    static final class Sink extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
        }
    }

    @ParameterizedTest
    @EnumSource
    void twoLoopsGetMoreDone(Load load) throws Exception {
        ClusterView view = load.clustered ? LoopFixture.ownerOfAll() : null;
        Keyspace keyspace = new Keyspace(
                NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT), new KeyHash(1, 2), 1, load.clustered, load.clustered ? STRIPES : 1);
        ReplicationLog history = new ReplicationLog(
                () -> UnpooledByteBufAllocator.DEFAULT, () -> BACKLOG_BYTES, ReplicationIds.of("a".repeat(40)), false);
        if (load.logged) {
            history.activate("b".repeat(40));
        }
        UnitLog log = new Propagation(history);
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> log, keyspace);
                LoopBuffers first = new LoopBuffers(node.allocator); LoopBuffers second = new LoopBuffers(node.allocator);
                ExecutorService threads = Executors.newFixedThreadPool(2, new DefaultThreadFactory("loop"))) {
            List<Peer> clients = List.of(node.connect(first), node.connect(second));
            clients.forEach(client -> client.channel().pipeline().addFirst(new Sink()));
            List<List<ByteBuf>> requests = List.of(requests(load.command, 1), requests(load.command, 2));
            requests("SET", 3).forEach(batch -> clients.getFirst().channel().writeInbound(batch));
            double[] one = new double[ROUNDS];
            double[] two = new double[ROUNDS];
            for (int i = 0; i < ROUNDS; i++) {
                one[i] = perSecond(threads, clients.subList(0, 1), requests);
                two[i] = perSecond(threads, clients, requests);
            }
            double factor = median(two) / median(one);
            System.out.printf(Locale.ROOT, "| %s | %.2f | %.2f | %.2f |%n", load.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                    median(one) / 1e6, median(two) / 1e6, factor);
            requests.forEach(batches -> batches.forEach(ByteBuf::release));
            if (load.clustered && Runtime.getRuntime().availableProcessors() > 1) {
                assertThat(factor).isGreaterThan(FACTOR_LEAST);
            }
        } finally {
            history.close();
        }
    }

    private static List<ByteBuf> requests(String command, int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        String value = command.equals("SET") ? "$64\r\n" + "x".repeat(64) + "\r\n" : "";
        List<ByteBuf> batches = new ArrayList<>();
        for (int i = 0; i < BATCHES; i++) {
            StringBuilder batch = new StringBuilder();
            for (int j = 0; j < PIPELINE; j++) {
                batch.append(String.format(Locale.ROOT, "*%d\r\n$3\r\n%s\r\n$16\r\nkey:%012d\r\n%s",
                        value.isEmpty() ? 2 : 3, command, random.nextInt(KEYS), value));
            }
            batches.add(UnpooledByteBufAllocator.DEFAULT.directBuffer(batch.length())
                    .writeBytes(batch.toString().getBytes(StandardCharsets.US_ASCII)));
        }
        return batches;
    }

    /** Requests per second of all clients. Each client has its own thread. */
    private static double perSecond(ExecutorService threads, List<Peer> clients, List<List<ByteBuf>> requests) throws Exception {
        CyclicBarrier start = new CyclicBarrier(clients.size());
        List<Future<Double>> rates = new ArrayList<>();
        for (int i = 0; i < clients.size(); i++) {
            Peer client = clients.get(i);
            List<ByteBuf> own = requests.get(i);
            rates.add(threads.submit(() -> {
                start.await();
                return run(client, own);
            }));
        }
        double sum = 0;
        for (Future<Double> rate : rates) {
            sum += rate.get();
        }
        return sum;
    }

    private static double run(Peer client, List<ByteBuf> requests) {
        long began = System.nanoTime();
        long now = began;
        long batches = 0;
        while (now - began < ROUND_NANOS) {
            for (ByteBuf batch : requests) {
                client.channel().writeInbound(batch.retainedDuplicate());
            }
            batches += requests.size();
            now = System.nanoTime();
        }
        return batches * PIPELINE * 1e9 / (now - began);
    }

    private static double median(double[] all) {
        double[] sorted = all.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }
}
