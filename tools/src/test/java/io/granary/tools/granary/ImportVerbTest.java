package io.granary.tools.granary;

import static io.granary.tools.client.OneCall.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OwnServer;
import io.granary.node.kit.SharedServer;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.following.OldServer;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code import} from a redis-server with some strings, of which one is longer than our nodes take. */
@Tag("system")
class ImportVerbTest {

    private static final int STRINGS = 100;
    private static final int TIMEOUT_MS = 5000;
    /** The first search of a node loads many classes. */
    private static final int SEARCH_TIMEOUT_MS = 30_000;

    @RegisterExtension
    private static final SharedServer<EmbeddedCluster> CLUSTER = SharedServer.cluster(3, "--proto-max-bulk-len", "1mb");

    private EmbeddedCluster cluster;
    private TrialNode source;
    private String any;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        cluster = CLUSTER.get();
        any = cluster.node(0).address();
        source = OldServer.REDIS_7.start(folder);
        try (Connection connection = Connection.open(source.address(), TIMEOUT_MS)) {
            for (int i = 0; i < STRINGS; i++) {
                connection.call("SET", "key:" + i, "value");
            }
            connection.call("SETRANGE", "queue", "2000000", "end");
        }
    }

    @AfterEach
    void stop() {
        if (source != null) {
            source.kill();
        }
    }

    private int held() throws IOException {
        return Run.expecting(0, "info", any, "--json").json().get("keys").asInt();
    }

    @Test
    void aKeyThatIsRefusedStaysAtTheServerAndTheOthersArrive() throws IOException {
        Run run = Run.expecting(1, "import", any, "--from", source.address().toString());

        assertThat(run.err()).contains("1 key is still only at " + source.address()).contains("key 'queue' was refused: ");
        assertThat(held()).isEqualTo(STRINGS);
        assertThat(source.ask("DBSIZE")).isEqualTo("1");
    }

    @Test
    void aRepeatedCopyContinuesUnlessTheClusterHasAnotherValue() throws IOException {
        source.ask("DEL", "queue");
        source.ask("HSET", "hash", "a", "1", "b", "2");
        try (Connection connection = Connection.open(source.address(), TIMEOUT_MS)) {
            connection.callAll(IntStream.range(0, 700).mapToObj(i -> new Object[] {"SADD", "set", "member:" + i}).toList());
        }
        String from = source.address().toString();
        assertThat(Run.expecting(0, "import", any, "--from", from, "--copy").out()).contains("102 keys copied");
        source.ask("DEL", "hash");
        source.ask("HSET", "hash", "b", "2", "a", "1");
        source.ask("SET", "another", "value");
        assertThat(Run.expecting(0, "import", any, "--from", from, "--copy").out()).contains("103 keys copied");

        source.ask("SET", "key:1", "another value");
        assertThat(Run.expecting(1, "import", any, "--from", from, "--copy").err())
                .contains("1 key is still only at ", "key 'key:1' was refused: the cluster has another value; --replace overwrites it");
        assertThat(Run.expecting(0, "import", any, "--from", from, "--replace").out()).contains("103 keys moved");
        assertThat(held()).isEqualTo(STRINGS + 3);
    }

    @Test
    void theKeysOfARuleStayTogetherIfOneIsRefused() throws IOException {
        try (EmbeddedCluster series = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection server = Connection.open(Address.parse(series.node(0).address()), TIMEOUT_MS)) {
            for (String request : List.of("TS.CREATE {m}raw", "TS.CREATE {m}sums", "TS.CREATERULE {m}raw {m}sums AGGREGATION sum 10")) {
                server.call((Object[]) request.split(" ", -1));
            }
            String from = series.node(0).address();
            Run.expecting(0, "import", any, "--from", from, "--copy");
            server.call("TS.ADD", "{m}raw", 1, 1);

            assertThat(Run.expecting(1, "import", any, "--from", from, "--copy").err()).contains("a compaction rule links it to '{m}raw'");
            assertThat(held()).isEqualTo(2);
            assertThat(Run.expecting(1, "import", any, "--from", from).err()).contains("2 keys are still only at");
            assertThat(server.text("DBSIZE")).isEqualTo("2");
            assertThat(held()).isEqualTo(2);
        }
    }

    @Test
    @OwnServer
    void aLimitThatTheClusterRefusesStopsTheImport() throws IOException {
        for (int node = 0; node < 3; node++) {
            tell(cluster.node(node), "ACL", "SETUSER", "default", "-limit");
        }
        try (EmbeddedCluster capped = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection server = Connection.open(Address.parse(capped.node(0).address()), TIMEOUT_MS)) {
            server.call("RPUSH", "feed", "a");
            server.call("LIMIT", "feed", "MAXLEN", 5);
            String from = capped.node(0).address();

            assertThat(Run.expecting(1, "import", any, "--from", from).err()).contains("'feed' would lose their LIMIT", "NOPERM");
            assertThat(held()).isZero();
            assertThat(Run.expecting(0, "import", any, "--from", from, "--leave-out", "limit").err()).contains("lost their limit");
            assertThat(held()).isEqualTo(1);
        }
    }

    /** The server refuses to delete the first batch, so these keys are on both sides. */
    @Test
    void anInterruptedMoveContinues() throws IOException {
        source.ask("DEL", "queue");
        source.ask("ACL", "SETUSER", "default", "-unlink");
        Run.expecting(1, "import", any, "--from", source.address().toString());
        assertThat(held()).isPositive();
        source.ask("ACL", "SETUSER", "default", "+unlink");

        assertThat(Run.expecting(0, "import", any, "--from", source.address().toString()).out()).contains("100 keys moved");

        assertThat(source.ask("DBSIZE")).isEqualTo("0");
        assertThat(held()).isEqualTo(STRINGS);
    }

    @Test
    void aCounterThatBeganAnewIsNotTakenForTheOneThatHasMoved() throws IOException {
        source.ask("DEL", "queue");
        source.ask("INCR", "counter");
        Run.expecting(0, "import", any, "--from", source.address().toString());
        source.ask("INCR", "counter");

        assertThat(Run.expecting(1, "import", any, "--from", source.address().toString()).err()).contains("'counter'", "equal value");

        assertThat(source.ask("GET", "counter")).isEqualTo("1");
    }

    @Test
    void clientsOfTheServerLoseNoChange() throws Exception {
        source.ask("DEL", "queue");
        int first = 1;
        source.ask("SET", "counter", first);
        AtomicBoolean stop = new AtomicBoolean();
        AtomicInteger sent = new AtomicInteger();
        Thread client = Thread.ofVirtual().start(() -> {
            while (!stop.get()) {
                try {
                    source.ask("INCR", "counter");
                    sent.incrementAndGet();
                } catch (IOException _) {
                    stop.set(true);
                }
            }
        });
        await().until(() -> sent.get() > 10);
        // the counter stays at the server if it changes all the time
        Run.of("import", any, "--from", source.address().toString());
        stop.set(true);
        client.join();
        Run.of("import", any, "--from", source.address().toString());

        int here = number(source.ask("GETRANGE", "counter", 0, -1));
        int there = 0;
        for (int node = 0; node < 3; node++) {
            try {
                there += number(tell(cluster.node(node), "GETRANGE", "counter", 0, -1));
            } catch (ErrorReply _) {
                // it belongs to another node
            }
        }
        // a part that was counted anew after the first one had moved stays at the server
        assertThat(here + there).isEqualTo(first + sent.get());
    }

    private static int number(String text) {
        return text.isEmpty() ? 0 : Integer.parseInt(text);
    }

    @Test
    @OwnServer
    void eachDatabaseGoesToItsOwnOrToTheStandaloneServer() throws IOException {
        source.ask("DEL", "queue");
        try (Connection connection = Connection.open(source.address(), TIMEOUT_MS)) {
            connection.call("SELECT", 7);
            connection.call("SET", "job", "1");
        }
        assertThat(Run.expecting(1, "import", any, "--from", source.address().toString()).err())
                .contains("1 key is still only at").contains("1 keys of database 7 stay at the server").contains("--standalone-server");
        Run.expecting(0, "import", any, "--from", source.address().toString(), "--standalone-server", "2");

        assertThat(source.ask("INFO", "keyspace")).doesNotContain("db");
        String stays = "";
        for (int node = 0; node < 3; node++) {
            stays += tell(cluster.node(node), "INFO", "standalone").lines().filter(line -> line.startsWith("standalone2:")).findFirst()
                    .orElse("");
        }
        assertThat(stays).contains("keys=1,");
    }

    @Test
    @OwnServer
    void aUserWithoutTheRightsImportsNothing() throws IOException {
        for (int node = 0; node < 3; node++) {
            tell(cluster.node(node), "ACL", "SETUSER", "mover", "on", ">pw", "~*", "+@all", "-time");
        }
        assertThat(Run.expecting(1, "import", any, "--user", "mover", "-a", "pw", "--from", source.address().toString()).err())
                .contains("NOPERM").doesNotContain("no such database").doesNotContain("server " + source.address());
    }

    /** Saves the data of the server, with a key in database 7, and returns the file. */
    private String save() throws IOException {
        try (Connection connection = Connection.open(source.address(), TIMEOUT_MS)) {
            connection.call("SELECT", 7);
            connection.call("SET", "job", "1");
            connection.call("SAVE");
            return connection.call("CONFIG", "GET", "dir").items().getLast().text() + "/dump.rdb";
        }
    }

    /** It may have other values for the keys that are there already. */
    @Test
    void aNewFileDoesNotContinueTheRestorationOfTheFormerOne() throws IOException {
        String file = save();
        limitMemory("1");
        assertThat(Run.expecting(1, "restore", any, file, "--ignore-maxmemory").err()).contains("OOM");
        assertThat(Run.expecting(1, "restore", any, file).out()).contains("Continuing");
        limitMemory("0");
        Keys.write(Address.parse(any), 1);

        save();

        assertThat(Run.expecting(1, "restore", any, file).err()).contains("the cluster has 1 key in").contains("--replace");
    }

    private void limitMemory(String bytes) throws IOException {
        for (int node = 0; node < 3; node++) {
            tell(cluster.node(node), "CONFIG", "SET", "maxmemory", bytes);
        }
    }

    /** The keys of the cluster may have changed since. */
    @Test
    void aRestorationHasEndedAlsoIfTheClusterHasRefusedAKey() throws IOException {
        source.ask("DEL", "queue");
        String file = save();
        assertThat(Run.expecting(1, "restore", any, file).err()).contains("1 key is not in the cluster: key 'job' was refused");
        assertThat(Run.expecting(1, "restore", any, file).err()).contains("the cluster has 100 keys").contains("--replace");
    }

    @Test
    @OwnServer
    void theFileOfTheServerCanBeRestoredIntoTheStandaloneServer() throws IOException {
        source.ask("DEL", "queue");
        String file = save();
        String[] command = {"restore", any, file, "--standalone-server", "1"};
        tell(cluster.node(0), "CONFIG", "SET", "standalone-port", NodePorts.next());

        assertThat(Run.expecting(1, "restore", any, file).err())
                .contains("1 key is not in the cluster", "key 'job' was refused: the cluster has no database 7");
        assertThat(Run.expecting(0, command).out()).contains("Restored 101 keys from 1 file");
        assertThat(tell(cluster.node(0), "INFO", "standalone")).contains("standalone_served:1").contains("standalone_keys:101");
        assertThat(Run.expecting(1, command).err()).contains("the cluster has 101 keys in this server; --replace");
    }

    @Test
    @OwnServer
    void theIndexesOfAFileOfRedisMustExistFirst(@TempDir Path folder) throws IOException {
        // the data of the module type ft_index0 with one index, the string k, and no checksum
        HexFormat hex = HexFormat.of();
        byte[] rdb = hex.parseHex(hex.formatHex("REDIS0011".getBytes(StandardCharsets.US_ASCII))
                + "f7817edfe29dd7b1d017" + "0201" + "0201" + "0503696478" + "00" + "00016b0176" + "ff" + "00".repeat(Long.BYTES));
        String file = Files.write(folder.resolve("stack.rdb"), rdb).toString();

        assertThat(Run.expecting(1, "restore", any, file).err()).contains("the search index 'idx'", "--leave-out indexes");
        assertThat(held()).isZero();

        for (int node = 0; node < 3; node++) {
            try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), SEARCH_TIMEOUT_MS)) {
                if (node == 0) {
                    connection.call("FT.CREATE", "idx", "SCHEMA", "title", "TEXT");
                }
                await().until(() -> !connection.call("FT._LIST").items().isEmpty());
            }
        }
        assertThat(Run.expecting(0, "restore", any, file).out()).contains("Restored 1 key");
    }

    /** The server does not know the certificates of the cluster, so only this command can bring the keys there. */
    @Test
    void aClusterMayAcceptOnlyEncryptedConnections(@TempDir Path folder) throws Exception {
        source.ask("DEL", "queue");
        String openssl = Programs.find("openssl").toString();
        Path key = folder.resolve("key");
        Path certificate = folder.resolve("certificate");
        assertThat(new ProcessBuilder(openssl, "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=node",
                "-keyout", key.toString(), "-out", certificate.toString()).redirectErrorStream(true)
                .redirectOutput(folder.resolve("out").toFile()).start().waitFor()).isZero();
        try (EmbeddedCluster encrypted = EmbeddedCluster.start(2, "--tls-cluster", "yes", "--tls-auth-clients", "no", "--tls-cert-file",
                certificate.toString(), "--tls-key-file", key.toString(), "--tls-ca-cert-file", certificate.toString())) {
            String node = "rediss://" + encrypted.node(0).address();
            assertThat(Run.expecting(0, "import", node, "--insecure", "--from", source.address().toString()).out())
                    .contains("100 keys moved");
            assertThat(Run.expecting(0, "info", node, "--insecure", "--json").json().get("keys").asInt()).isEqualTo(STRINGS);
        }
    }

    @Test
    @OwnServer
    void functionsAreCopiedToo() throws IOException {
        source.ask("DEL", "queue");
        String library = "#!lua name=%s\nredis.register_function('%s', function() return %d end)";
        source.ask("FUNCTION", "LOAD", library.formatted("own", "one", 1));
        source.ask("FUNCTION", "LOAD", library.formatted("other", "two", 2));
        tell(cluster.node(0), "FUNCTION", "LOAD", library.formatted("other", "two", 3));
        String from = source.address().toString();

        assertThat(Run.expecting(1, "import", any, "--from", from).err()).contains("with the name other", "--leave-out functions");
        assertThat(held()).isZero();
        assertThatThrownBy(() -> tell(cluster.node(0), "FCALL", "one", 0)).hasMessageContaining("Function not found");

        Run run = Run.expecting(0, "import", any, "--from", from, "--json", "--leave-out", "functions");

        assertThat(run.json().get("libraries")).hasSize(1);
        assertThat(run.err()).contains("left out: ", "with the name other", "--replace");
        assertThat(List.of(tell(cluster.node(0), "FCALL", "one", 0), tell(cluster.node(1), "FCALL", "one", 0),
                tell(cluster.node(0), "FCALL", "two", 0)))
                .containsExactly("1", "1", "3");
        assertThat(Run.expecting(0, "import", any, "--from", from, "--replace").out()).containsPattern("copied: (own other|other own)");
        assertThat(tell(cluster.node(2), "FCALL", "two", 0)).isEqualTo("2");
    }

    @Test
    @OwnServer
    void definitionsOfSearchIndexesAreCopied() throws IOException {
        try (EmbeddedCluster search = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection server = Connection.open(Address.parse(search.node(0).address()), SEARCH_TIMEOUT_MS)) {
            server.call("FT.CREATE", "books", "PREFIX", "2", "book:", "tale:", "FILTER", "@year>1900", "LANGUAGE", "german", "NOFREQS",
                    "STOPWORDS", "1",
                    "of", "SCHEMA", "title", "AS", "name", "TEXT", "WEIGHT", "2.5", "NOSTEM", "SORTABLE", "town", "TAG", "SEPARATOR", ";",
                    "year",
                    "NUMERIC", "SORTABLE", "place", "GEO", "area", "GEOSHAPE", "FLAT", "v", "VECTOR", "HNSW", "8", "TYPE", "FLOAT32", "DIM",
                    "2", "DISTANCE_METRIC", "L2", "M", "20");
            server.call("FT.CREATE", "texts", "ON", "JSON", "SCHEMA", "$.a", "AS", "a", "TAG", "CASESENSITIVE");
            server.call("HSET", "book:1", "title", "Old stones", "year", "1990");
            server.call("FT.ALIASADD", "shelf", "books");
            server.call("FT.SYNUPDATE", "books", "g1", "ferry", "boat");
            server.call("FT.SYNUPDATE", "books", "g2", "ford", "boat");
            server.call("FT.DICTADD", "words", "Ruve", "one");
            tell(cluster.node(0), "CONFIG", "SET", "standalone-port", NodePorts.next());
            String from = search.node(0).address();

            assertThat(Run.expecting(0, "import", any, "--from", from, "--copy", "--standalone-server", "1").out())
                    .contains("search indexes copied: books texts");
            assertThat(Run.expecting(0, "import", any, "--from", from, "--copy", "--standalone-server", "1").err()).isEmpty();
            assertThat(Run.expecting(0, "import", any, "--from", from, "--copy", "--standalone-server", "1", "--search-names",
                    "shelf,nothing").err())
                    .contains("the server has no alias and no dictionary nothing").doesNotContain("shelf");
            server.call("ACL", "SETUSER", "default", "-ft.dictdump");
            assertThat(Run.expecting(1, "import", any, "--from", from, "--copy", "--standalone-server", "1").err())
                    .contains("the server does not tell the words of the dictionary words: ", "NOPERM", "--leave-out indexes");

            try (Connection there = Connection.open(Address.parse(any), SEARCH_TIMEOUT_MS)) {
                there.useStandaloneServer(0, Access.within(SEARCH_TIMEOUT_MS));
                for (String index : List.of("books", "texts")) {
                    // the name, the options, the keys and the fields
                    assertThat(there.call("FT.INFO", index).items().subList(0, 8))
                            .isEqualTo(server.call("FT.INFO", index).items().subList(0, 8));
                }
                assertThat(there.call("FT.SYNDUMP", "shelf")).isEqualTo(server.call("FT.SYNDUMP", "books"));
                assertThat(there.call("FT.DICTDUMP", "words").items()).extracting(Frame::text).containsExactlyInAnyOrder("Ruve", "one");
                assertThat(there.call("FT.SEARCH", "books", "stones", "NOCONTENT").items()).extracting(Frame::text)
                        .containsExactly("1", "book:1");
            }
        }
    }

    /** The nodes answer MIGRATE late, while the lifetimes of the keys pass. */
    @Test
    void keysDoNotLiveLonger() throws IOException {
        source.ask("DEL", "queue");
        source.ask("PEXPIRE", "key:1", "600000");
        long ends = Long.parseLong(source.ask("PEXPIRETIME", "key:1"));
        for (int i = 0; i < cluster.nodes().size(); i++) {
            tell(cluster.node(i), "CLIENT", "PAUSE", 1500, "WRITE");
        }
        Run.expecting(0, "import", any, "--from", source.address().toString());
        int owner = 0;
        while (tell(cluster.node(owner), "CLUSTER", "NODES").lines()
                .noneMatch(line -> line.contains("myself") && owns(line, Slot.of("key:1".getBytes())))) {
            owner++;
        }
        assertThat(Long.parseLong(tell(cluster.node(owner), "PEXPIRETIME", "key:1"))).isCloseTo(ends, within(500L));
    }

    private static boolean owns(String line, int slot) {
        String[] range = line.substring(line.lastIndexOf(' ') + 1).split("-");
        return Integer.parseInt(range[0]) <= slot && slot <= Integer.parseInt(range[1]);
    }
}
