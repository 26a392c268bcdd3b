package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnitBatch;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Effects;
import io.granary.sources.SourceDefinition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two event loops append the changes of their pipelines to one replication log. */
class SharedLogTest {

    private static final int PIPELINES = 1_000;
    private static final int REQUESTS_MAX = 70;
    private static final int KEYS = 6;
    private static final int TRANSACTIONS = 50;
    private static final int BACKLOG_BYTES = 256 << 20;

    /** A node that runs the log again gets the same data, although both clients write to the same keys. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("seeded")
    @Tag("system")
    void theLogHasTheChangesOfEachKeyInTheirOrder(boolean clustered) throws Exception {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        ClusterView view = clustered ? LoopFixture.ownerOfAll() : null;
        ReplicationLog history = new ReplicationLog(
                () -> UnpooledByteBufAllocator.DEFAULT, () -> BACKLOG_BYTES, ReplicationIds.of("a".repeat(40)), clustered);
        history.activate("b".repeat(40));
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> new Propagation(history));
                LoopBuffers first = new LoopBuffers(node.allocator); LoopBuffers second = new LoopBuffers(node.allocator);
                ExecutorService threads = Executors.newFixedThreadPool(2, new DefaultThreadFactory("loop"));
                LogReader log = history.reader(history.offset())) {
            List<Peer> clients = List.of(node.connect(first), node.connect(second));
            CyclicBarrier start = new CyclicBarrier(clients.size());
            List<Future<?>> runs = new ArrayList<>();
            for (int i = 0; i < clients.size(); i++) {
                Peer client = clients.get(i);
                SplittableRandom random = new SplittableRandom(seed + i);
                runs.add(threads.submit(() -> {
                    start.await();
                    for (int j = 0; j < PIPELINES; j++) {
                        run(client, pipeline(random, clustered));
                    }
                    return null;
                }));
            }
            for (Future<?> run : runs) {
                run.get();
            }
            Map<String, String> copy = replay(log);
            assertThat(copy).hasSize(clustered ? KEYS : 2 * KEYS);
            Peer reader = clients.getFirst();
            copy.forEach((place, value) -> {
                String[] databaseAndKey = place.split(" ", 2);
                String select = clustered ? "" : "SELECT " + databaseAndKey[0] + "\r\n";
                String reply = reader.send(select + "GET " + databaseAndKey[1] + "\r\n");
                assertThat(reply.endsWith("$" + value.length() + "\r\n" + value + "\r\n")).as("seed %d, %s", seed, place).isTrue();
            });
        } finally {
            history.close();
        }
    }

    /** EXEC releases its locks in its body, so its changes cannot wait for those of the next requests. */
    @Test
    void theLogHasATransactionBeforeTheClientThatItServes() throws Exception {
        ClusterView view = LoopFixture.ownerOfAll();
        ReplicationLog history = new ReplicationLog(
                () -> UnpooledByteBufAllocator.DEFAULT, () -> BACKLOG_BYTES, ReplicationIds.of("a".repeat(40)), true);
        history.activate("b".repeat(40));
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> new Propagation(history));
                LogReader log = history.reader(history.offset())) {
            Peer blocked = node.connect();
            Peer writer = node.connect();
            List<String> expected = new ArrayList<>();
            // the first requests may take so long that they are decoded one by one
            for (int i = 0; i < TRANSACTIONS; i++) {
                blocked.send(encoded("BLPOP list 0"));
                assertThat(writer.send(encoded("MULTI", "RPUSH list a", "EXEC", "SET other 1"))).endsWith(":1\r\n+OK\r\n");
                assertThat(blocked.received()).endsWith("$1\r\na\r\n");
                // LPUSHX carries the delivery record of the pop
                expected.addAll(List.of("RPUSH", "MULTI", "LPUSHX", "LPOP", "EXEC", "SET"));
            }
            assertThat(requests(log)).extracting(List::getFirst).filteredOn(name -> !name.equals("SELECT")).isEqualTo(expected);
        } finally {
            history.close();
        }
    }

    /** SET loads no key, so the source is never asked. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheKeysOfASourceComeToTheLogAlone(boolean clustered) throws Exception {
        ClusterView view = clustered ? LoopFixture.ownerOfAll() : null;
        SourceDefinition source = SourceDefinition.of(List.of("users", "user:*", "http://127.0.0.1:1/{1}"), Map.of());
        CountingLog log = new CountingLog(new ArrayList<>());
        try (LoopFixture node = new LoopFixture(source, () -> view, log)) {
            String replies = node.connect().send(encoded(
                    "SET a 1", "SET b user:1", "SET use 1", "SET user:1 1", "SET user:2 1", "SET c 1", "SET d 1"));
            assertThat(replies).isEqualTo("+OK\r\n".repeat(7));
            assertThat(log.appended()).containsExactly(3, 1, 1, 2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PING", "READONLY", "HELLO 3"})
    void aPipelineComesToTheLogAtOnceUnderMemoryLimits(String greeting) throws Exception {
        ClusterView view = LoopFixture.ownerOfAll();
        CountingLog log = new CountingLog(new ArrayList<>());
        String writes = encoded(IntStream.range(0, 16).mapToObj(i -> "SET key" + i + " 1").toArray(String[]::new));
        try (LoopFixture node = new LoopFixture(List.of(), () -> view, _ -> log)) {
            Peer client = node.connect();
            assertThat(client.send(encoded(greeting))).doesNotStartWith("-");
            node.configuration.set(List.of("maxmemory", "100mb"), false);
            assertThat(client.send(writes)).isEqualTo("+OK\r\n".repeat(16));
            node.configuration.set(List.of("memory-group", "cache pattern key* limit 50mb"), false);
            assertThat(client.send(writes)).isEqualTo("+OK\r\n".repeat(16));
            assertThat(log.appended()).containsExactly(16, 16);
        }
    }

    /** Notes how many units come together each time. */
    private record CountingLog(List<Integer> appended) implements UnitLog {

        @Override
        public boolean active() {
            return true;
        }

        @Override
        public long append(Effects unit) {
            appended.add(1);
            return appended.size();
        }

        @Override
        public boolean gather(Effects unit, UnitBatch batch) {
            return batch.add(unit, 0, true);
        }

        @Override
        public long append(UnitBatch batch) {
            appended.add(batch.count());
            return appended.size();
        }

        @Override
        public void wake() {
            // it has no readers
        }
    }

    /** Sends requests, and waits for all replies. A client whose key is busy is suspended for a moment. */
    private static void run(Peer client, String requests) {
        String replies = client.send(requests + "ECHO end\r\n");
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!replies.endsWith("end\r\n")) {
            assertThat(System.nanoTime()).as("deadline, after the replies %s", replies).isLessThan(deadline);
            Thread.onSpinWait();
            replies += client.received();
        }
        assertThat(replies).doesNotContain("-ERR");
    }

    /** Requests that write, read, or concern no key. Without a cluster, they change the database now and then. */
    private static String pipeline(SplittableRandom random, boolean clustered) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(REQUESTS_MAX); i >= 0; i--) {
            String key = "key" + random.nextInt(KEYS);
            String request = switch (random.nextInt(20)) {
                case 0, 1, 2, 3 -> "GET " + key;
                case 4 -> clustered ? "PING" : "SELECT " + random.nextInt(2);
                case 5 -> "STRLEN " + key;
                case 6 -> "MULTI\nAPPEND " + key + " " + random.nextInt(10) + "\nEXEC";
                default -> "APPEND " + key + " " + random.nextInt(10);
            };
            text.append(encoded(request.split("\n")));
        }
        return text.toString();
    }

    /** Requests in the form in which they are decoded in advance. */
    private static String encoded(String... requests) {
        return Arrays.stream(requests).map(request -> new String(RequestEncoder.encode(request.split(" ")), StandardCharsets.ISO_8859_1))
                .collect(Collectors.joining());
    }

    /** What a node has that runs the whole log: the value of each key, by the number of the database and the key. */
    private static Map<String, String> replay(LogReader log) throws ProtocolException {
        Map<String, String> data = new HashMap<>();
        String database = "none";
        for (List<String> words : requests(log)) {
            switch (words.getFirst()) {
                case "SELECT" -> database = words.get(1);
                case "APPEND" -> data.merge(database + " " + words.get(1), words.get(2), String::concat);
                default -> throw new AssertionError("unexpected change: " + words);
            }
        }
        return data;
    }

    private static List<List<String>> requests(LogReader log) throws ProtocolException {
        List<List<String>> requests = new ArrayList<>();
        FrameDecoder decoder = new FrameDecoder();
        for (ByteBuf part = log.next(Integer.MAX_VALUE); part != null; part = log.next(Integer.MAX_VALUE)) {
            byte[] bytes = ByteBufUtil.getBytes(part);
            part.release();
            decoder.feed(bytes, 0, bytes.length);
            for (Frame request = decoder.next(); request != null; request = decoder.next()) {
                requests.add(request.items().stream().map(Frame::text).toList());
            }
        }
        return requests;
    }
}
