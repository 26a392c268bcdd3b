package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import io.granary.node.kit.OwnServer;
import io.granary.node.kit.SharedServer;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** COMMANDLOG shows large requests and replies, and HOTKEYS the keys that take most of the time and of the network. */
class ObservedCallsTest {

    @RegisterExtension
    private static final SharedServer<TestNode> NODE = SharedServer.node();

    private Connection client;

    @BeforeEach
    void start() {
        client = NODE.get().connect();
        client.ask("HOTKEYS", "STOP");
        client.ask("HOTKEYS", "RESET");
    }

    @AfterEach
    void stop() {
        client.close();
    }

    private String ask(String request) {
        return client.ask(request.split(" ")).text();
    }

    private List<Frame> log(String type) {
        return client.ask("COMMANDLOG", "GET", "-1", type).items();
    }

    @Test
    @OwnServer
    void largeRequestsAndRepliesAreLogged() {
        ask("CONFIG SET commandlog-request-larger-than 2000 commandlog-reply-larger-than 3000 commandlog-large-reply-max-len 1");
        String value = "x".repeat(2500);
        assertThat(ask("SET small " + value.substring(0, 1900))).isEqualTo("OK");
        assertThat(ask("SET large " + value)).isEqualTo("OK");
        assertThat(ask("GET large")).isEqualTo(value);
        assertThat(ask("COMMANDLOG LEN large-reply")).isEqualTo("0");
        client.ask("MGET", "large", "large");
        client.ask("MGET", "large", "small");

        assertThat(log("large-request")).singleElement().satisfies(entry -> {
            assertThat(entry.items()).hasSize(6);
            assertThat(Long.parseLong(entry.items().get(2).text())).isBetween(2500L, 2600L);
            assertThat(entry.items().get(3).items().get(2).text()).isEqualTo("x".repeat(128) + "... (2372 more bytes)");
        });
        assertThat(log("LARGE-REPLY")).singleElement().satisfies(entry -> {
            assertThat(entry.items().getFirst().text()).isEqualTo("1");
            assertThat(Long.parseLong(entry.items().get(2).text())).isBetween(4400L, 4500L);
        });
        assertThat(ask("COMMANDLOG RESET large-request")).isEqualTo("OK");
        assertThat(ask("COMMANDLOG LEN large-request")).isEqualTo("0");
        ask("CONFIG SET commandlog-request-larger-than -1");
        ask("SET large " + value);
        assertThat(log("large-request")).isEmpty();

        ask("CONFIG SET slowlog-log-slower-than 0");
        ask("PING");
        assertThat(log("slow")).hasSameSizeAs(client.ask("SLOWLOG", "GET", "-1").items().subList(1, log("slow").size() - 1));
    }

    @Test
    void whatIsNoLogIsRefused() {
        assertThat(ask("COMMANDLOG LEN fast"))
                .isEqualTo("ERR type should be one of the following: slow, large-request, large-reply");
        assertThat(ask("COMMANDLOG GET -2 slow")).isEqualTo("ERR count should be greater than or equal to -1");
    }

    private Map<String, Frame> hotKeys() {
        List<Frame> figures = client.ask("HOTKEYS", "GET").items().getFirst().items();
        Map<String, Frame> byName = new HashMap<>();
        for (int i = 0; i < figures.size(); i += 2) {
            byName.put(figures.get(i).text(), figures.get(i + 1));
        }
        return byName;
    }

    @Test
    void theKeysWithMostBytesAreFoundAmongMany() {
        ask("SET hot " + "x".repeat(1000));
        assertThat(ask("HOTKEYS START METRICS 2 CPU NET COUNT 2")).isEqualTo("OK");
        for (int i = 0; i < 2000; i++) {
            client.ask("GET", "cold:" + i);
            if (i % 20 == 0) {
                ask("GET hot");
            }
            if (i % 40 == 0) {
                client.ask("MGET", "hot", "warm");
            }
        }
        assertThat(ask("HOTKEYS START METRICS 1 CPU")).isEqualTo("ERR hotkey tracking session already in progress");
        assertThat(ask("HOTKEYS RESET")).isEqualTo("ERR hotkey tracking session in progress, stop tracking first");
        assertThat(ask("HOTKEYS STOP")).isEqualTo("OK");
        ask("GET hot");
        Map<String, Frame> figures = hotKeys();
        assertThat(figures).hasSize(12);
        assertThat(figures.get("tracking-active").text()).isEqualTo("0");
        List<Frame> byBytes = figures.get("by-net-bytes").items();
        assertThat(byBytes).hasSize(4);
        assertThat(byBytes.getFirst().text()).isEqualTo("hot");
        // 100 replies of GET, and half of 50 replies of MGET
        assertThat(Long.parseLong(byBytes.get(1).text())).isBetween(125_000L, 135_000L);
        assertThat(byBytes.get(2).text()).isEqualTo("warm");
        assertThat(figures.get("by-cpu-time-us").items()).hasSize(4);
        assertThat(client.ask("HOTKEYS", "STOP")).isInstanceOf(Frame.Null.class);
        assertThat(ask("HOTKEYS RESET")).isEqualTo("OK");
        assertThat(client.ask("HOTKEYS", "GET")).isInstanceOf(Frame.Null.class);
    }

    private static long allocatedByEventLoops() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().startsWith("clients-"))
                .mapToLong(thread -> threads.getThreadAllocatedBytes(thread.threadId())).sum();
    }

    /** The heap is smaller than the largest request. */
    @Test
    void theKeysOfARequestAreNotCopiedToTheHeapTogether() {
        String[] request = new String[50_001];
        Arrays.fill(request, "k".repeat(400));
        request[0] = "EXISTS";
        assertThat(ask("HOTKEYS START METRICS 1 NET SAMPLE 2147483647")).isEqualTo("OK");
        long before = allocatedByEventLoops();
        assertThat(client.ask(request).text()).isEqualTo("0");
        assertThat(allocatedByEventLoops() - before).isLessThan(10_000_000);
    }

    @Test
    void theFiguresStayWhenASessionHasEnded() {
        ask("HOTKEYS START METRICS 1 CPU");
        ask("HOTKEYS STOP");
        String processorMs = hotKeys().get("total-cpu-time-user-ms").text();
        OperatingSystemMXBean machine = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long end = machine.getProcessCpuTime() + TimeUnit.MILLISECONDS.toNanos(100);
        while (machine.getProcessCpuTime() < end) {
            ask("EXISTS k");
        }
        assertThat(hotKeys().get("total-cpu-time-user-ms").text()).isEqualTo(processorMs);
    }

    @Test
    void invalidSessionsAreRefusedInRedissWords() {
        assertThat(ask("HOTKEYS START")).isEqualTo("ERR METRICS parameter is required");
        assertThat(ask("HOTKEYS START METRICS 3 CPU")).isEqualTo("ERR METRICS count must be > 0 and <= 2");
        assertThat(ask("HOTKEYS START METRICS 2 CPU")).isEqualTo("ERR METRICS count does not match number of metric types provided");
        assertThat(ask("HOTKEYS START METRICS 2 CPU CPU")).isEqualTo("ERR METRICS CPU defined more than once!");
        assertThat(ask("HOTKEYS START METRICS 1 RAM")).isEqualTo("ERR METRICS no valid metrics passed. Supported: CPU|NET");
        assertThat(ask("HOTKEYS START METRICS 1 CPU COUNT 65")).isEqualTo("ERR COUNT must be between 1 and 64");
        assertThat(ask("HOTKEYS START METRICS 1 CPU SLOTS 1 0")).isEqualTo("ERR SLOTS parameter cannot be used in non-cluster mode");
        assertThat(ask("HOTKEYS START METRICS 1 CPU NOW")).isEqualTo("ERR syntax error");
        try (TestNode member = TestNode.start("--cluster-enabled", "yes"); Connection other = member.connect()) {
            other.ask("CLUSTER", "ADDSLOTSRANGE", "0", "9");
            String[] start = {"HOTKEYS", "START", "METRICS", "1", "NET", "SLOTS", "2", "1", "10"};
            assertThat(other.ask(start).text()).isEqualTo("ERR slot 10 not handled by this node");
            start[8] = "1";
            assertThat(other.ask(start).text()).isEqualTo("ERR duplicate slot number");
            start[8] = "2";
            assertThat(other.ask(start).text()).isEqualTo("OK");
            List<Frame> figures = other.ask("HOTKEYS", "GET").items().getFirst().items();
            assertThat(figures.get(5).items().getFirst().items()).extracting(Frame::text).containsExactly("1", "2");
            assertThat(figures).hasSize(22);
        }
    }
}
