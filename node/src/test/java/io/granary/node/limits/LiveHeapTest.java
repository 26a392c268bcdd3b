package io.granary.node.limits;

import static io.granary.node.limits.Requests.each;
import static io.granary.node.limits.Requests.reply;
import static io.granary.node.limits.Requests.words;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A GC pause grows with the number of live objects. The JVM counts them while a client keeps many names in the node. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LiveHeapTest {

    private static final int NAMES = 15_000;

    private SmallHeapNode node;
    private Connection operator;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        node = new SmallHeapNode(folder);
        node.awaitStart();
        operator = node.connect();
        causeASocketError();
    }

    /** Netty creates 2,048 error texts when a system call fails for the first time, if only with EAGAIN. */
    private void causeASocketError() {
        try (Connection client = node.connect()) {
            reply(client, "PING");
            client.reset();
        }
        await().until(() -> reply(operator, "INFO", "clients").text().contains("connected_clients:1\r"));
    }

    @AfterAll
    void stop() {
        operator.close();
        node.close();
    }

    @AfterEach
    void aClosedConnectionLeavesNothingBehind() {
        await().until(() -> tableBytes() == 0);
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE, user:#", "SUBSCRIBE, __keyspace@0__:#", "PSUBSCRIBE, user:#:*", "SSUBSCRIBE, user:#", "WATCH, key:#",
        "HIMPORT PREPARE set, field:#"})
    void aNameIsNoObject(String command, String form) throws IOException {
        try (Connection client = node.connect()) {
            // The first use loads classes.
            keep(client, command, form, NAMES / 10);
            Map<String, Long> before = node.liveObjects();
            keep(client, command, form, NAMES);
            assertFewNewObjects(before);
        }
    }

    @ParameterizedTest
    @CsvSource({"BLPOP, key:#, '', 0", "XREAD BLOCK 0 STREAMS, key:#, $, ''", "CLIENT TRACKING ON BCAST, PREFIX #:, '', ''"})
    void anAwaitedKeyOrAPrefixIsNoObject(String command, String form, String id, String timeout) throws IOException {
        Map<String, Long> before = Map.of();
        // The first use loads classes.
        for (int count : List.of(NAMES / 10, NAMES)) {
            try (Connection client = node.connect()) {
                String names = each(count, i -> form.replace("#", Integer.toString(i))).collect(joining(" "));
                client.request(String.join(" ", command, names, (id + " ").repeat(count), timeout).strip().split(" +", -1));
                await().until(() -> reply(operator, "INFO").text().matches("(?s).*total_(blocking_keys|prefixes):" + count + "\r.*"));
                if (before.isEmpty()) {
                    before = node.liveObjects();
                } else {
                    assertFewNewObjects(before);
                }
            }
        }
    }

    private void assertFewNewObjects(Map<String, Long> before) throws IOException {
        Map<String, Long> growth = new TreeMap<>(node.liveObjects());
        assertThat(growth).containsKey(String.class.getName());
        before.forEach((type, objects) -> growth.merge(type, -objects, Long::sum));
        growth.values().removeIf(objects -> objects == 0);
        assertThat(growth.values().stream().mapToLong(Long::longValue).sum()).as("new objects: %s", growth).isLessThan(NAMES / 5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "WATCH"})
    void theNamesCountTowardsTheMemoryLimit(String command) {
        try (Connection client = node.connect()) {
            keep(client, command, "#", NAMES / 2);
            assertThat(tableBytes() / (NAMES / 2)).isBetween(100L, 300L);
        }
    }

    @Test
    void theOperatorSeesAFullCollection() throws IOException {
        operator.configure("latency-monitor-threshold", "1");
        node.liveObjects();
        await().until(() -> operator.cli("LATENCY", "LATEST").contains("gc-pause"));
        assertThat(reply(operator, "INFO", "jvm").text()).containsPattern("jvm_gc_recent_max_pause_ms:[1-9]");
    }

    private static void keep(Connection client, String command, String form, int names) {
        reply(client, words(command, each(names, i -> form.replace("#", Integer.toString(i)))));
        for (int i = 1; i < names && command.endsWith("SUBSCRIBE"); i++) {
            client.frame();
        }
    }

    private long tableBytes() {
        return Long.parseLong(reply(operator, "INFO", "memory").text().replaceAll("(?s).*mem_budget_tables:(\\d+).*", "$1"));
    }
}
