package io.granary.node.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.memory.Layouts;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Long lists and streams of a node with compression travel in short requests. */
@Tag("system")
class RestoreInPartsTest {
    private static final String FILL = "for i = 1, 3000 do local job = string.rep('job ' .. i, 200) "
            + "redis.call('RPUSH', 'list', job, i) redis.call('XADD', 'stream', i .. '-0', 'job', job) end";

    @TempDir
    private Path folder;

    private static void fill(Connection client) {
        client.ask("COMPRESSION", "SLOTS", "0", "DICTIONARY", "");
        client.ask("EVAL", FILL, "0");
        for (String line : List.of("XGROUP CREATE stream workers 0", "XREADGROUP GROUP workers alice COUNT 700 STREAMS stream >",
                "XDEL stream 1-0 5-0 3000-0", "XADD stream IDMP producer 1 * job last", "PEXPIREAT list 99999999999999")) {
            assertThat(client.ask(line.split(" ", -1)).isError()).as(line).isFalse();
        }
    }

    private static List<Object> state(Connection client) {
        return List.of(client.cli("DEBUG", "DIGEST"), client.cli("PEXPIRETIME", "list"), client.cli("XINFO", "GROUPS", "stream"),
                client.cli("XPENDING", "stream", "workers"));
    }

    @Simulated
    void anUndoNeedsNoMemoryForTheUncompressedValuesAndReachesTheReplica() {
        try (TestNode node = TestNode.start("--compression", "yes", "--repl-diskless-sync-delay", "0"); Connection client = node.connect();
                TestNode other = TestNode.start(); Connection replica = other.connect()) {
            fill(client);
            List<Object> before = state(client);
            String stream = client.cli("XINFO", "STREAM", "stream");
            client.ask("COPY", "list", "newer");
            client.ask("FLUSHALL");
            client.ask("SET", "newer", "stays");
            replica.ask("REPLICAOF", "127.0.0.1", Integer.toString(node.port()));
            await().until(() -> replica.cli("EXISTS", "newer").endsWith("1"));
            client.ask("CONFIG", "SET", "repl-backlog-size", "64kb", "memory-limit", "14mb");
            client.ask("UNDO", "FLUSHALL");
            await().untilAsserted(() -> assertThat(node.log()).contains("UNDO has brought back 2 keys. 1 others"));
            assertThat(client.ask("GETDEL", "newer").text()).isEqualTo("stays");
            assertThat(state(client)).isEqualTo(before);
            assertThat(client.cli("XINFO", "STREAM", "stream").lines().limit(20)).isEqualTo(stream.lines().limit(20).toList());
            await().untilAsserted(() -> assertThat(state(replica)).isEqualTo(before));
        }
    }

    @Simulated
    void anAppendOnlyBaseOfCommandsHasALongStreamInParts() {
        String[] directives = {"--compression", "yes", "--dir", folder.toString(), "--appendonly", "yes", "--aof-use-rdb-preamble", "no"};
        List<Object> before;
        String id;
        try (TestNode node = TestNode.start(directives); Connection client = node.connect()) {
            fill(client);
            before = state(client);
            id = client.cli("XADD", "stream", "IDMP", "producer", "1", "*", "job", "last");
            client.ask("BGREWRITEAOF");
            await().untilAsserted(() -> assertThat(client.cli("INFO", "persistence"))
                    .contains("aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"));
        }
        try (TestNode node = TestNode.start(directives); Connection client = node.connect()) {
            assertThat(state(client)).isEqualTo(before);
            assertThat(client.cli("XADD", "stream", "IDMP", "producer", "1", "*", "job", "last")).isEqualTo(id);
        }
    }

    @Test
    void aPartThatDoesNotContinueItsValueIsRefused() throws IOException {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            fill(client);
            for (String key : List.of("list", "stream")) {
                List<List<byte[]>> parts = parts(client, key);
                assertThat(client.ask(parts.get(1)).text()).contains("evicted or changed");
                assertThat(client.askAll(parts.subList(0, 2))).noneMatch(Frame::isError);
                assertThat(client.ask(parts.get(1)).text()).contains("evicted or changed");
                List<byte[]> wrong = new ArrayList<>(parts.get(2));
                client.ask("SET", "text", "no listpack");
                wrong.set(3, key.equals("list") ? dump(client, "text") : parts.getFirst().get(3));
                assertThat(client.ask(wrong).text()).contains("Bad data format");
                assertThat(client.askAll(parts)).noneMatch(Frame::isError);
                client.ask("PERSIST", key);
                assertThat(client.cli("DEBUG", "DIGEST-VALUE", "copy")).isEqualTo(client.cli("DEBUG", "DIGEST-VALUE", key));
            }
        }
    }

    @Test
    void anExpiredValueIsASuccessAndAnInterruptedOneExpires() throws IOException {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            StagedRestore.Owner owner = request -> client.ask(request.stream().map(word -> word.toArray(ValueLayout.JAVA_BYTE)).toList());
            client.ask("SET", "k", "old");
            assertThat(StagedRestore.run(new byte[] {'k'}, "a", (temporary, receiver) -> {
                receiver.accept(RestoreParts.request("RPUSH", temporary, "new"));
                assertThat(Long.parseLong(owner.call(RestoreParts.request("TTL", temporary)).text())).isPositive();
            }, 1, true, owner).isError()).isFalse();
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        }
    }

    private static byte[] dump(Connection client, String key) {
        return ((Frame.Bulk) client.ask("DUMP", key)).bytes();
    }

    private static List<List<byte[]>> parts(Connection client, String key) throws IOException {
        List<List<byte[]>> parts = new ArrayList<>();
        try (RdbValue value = DumpPayload.readInParts(Layouts.nativeCopy(dump(client, key)))) {
            assertThat(RestoreParts.suits(value)).isTrue();
            RestoreParts.write("copy".getBytes(StandardCharsets.US_ASCII), value,
                    request -> parts.add(request.stream().map(word -> word.toArray(ValueLayout.JAVA_BYTE)).toList()));
        }
        return parts;
    }

    @Test
    void theTemporaryKeyIsInTheSlotOfItsKey() {
        for (String name : List.of("", "queue", "a{b}c", "a{", "{}", "}{", "{}{a}")) {
            byte[] key = name.getBytes(StandardCharsets.US_ASCII);
            byte[] temporary = StagedRestore.temporaryKey(key, "a1");
            assertThat(StagedRestore.realKey(temporary)).isEqualTo(key);
            assertThat(Slot.of(temporary)).as(name).isEqualTo(Slot.of(key));
        }
    }
}
