package io.granary.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files in which release 0.3.0 has stored the result of a GEORADIUS in the slot of its source. */
@Tag("system")
final class MisplacedKeysTest {

    private static final Access ACCESS = Access.within(30_000);

    /**
     * The keys of a snapshot in their order: a string is NAME=VALUE, and a sorted set NAME:MEMBER. The slots ascend from {06S} over b,
     * {store} and x to {6ZJ}.
     */
    private static final List<String> SNAPSHOTS = List.of(
            "{store}g:a x:misplaced x=real",
            "b=real b:misplaced {store}g:a",
            "{store}g:a x:misplaced x:real {6ZJ}=a",
            "x:misplaced {store}g:a {x}1=a x:real",
            "{06S}=a b:real b:misplaced {store}g:a",
            "b:real {store}g:a b:misplaced",
            "b:real {store}g:a b:misplaced x:misplaced x:real");

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"load", "REFUSED", "REPLACED"})
    void theRealKeyKeepsItsName(String way) throws IOException {
        try (TestNode node = start("no"); Connection client = connect(node)) {
            for (String keys : SNAPSHOTS) {
                client.ask("FLUSHALL");
                Path file = Files.writeString(folder.resolve("dump.rdb"), rdb(keys), StandardCharsets.ISO_8859_1);
                if (way.equals("load")) {
                    assertThat(client.cli("DEBUG", "RELOAD", "NOSAVE")).as(keys).isEqualTo("OK");
                    assertThat(node.log()).contains("wrong slot");
                } else {
                    assertThat(restore(node, file, PresentKeys.valueOf(way))).singleElement().asString().contains("wrong slot");
                }
                assertThat(client.ask("KEYS", "?").items()).as(keys).isNotEmpty().allMatch(key -> value(client, key).contains("real"));
                assertThat(client.ask("KEYS", "__granary:misplaced:*").items()).as(keys).isNotEmpty()
                        .allMatch(key -> value(client, key).contains("misplaced"));
            }
        }
    }

    @Test
    void aNameIsFoundAgainAmongManySortedSets() throws IOException {
        StringBuilder keys = new StringBuilder("x:misplaced");
        for (int i = 0; i < 2000; i++) {
            keys.append(" {store}").append(i).append(":a");
        }
        Path file = Files.writeString(folder.resolve("many.rdb"), rdb(keys + " x:real"), StandardCharsets.ISO_8859_1);
        try (TestNode node = start("no"); Connection client = connect(node)) {
            restore(node, file, PresentKeys.REFUSED);
            assertThat(client.cli("ZRANGE", "x", "0", "-1")).isEqualTo("1) \"real\"");
            assertThat(client.ask("KEYS", "{store}*").items()).hasSize(2000);
        }
    }

    @Test
    void anAppendOnlyFileGivesWhatClientsCouldRead() throws IOException {
        String misplacing = "GEORADIUS {store}g 1 1 1 km STOREDIST store store ";
        appendOnlyFile(rdb("{06S}=real list:misplaced lock:misplaced hash:misplaced") + requests("SET b real", "ZADD b 1 misplaced"),
                requests("GEOADD {store}g 1 1 a", misplacing + "{06S}", "RPUSH list real", "SET lock real NX",
                        "MULTI", misplacing + "b", "HSET hash f real", "EXEC",
                        "STANDALONE 0", "MSET a 1 b 2"));
        try (TestNode node = start("yes"); Connection client = connect(node)) {
            for (String read : List.of("GET {06S}", "GET b", "LINDEX list 0", "GET lock", "HGET hash f")) {
                assertThat(client.cli(read.split(" "))).as(read).isEqualTo("\"real\"");
            }
            assertThat(node.log()).contains("Left out the result of a GEORADIUS", "Removed the sorted set 'lock'");
        }
    }

    @Test
    void aFileOfAServerWithoutSlotsLosesNoKey() throws IOException {
        appendOnlyFile(rdb("{06S}gone=1 b=real c=real"), requests("MSET a 1 b 2 {06S} real", "DEL c {06S}gone",
                "MULTI", "MSET x real y 4", "RENAME x {06S}x", "SET y real", "EXEC", "RPUSH a real"));
        String prefix = "__granary:misplaced:{06S}:0:";
        for (int starts = 1; starts <= 2; starts++) {
            try (TestNode node = start("yes"); Connection client = connect(node)) {
                for (String read : List.of("GET {06S}", "GET {06S}x", "GET b", "GET c", "GET y", "LINDEX a 0")) {
                    assertThat(client.cli(read.split(" "))).as(read).isEqualTo("\"real\"");
                }
                assertThat(client.cli("GET", "{06S}gone")).isEqualTo("(nil)");
                assertThat(client.cli("INCR", prefix + "b")).isEqualTo("(integer) " + (2 + starts));
                assertThat(node.log()).contains("'mset' has keys of several slots", prefix);
            }
        }
    }

    private TestNode start(String appendOnly) {
        return TestNode.start("--cluster-enabled", "yes", "--dir", folder.toString(), "--save", "", "--appendonly", appendOnly);
    }

    private static Connection connect(TestNode node) {
        Connection client = node.connect();
        // a node has taken the slots of the keys that it has loaded
        client.ask("CONFIG", "SET", "cluster-require-full-coverage", "no");
        client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        await().until(() -> !client.ask("DEL", "{b}none").isError());
        return client;
    }

    private static List<String> restore(TestNode node, Path file, PresentKeys present) throws IOException {
        Survey survey = Survey.of(List.of(new Address("127.0.0.1", node.port())), ACCESS);
        Restoration restoration = new Restoration(survey, ACCESS, KeyChoice.ALL, present, MemoryCheck.allowingAll(survey, ACCESS));
        restoration.run(List.of(new Backup.Part(file, SlotSet.ALL, false)));
        return restoration.losses();
    }

    private static String value(Connection client, Frame key) {
        return client.cli("TYPE", key.text()).equals("zset") ? client.cli("ZRANGE", key.text(), "0", "-1") : client.cli("GET", key.text());
    }

    private void appendOnlyFile(String base, String increment) throws IOException {
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        Files.writeString(files.resolve("appendonly.aof.1.base.rdb"), base, StandardCharsets.ISO_8859_1);
        Files.writeString(files.resolve("appendonly.aof.1.incr.aof"), increment);
        Files.writeString(files.resolve("appendonly.aof.manifest"),
                "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n");
    }

    /** An RDB without a checksum. Each character is a byte. */
    private static String rdb(String keys) {
        StringBuilder rdb = new StringBuilder("REDIS0011");
        for (String key : keys.split(" ", -1)) {
            String[] parts = key.split("[=:]", 2);
            String name = (char) parts[0].length() + parts[0];
            String value = (char) parts[1].length() + parts[1];
            rdb.append(key.contains("=") ? "\0" + name + value : "\5" + name + "\1" + value + "\0".repeat(Double.BYTES));
        }
        return rdb + "\377" + "\0".repeat(Long.BYTES);
    }

    private static String requests(String... lines) {
        StringBuilder text = new StringBuilder();
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            text.append('*').append(words.length).append("\r\n");
            for (String word : words) {
                text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
            }
        }
        return text.toString();
    }
}
