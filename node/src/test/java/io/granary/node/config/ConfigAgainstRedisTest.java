package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.FreePorts;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends the same CONFIG commands to redis-server and to Granary's configuration. */
@Tag("system")
class ConfigAgainstRedisTest {
    /** Values that are valid for some directives and invalid for others, among them the limits of many ranges. */
    private static final String[] ODD_VALUES = {
            "", "0", "1", "2", "-1", "-2", "7", "99", "100", "101", "007", "+1", " 1", "1.5", "65535", "65536",
            "2147483647", "2147483648", "4294967295", "4294967296", "9223372036854775807", "9223372036854775808",
            "1kb", "1K", "2mB", "1g", "1x", "kb", "5%", "100%", "101%", "-5%", "%", "yes", "YES", "no", "true", "text",
            "two words", "60 1", "60  1", "60 1 300", "0 200 800", "normal 1kb 2 3", "slave 1 2 3 replica 4 5 6",
            "pubsub 1 2", "KEA", "g$lshzxeKEtmd", "AKEm", "gn", "xQ", "50 99.999 0.1234567", "100.1", "inf", "nan", "1e1",
            "allkeys-lru", "Volatile-TTL", "always", "everysec", "save", "save nosave", "now force", "force save now",
            "default save", "ip", "hostname", "HOSTNAME", "host.example", "clients", "swapdb", "optional", "absolute",
            "relative", "allchannels", "ignore", "panic", "a/b", "{title} x", "{{x"
    };
    /** Directives that would disconnect the server from the test, need files, or depend on the machine. */
    private static final Set<String> UNTRIED = Set.of(
            "port", "bind", "tls-port", "maxclients", "requirepass", "appendonly", "jemalloc-bg-thread", "activedefrag",
            "oom-score-adj", "oom-score-adj-values", "watchdog-period", "locale-collate", "proc-title-template",
            "loading-process-events-interval-bytes", "rdb-key-save-delay", "key-load-delay", "crash-log-enabled",
            "client-query-buffer-limit", "proto-max-bulk-len",
            // The range of the first one is smaller since 7.4. The other two need certificates.
            "maxmemory-samples", "tls-cluster", "tls-replication",
            // Granary refuses values that are too long for nodes.conf and for the messages of the bus.
            "cluster-announce-ip");

    /**
     * Granary has other defaults on purpose: a replica serves its old data until it has loaded the new data, compaction is early, and the
     * data are in huge pages.
     */
    private static final String[] OF_OUR_OWN = {"--repl-diskless-load", "swapdb", "--active-defrag-ignore-bytes", "4mb",
        "--active-defrag-threshold-lower", "3", "--active-defrag-threshold-upper", "5", "--disable-thp", "no",
        "--appendonly", "yes", "--appendfsync", "always"};

    @TempDir
    private Path folder;

    private Configuration ours;

    private RedisServer start(String... arguments) throws IOException {
        return start(Files.writeString(folder.resolve("redis.conf"), ""), arguments);
    }

    private RedisServer start(Path file, String... arguments) throws IOException {
        int port = FreePorts.next();
        List<String> all = new ArrayList<>(List.of(file.toString(), "--bind", "127.0.0.1", "--port", Integer.toString(port)));
        all.addAll(List.of(arguments));
        return RedisServer.launch(RedisServer.REDIS, folder, port, all);
    }

    private static Map<String, String> get(RedisServer redis, String pattern) {
        List<Frame> items = ((Frame.Array) redis.ask("CONFIG", "GET", pattern)).items();
        Map<String, String> values = new TreeMap<>();
        for (int i = 0; i < items.size(); i += 2) {
            values.put(((Frame.Bulk) items.get(i)).text(), ((Frame.Bulk) items.get(i + 1)).text());
        }
        return values;
    }

    private String setOurs(String name, String value) {
        try {
            ours.set(List.of(name, value), false);
            return "OK";
        } catch (BadValueException refused) {
            return "ERR " + refused.getMessage();
        }
    }

    private static String set(RedisServer redis, String name, String value) {
        return switch (redis.ask("CONFIG", "SET", name, value)) {
            case Frame.ErrorFrame error -> error.message();
            case Frame.SimpleString status -> status.text();
            case Frame other -> other.toString();
        };
    }

    @Test
    void allNamesOfRedisAreKnownWithItsInitialValues() throws IOException {
        try (RedisServer redis = start(OF_OUR_OWN)) {
            Map<String, String> theirs = get(redis, "*");
            ours = Configuration.of("--bind", "127.0.0.1", "--port", theirs.get("port"), "--dir", folder.toString(),
                    "--io-threads", "1", "--repl-diskless-load", "swapdb");
            Map<String, String> mine = ours.matching(List.of("*"));
            // The first one is hidden since 7.2. The others depend on the limits of the machine and on the build of redis-server.
            theirs.keySet().removeAll(Set.of("aof-disable-auto-gc", "maxclients", "jemalloc-bg-thread"));
            // Granary compacts its memory by default. Some builds of redis-server cannot.
            theirs.remove("activedefrag");
            assertThat(mine.keySet()).containsAll(theirs.keySet());
            assertThat(mine).containsAllEntriesOf(theirs);
        }
    }

    /** A configuration file of Redis 8 or Valkey 9 works here. */
    @ParameterizedTest
    @EnumSource
    void allNamesOfNewerServersAreKnown(NewerServer program) {
        try (var server = program.start()) {
            List<Frame> theirs = server.ask("CONFIG", "GET", "*").items();
            ours = Configuration.of("--dir", folder.toString());
            assertThat(ours.matching(List.of("*")).keySet())
                    .containsAll(IntStream.range(0, theirs.size() / 2).mapToObj(i -> theirs.get(2 * i).text()).toList());
        }
    }

    @Test
    void oddValuesAreTakenAndRefusedInTheWordsOfRedis() throws IOException {
        List<String> arguments = new ArrayList<>(List.of(OF_OUR_OWN));
        arguments.addAll(List.of("--enable-protected-configs", "no"));
        try (RedisServer redis = start(arguments.toArray(String[]::new))) {
            ours = Configuration.of("--dir", folder.toString(), "--io-threads", "1", "--repl-diskless-load", "swapdb");
            SoftAssertions softly = new SoftAssertions();
            for (String name : new TreeSet<>(get(redis, "*").keySet())) {
                if (!UNTRIED.contains(name)) {
                    tryAll(redis, name, softly);
                }
            }
            softly.assertAll();
        }
    }

    private void tryAll(RedisServer redis, String name, SoftAssertions softly) {
        List<String> values = new ArrayList<>(List.of(ODD_VALUES));
        if (name.startsWith("tls-") || name.equals("latency-tracking-info-percentiles")) {
            // The files do not exist. And redis-server 7.0 loses its percentiles when it refuses new ones.
            values.retainAll(Set.of("yes", "no", "", "1", "50 99.999 0.1234567"));
        }
        if (name.equals("notify-keyspace-events")) {
            // redis-server 7.0 does not have the classes a, o and c
            values.removeAll(Set.of("nan", "no", "hostname", "allchannels"));
        }
        for (String value : values) {
            String theirs = set(redis, name, value).replace(", warning", ", warning, nothing");
            softly.assertThat(setOurs(name, value)).as("%s '%s'", name, value).isEqualTo(theirs);
            softly.assertThat(ours.matching(List.of(name)).get(name)).as("%s after '%s'", name, value)
                    .isEqualTo(get(redis, name).get(name));
        }
    }

    @Test
    void aFileIsRewrittenAsRedisDoes() throws IOException, BadValueException, ConfigFileException {
        String text = """
                # first
                MAXMEMORY 1gb


                # second
                slave-read-only no
                hash-max-ziplist-entries 7
                save 60 1
                save 70 2
                notify-keyspace-events KEA
                lua-time-limit 50
                client-output-buffer-limit pubsub 1mb 2k 3
                """;
        Path mine = Files.writeString(folder.resolve("ours.conf"), text);
        Path theirs = Files.writeString(folder.resolve("theirs.conf"), text);
        String[] pairs = {"maxmemory-clients", "5%", "timeout", "9", "appendfsync", "no", "save", "900 9",
                "masterauth", "a\"\\\n\u0001\u00ffz", "proto-max-bulk-len", "3mb", "cluster-announce-ip", "1.2.3.4",
                "shutdown-on-sigint", "now force"};
        try (RedisServer redis = start(theirs, "--dir", folder.toString())) {
            ours = Configuration.of(ServerArguments.of(mine.toString(), "--bind", "127.0.0.1", "--port",
                    get(redis, "port").get("port"), "--dir", folder.toString()), InputStream.nullInputStream());
            for (int i = 0; i < pairs.length; i += 2) {
                assertThat(set(redis, pairs[i], pairs[i + 1])).isEqualTo("OK");
                assertThat(setOurs(pairs[i], pairs[i + 1])).isEqualTo("OK");
            }
            assertThat(redis.ask("CONFIG", "REWRITE")).isEqualTo(new Frame.SimpleString("OK"));
            ours.rewrite();
        }
        // The position of new lines depends on redis-server's hash table. redis-server also writes the directives that were not changed.
        Set<String> changed = new HashSet<>();
        for (int i = 0; i < pairs.length; i += 2) {
            changed.add(pairs[i]);
        }
        assertThat(linesOf(changed, mine)).isEqualTo(linesOf(changed, theirs)).hasSizeGreaterThanOrEqualTo(changed.size());
        assertThat(Files.readAllLines(mine)).containsSubsequence(text.lines().filter(line -> !line.startsWith("save ")).toList());
    }

    private static List<String> linesOf(Set<String> directives, Path file) throws IOException {
        try (Stream<String> lines = Files.lines(file)) {
            return lines.filter(line -> directives.contains(line.split(" ", 2)[0])).sorted().toList();
        }
    }
}
