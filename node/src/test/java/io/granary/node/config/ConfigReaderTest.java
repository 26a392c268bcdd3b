package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.granary.node.kit.TestNode;
import io.granary.slots.command.FilterSettings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigReaderTest {
    @TempDir
    private Path folder;

    private Configuration read(String... lines) throws ConfigFileException, IOException {
        Path file = Files.write(folder.resolve("node.conf"), String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        return Configuration.of(ServerArguments.of(file.toString()), InputStream.nullInputStream());
    }

    @Test
    void fileThenStandardInputThenArgumentsAndTheLastWins() throws Exception {
        Path file = Files.writeString(folder.resolve("a.conf"), "port 1\ntimeout 1\nhz 20\n");
        InputStream input = new ByteArrayInputStream("timeout 2\nhz 30".getBytes(StandardCharsets.UTF_8));
        Configuration read = Configuration.of(ServerArguments.of(file.toString(), "--hz", "40", "-"), input);
        assertThat(read.number("port").value()).isEqualTo(1);
        assertThat(read.number("timeout").value()).isEqualTo(2);
        assertThat(read.number("hz").value()).isEqualTo(40);
        assertThat(read.file()).isEqualTo(file);
    }

    @Test
    void anIncludedFileMeansTheSameAsItsLines() throws Exception {
        Path common = Files.writeString(folder.resolve("common.conf"), "cluster-seed-nodes 127.0.0.1:7001");
        assertThat(read("include " + common, "cluster-enabled yes").matching(List.of("*")))
                .isEqualTo(read(Files.readString(common), "cluster-enabled yes").matching(List.of("*")));
    }

    @Test
    void anExcerptFollowsIncludedFilesAndSkipsOtherLines() throws IOException {
        Files.writeString(Files.createDirectory(folder.resolve("data")).resolve("ports.conf"),
                "STANDALONE-PORT\t'6380'\r\n", StandardCharsets.UTF_16);
        Path file = Files.writeString(folder.resolve("a.conf"), "port none\ndir data\ninclude ports.conf");
        assertThat(ConfigExcerpt.of(file, name -> name.startsWith("standalone-"))).isEqualTo(Map.of("standalone-port", "6380"));
    }

    @Test
    void namesAreReadInAnyCaseAndAliasesCount() throws Exception {
        Configuration read = read("# comment", "", "  PORT 7001 ", "Slave-Read-Only no", "hash-max-ziplist-entries 7");
        assertThat(read.number("port").value()).isEqualTo(7001);
        assertThat(read.flag("replica-read-only").value()).isFalse();
        assertThat(read.number("hash-max-listpack-entries").value()).isEqualTo(7);
    }

    @Test
    void savePointsAddUpAndTheFirstLineDropsTheDefault() throws Exception {
        assertThat(read("save 60 1", "save 300 2 400 3").text("save").value()).isEqualTo("60 1 300 2 400 3");
        assertThat(read("save 60 1", "save \"\"").text("save").value()).isEmpty();
        assertThat(read("save \"60 1 70 2\"").text("save").value()).isEqualTo("60 1 70 2");
        assertThat(read("port 1").text("save").value()).isEqualTo("3600 1 300 100 60 10000");
    }

    @Test
    void bufferLimitsOfOneClassLeaveTheOthers() throws Exception {
        assertThat(read("client-output-buffer-limit replica 1mb 1k 7").text("client-output-buffer-limit").value())
                .isEqualTo("normal 0 0 0 slave 1048576 1000 7 pubsub 33554432 8388608 60");
    }

    @Test
    void includedFilesAreReadInTheirPlaceAndInOrder() throws Exception {
        Path parts = Files.createDirectory(folder.resolve("conf.d"));
        Files.writeString(parts.resolve("2.conf"), "port 2\nhz 2");
        Files.writeString(parts.resolve("1.conf"), "port 1\nhz 1");
        Files.writeString(parts.resolve(".hidden.conf"), "port 9");
        Configuration read = read("include " + folder + "/conf.?/*.conf", "hz 3", "include " + folder + "/none/*.conf");
        assertThat(read.number("port").value()).isEqualTo(2);
        assertThat(read.number("hz").value()).isEqualTo(3);
    }

    @Test
    void filesThatIncludeThemselvesAreRefused() {
        assertThatThrownBy(() -> read("include " + folder.resolve("node.conf")))
                .hasMessage("too many files include each other");
    }

    @Test
    void relativePathsStartFromTheFolderInForce() throws Exception {
        Path inner = Files.createDirectory(folder.resolve("inner"));
        Configuration read = read("dir " + folder, "dir inner", "logfile node.log");
        assertThat(read.directory()).isEqualTo(inner.toRealPath());
        assertThat(read.path("logfile")).isEqualTo(inner.toRealPath().resolve("node.log"));
        assertThat(read.path("pidfile")).isNull();
    }

    @Test
    void valuesAreBytesAndNamesOfFilesAreUtf8() throws Exception {
        Path inner = Files.createDirectory(folder.resolve("größe"));
        Configuration read = read("dir " + inner, "requirepass \"\\xff\\x00ä\"");
        assertThat(read.directory()).isEqualTo(inner.toRealPath());
        assertThat(read.text("requirepass").raw().getBytes(StandardCharsets.ISO_8859_1)).containsExactly(0xff, 0, 0xc3, 0xa4);
    }

    @Test
    void theCommandLineIsRelaxedAboutSpelling() {
        Configuration read = Configuration.of("--append_only", "true", "--cluster_enabled", "FALSE",
                "--replicaof", "localhost:6380", "--maxmemory-policy", "ALLKEYS-LRU");
        assertThat(read.flag("appendonly").value()).isTrue();
        assertThat(read.flag("cluster-enabled").value()).isFalse();
        assertThat(read.text("replicaof").value()).isEqualTo("localhost 6380");
        assertThat(read.choice("maxmemory-policy").is("allkeys-lru")).isTrue();
    }

    @Test
    void aFileIsNot() {
        assertThatThrownBy(() -> read("appendonly true")).hasMessage("argument must be 'yes' or 'no'");
        assertThatThrownBy(() -> read("append_only yes")).hasMessage("Bad directive or wrong number of arguments");
    }

    @Test
    void aClusterHasOneDatabaseAndSaysSo() {
        Configuration read = Configuration.of("--cluster-enabled", "yes");
        assertThat(read.number("databases").value()).isEqualTo(1);
        assertThat(read.warnings())
                .containsExactly("WARNING: Changing databases number from 16 to 1 since we are in cluster mode");
    }

    @Test
    void clientsFindTheNumberOfDatabasesOfAClusterWhereTheyLookForIt() {
        Configuration read = Configuration.of("--cluster-enabled", "yes", "--cluster-databases", "2");
        assertThat(read.matching(List.of("databases"))).containsEntry("databases", "2");
        assertThat(read.warnings())
                .containsExactly("WARNING: Changing databases number from 16 to 2 since we are in cluster mode");
    }

    @Test
    void whatIsGivenAndHasNoEffectIsKnown() {
        assertThat(Configuration.of("--hz", "100", "--port", "7", "--activedefrag", "no").withoutEffect())
                .containsExactly("hz");
    }

    @Test
    void renamedCommandsAreKept() throws Exception {
        assertThat(read("rename-command FLUSHALL \"\"", "rename-command config c0nf").renamedCommands())
                .containsEntry("flushall", "").containsEntry("config", "c0nf").hasSize(2);
    }

    @Test
    void aCommandOfRedisMayBeRenamedThoughThisVersionDoesNotHaveIt() {
        try (TestNode node = TestNode.start("--rename-command", "GRAPH.QUERY", "", "--rename-command", "PFDEBUG", "x")) {
            assertThat(node.log()).contains("rename-command names commands that this version does not have: graph.query");
        }
        assertThatThrownBy(() -> TestNode.start("--rename-command", "FLUSHAL", ""))
                .hasMessage("No such command in rename-command");
    }

    @Test
    void filesOfWindowsEditorsAreRead() throws Exception {
        String text = "port 7001\r\nrequirepass \"größe\"\r\n";
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            Path file = Files.write(folder.resolve(charset + ".conf"), ("\ufeff" + text).getBytes(charset));
            Configuration read = Configuration.of(file.toString());
            assertThat(read.number("port").value()).isEqualTo(7001);
            assertThat(read.text("requirepass").raw().getBytes(StandardCharsets.ISO_8859_1))
                    .isEqualTo("größe".getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void aCarriageReturnAloneEndsALineToo() throws Exception {
        Path file = Files.writeString(folder.resolve("mac.conf"), "# a node\rport 7001\r\rtimeout 7\r");
        Configuration read = Configuration.of(file.toString());
        assertThat(read.number("port").value()).isEqualTo(7001);
        assertThat(read.number("timeout").value()).isEqualTo(7);
    }

    @Test
    void directivesOfNewerVersionsAreAccepted() throws Exception {
        Configuration read = read("commandlog-execution-slower-than 5", "commandlog-slow-execution-max-len 6",
                "commandlog-request-larger-than 7", "commandlog-reply-larger-than 1048576",
                "commandlog-large-request-max-len 128", "commandlog-large-reply-max-len 128", "rdb-version-check strict",
                "cluster-compatibility-sample-ratio 1");
        assertThat(read.number("slowlog-log-slower-than").value()).isEqualTo(5);
        assertThat(read.number("slowlog-max-len").value()).isEqualTo(6);
        assertThat(read.number("commandlog-request-larger-than").value()).isEqualTo(7);
        assertThat(read.withoutEffect()).containsExactly("cluster-compatibility-sample-ratio");
    }

    @Test
    void aBadLineIsToldWithItsFileItsLineAndTheCause() throws Exception {
        Path inner = Files.writeString(folder.resolve("inner.conf"), "\n\nrequirepas secret\n");
        assertPlace(() -> read("port 1", "include " + inner),
                inner + ", line 3: there is no directive 'requirepas'; did you mean 'requirepass'?");
        assertPlace(() -> read("", "port 1 2"), folder.resolve("node.conf") + ", line 2");
        assertPlace(() -> read("loadmodule\u00a0rejson.so"), folder.resolve("node.conf") + ", line 1: the line contains a no-break space");
        assertPlace(() -> read("colour blue"), folder.resolve("node.conf") + ", line 1: there is no directive 'colour'");
        assertPlace(() -> Configuration.of(ServerArguments.of("--port", "x"), InputStream.nullInputStream()), "the arguments");
    }

    @Test
    void theFileOfASentinelIsRefusedWithTheDirectiveThatReplacesIt() {
        assertThatThrownBy(() -> read("port 26379", "sentinel monitor mymaster 127.0.0.1 6379 2"))
                .isInstanceOfSatisfying(ConfigFileException.class, refused -> assertThat(refused.place()).contains("sentinel-port"));
    }

    @Test
    void aRefusalInTheWordsOfRedisIsFollowedByTheValidValues() {
        assertThatThrownBy(() -> read("maxmemory-policy allkeys-hit")).isInstanceOfSatisfying(ConfigFileException.class, refused ->
                assertThat(refused.place()).contains("allkeys-lru", "allkeys-hits"));
        assertPlace(() -> read("maxmemory 1Gi"),
                folder.resolve("node.conf") + ", line 1: a size is a whole number of bytes, kb, mb or gb, such as 512mb, or auto");
    }

    private static void assertPlace(ThrowingCallable reading, String place) {
        assertThatThrownBy(reading).isInstanceOfSatisfying(ConfigFileException.class, refused ->
                assertThat(refused.place()).isEqualTo(place));
    }

    @Test
    void aUserIsDeclaredOnce() throws Exception {
        assertThat(read("user \"\"", "user alice off", "user bob on >pw").users().rules())
                .containsExactlyEntriesOf(new TreeMap<>(Map.of("", List.of(), "alice", List.of("off"), "bob", List.of("on", ">pw"))));
        assertThatThrownBy(() -> read("user bob on", "user bob off")).hasMessage("Error in user declaration 'bob': Duplicate"
                + " user found. A user can only be defined once in config files");
    }

    @Test
    void whatIsNotSupportedIsRefusedByName() {
        assertThatThrownBy(() -> read("loadmodule /x.so")).hasMessageStartingWith("modules are not supported");
        assertThatThrownBy(() -> read("loadmodule /json/research-tools.so")).hasMessageStartingWith("modules are not supported");
        assertThatThrownBy(() -> read("graph.threads 2")).hasMessage("modules are not supported");
        assertThatThrownBy(() -> read("search-workers")).hasMessage("Module config specified without value");
    }

    @Test
    void theModulesOfRedisAndValkeyAreAcceptedAndTheLogNamesWhatIsLeftOut() throws Exception {
        assertThat(read("loadmodule ./modules/rejson.so", "loadmodule redisbloom.so", "loadmodule /lib/libvalkey_bloom.so").withoutEffect())
                .isEmpty();
        assertThat(read("loadmodule /m/redisearch.so NOGC", "loadmodule /m/redisgears.so", "search-workers 4",
                "search-_numeric-compress no", "json.max-path-limit 128").withoutEffect())
                .containsExactly("the options of loadmodule redisearch.so", "loadmodule redisgears.so", "search-workers",
                        "search-_numeric-compress", "json.max-path-limit");
    }

    @Test
    void theFilesOfRedisStackAndOfPackagesWithATlsModuleAreAccepted() throws Exception {
        assertThat(read("loadmodule /m/tls.so", "loadmodule /m/valkey-tls.so", "loadmodule /m/redis-tls.so",
                "loadmodule /m/libvalkeylua.so", "loadmodule /m/redisgraph.so THREAD_COUNT 2", "redisgears_2.execution-threads 2")
                .withoutEffect()).containsExactly("loadmodule redisgraph.so", "redisgears_2.execution-threads");
    }

    @Test
    void theOptionsOfModulesSetTheirDirectives() throws Exception {
        Configuration read = read(
                "loadmodule /m/redistimeseries.so DUPLICATE_POLICY SUM NUM_THREADS 3 retention_policy 60000 COMPACTION_POLICY "
                        + "max:1s:1d;avg:1M:0 CHUNK_SIZE_BYTES 128 CHUNK_TYPE UNCOMPRESSED IGNORE_MAX_TIME_DIFF 5 IGNORE_MAX_VAL_DIFF 0.5",
                "loadmodule /m/redisearch.so MAXSEARCHRESULTS 10000 MAXAGGREGATERESULTS -1 ON_TIMEOUT FAIL MINPREFIX 0");

        assertThat(read.matching(List.of("ts-*"))).containsOnly(
                entry("ts-duplicate-policy", "sum"), entry("ts-retention-policy", "60000"), entry("ts-chunk-size-bytes", "128"),
                entry("ts-compaction-policy", "max:1s:1d;avg:1M:0"), entry("ts-encoding", "uncompressed"),
                entry("ts-ignore-max-time-diff", "5"), entry("ts-ignore-max-val-diff", "0.5"));
        assertThat(read.matching(List.of("search-*")))
                .contains(entry("search-max-search-results", "10000"), entry("search-on-timeout", "fail"));
        assertThat(read.withoutEffect())
                .containsExactly("some options of loadmodule redistimeseries.so", "the invalid value of search-min-prefix");
    }

    @Test
    void theEntryPointOfRedisStackIsAcceptedWithTheOptionsOfFilters() throws Exception {
        String arguments = "--dir " + folder + " --protected-mode no --daemonize no --loadmodule /lib/rediscompat.so "
                + "--loadmodule /lib/redisearch.so MAXSEARCHRESULTS 10000 MAXAGGREGATERESULTS 10000 --loadmodule /lib/redistimeseries.so "
                + "--loadmodule /lib/rejson.so --loadmodule /lib/redisbloom.so ERROR_RATE 0.001 initial_size 500 CF_MAX_EXPANSIONS 8 "
                + "--loadmodule /lib/redisgears.so v8-plugin-path /lib/libredisgears_v8_plugin.so --cf-bucket-size 4";
        Configuration read = Configuration.of(ServerArguments.of(arguments.split(" ", -1)), InputStream.nullInputStream());

        assertThat(new FilterDirectives(read).current())
                .isEqualTo(new FilterSettings(new FilterSettings.Bloom(0.001, 500, 2), new FilterSettings.Cuckoo(1024, 4, 20, 1, 8)));
        assertThat(read.withoutEffect()).containsExactly("loadmodule rediscompat.so", "loadmodule redisgears.so");
        assertThatThrownBy(() -> read("loadmodule redisbloom.so ERROR_RATE 1")).hasMessageContaining("between 0 and 1");
    }

    @Test
    void aDirectiveTakesPrecedenceOverTheOptionOfAModule() throws Exception {
        Configuration read = read("ts-retention-policy 1", "loadmodule redistimeseries.so RETENTION_POLICY 2 IGNORE_MAX_TIME_DIFF 3",
                "ts-ignore-max-time-diff 4");
        assertThat(read.number("ts-retention-policy").value()).isEqualTo(1);
        assertThat(read.number("ts-ignore-max-time-diff").value()).isEqualTo(4);
    }

    @Test
    void anInvalidOptionOfTimeSeriesIsRefused() {
        for (String option : List.of("RETENTION_POLICY 1d", "RETENTION_POLICY", "COMPACTION_POLICY max")) {
            assertThatThrownBy(() -> read("loadmodule redistimeseries.so " + option)).as(option).hasMessageContaining("option");
        }
        assertThatThrownBy(() -> read("loadmodule")).hasMessage("Bad directive or wrong number of arguments");
    }

    @Test
    void anInvalidSettingOfSearchIsLeftOut() throws Exception {
        assertThat(read("search-timeout 5 s", "search-min-prefix 0", "search-default-dialect 2").withoutEffect())
                .containsExactly("the invalid value of search-timeout", "the invalid value of search-min-prefix");
    }

    @Test
    void theReportOfABadLineIsThatOfRedis() {
        assertThatThrownBy(() -> read("# x", "", "port 70000 ")).isInstanceOfSatisfying(ConfigFileException.class, refused ->
                assertThat(refused.report("7.4.1")).isEqualTo("""

                        *** FATAL CONFIG FILE ERROR (Redis 7.4.1) ***
                        Reading the configuration file, at line 3
                        >>> 'port 70000'
                        argument must be between 0 and 65535 inclusive
                        """));
    }
}
