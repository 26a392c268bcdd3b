package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.granary.node.ForcedCompression;
import io.granary.node.kit.TestNode;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An event loop creates no objects for GET and SET, from the read of a request to the write of its reply. */
@Tag("optimized")
@Timeout(120)
@Tag("system")
class LoopAllocationTest {

    private static final int REQUESTS = 20_000;

    /** An object has at least 16 bytes. So if a request allocates less than this on average, it creates no object. */
    private static final double NO_OBJECT = 2;

    /** What a batch of replies allocates while it waits for the append-only file, whatever its length. */
    private static final double WITHHELD_BATCH_BYTES = 200;

    /** The event loop also allocates memory without requests. This is the rate before the optimizing compiler has run. */
    private static final int CHORES_BYTES_PER_SECOND = 20_000;

    /** The largest number of rounds until the compiler has optimized the code, even on a busy machine. */
    private static final int ROUNDS_MAX = 60;

    private static final String VALUE = "v".repeat(64);

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @ParameterizedTest
    @CsvSource({
        "GET, 1, defaults", "GET, 50, defaults", "SET, 50, defaults", "SET, 1, no file", "SET, 50, no file", "SET, 50, groups",
        "GET, 50, compression", "SET, 50, compression"})
    void readsAndOverwritesMakeNoObjects(String command, int pipeline, String feature) throws IOException {
        String[] request = command.equals("GET") ? new String[] {"GET", "key"} : new String[] {"SET", "key", VALUE};
        byte[] reply = (command.equals("GET") ? "$64\r\n" + VALUE + "\r\n" : "+OK\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] requests = repeated(RequestEncoder.encode(request), pipeline);
        Set<Thread> others = eventLoops();
        String[] options = switch (feature) {
            case "groups" -> new String[] {"--io-threads", "1", "--appendonly", "no", "--maxmemory", "1gb",
                "--memory-group", "queue pattern bull:* reserve 1mb ; cache pattern k* limit 500mb policy allkeys-lru"};
            case "compression" -> new String[] {"--io-threads", "1", "--appendonly", "no", "--compression", "yes"};
            case "no file" -> new String[] {"--io-threads", "1", "--appendonly", "no"};
            default -> new String[] {"--io-threads", "1"};
        };
        try (TestNode node = TestNode.start(options);
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            socket.setTcpNoDelay(true);
            exchange(socket, RequestEncoder.encode("SET", "key", VALUE), new byte["+OK\r\n".length()], 1);
            if (feature.equals("compression")) {
                await().until(() -> ForcedCompression.apply(node.node(), SlotSet.ALL, "") > 0);
            }
            Set<Thread> loops = eventLoops();
            loops.removeAll(others);
            assertThat(loops).hasSize(1);
            long loop = loops.iterator().next().threadId();
            double most = NO_OBJECT + (command.equals("SET") && feature.equals("defaults") ? WITHHELD_BATCH_BYTES / pipeline : 0);
            double least = Double.MAX_VALUE;
            for (int round = 0; round < ROUNDS_MAX && least >= most; round++) {
                long before = threads.getThreadAllocatedBytes(loop);
                long start = System.nanoTime();
                exchange(socket, requests, new byte[reply.length * pipeline], REQUESTS / pipeline);
                double chores = CHORES_BYTES_PER_SECOND * ((System.nanoTime() - start) / 1e9);
                least = Math.min(least, (threads.getThreadAllocatedBytes(loop) - before - chores) / REQUESTS);
            }
            assertThat(least).as("bytes allocated per %s, %d at once, with %s", command, pipeline, feature).isLessThan(most);
        }
    }

    private static Set<Thread> eventLoops() {
        return Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().startsWith("clients-"))
                .collect(Collectors.toSet());
    }

    private static byte[] repeated(byte[] bytes, int times) {
        byte[] all = new byte[bytes.length * times];
        for (int i = 0; i < times; i++) {
            System.arraycopy(bytes, 0, all, i * bytes.length, bytes.length);
        }
        return all;
    }

    private static void exchange(Socket socket, byte[] requests, byte[] replies, int times) throws IOException {
        for (int i = 0; i < times; i++) {
            socket.getOutputStream().write(requests);
            assertThat(socket.getInputStream().readNBytes(replies, 0, replies.length)).isEqualTo(replies.length);
        }
    }
}
