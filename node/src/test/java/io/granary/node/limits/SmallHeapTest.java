package io.granary.node.limits;

import static io.granary.node.limits.Requests.KB;
import static io.granary.node.limits.Requests.MB;
import static io.granary.node.limits.Requests.each;
import static io.granary.node.limits.Requests.error;
import static io.granary.node.limits.Requests.firstError;
import static io.granary.node.limits.Requests.names;
import static io.granary.node.limits.Requests.reply;
import static io.granary.node.limits.Requests.takeAllSlots;
import static io.granary.node.limits.Requests.text;
import static io.granary.node.limits.Requests.words;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.limits.LimitsPage.Row;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries each limit of the manual that is a part of the heap, and requests that would fill the heap. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SmallHeapTest {

    private static final String REPLY_OF_NODE = "per-shard search reply";
    private static final String AWAITED = "keys of blocked clients and tracking prefixes";
    private static final String POPS = "records of pops whose replies are in flight";
    /** With the key and element of {@link #popInTransaction}. */
    private static final int POP_BYTES = 512;
    private static final String EVERYTHING = "everything together";

    private SmallHeapNode node;
    private SmallHeapNode cluster;
    /** Only a node with a file or a replica keeps records of pops. */
    private SmallHeapNode durable;
    private long heapBytes;

    @BeforeAll
    void start(@TempDir Path folder, @TempDir Path ofCluster, @TempDir Path ofDurable) throws IOException {
        node = new SmallHeapNode(folder, "--enable-debug-command", "local");
        cluster = new SmallHeapNode(ofCluster, "--cluster-enabled", "yes");
        durable = new SmallHeapNode(ofDurable, "--appendonly", "yes");
        durable.awaitStart();
        node.awaitStart();
        cluster.awaitStart();
        try (Connection client = cluster.connect()) {
            takeAllSlots(client);
        }
        try (Connection client = node.connect()) {
            heapBytes = Long.parseLong(reply(client, "INFO", "jvm").text().replaceAll("(?s).*jvm_heap_max:(\\d+).*", "$1"));
            assertThat(firstError(client, 4000, _ -> words("RPUSH jobs", text(10 * KB)))).isEmpty();
            reply(client, "SETRANGE", "string", Integer.toString(70 * MB), "x");
        }
    }

    @AfterAll
    void stop() {
        node.close();
        cluster.close();
        durable.close();
    }

    @TestFactory
    Stream<DynamicTest> eachLimitIsAsTheManualSays() {
        return LimitsPage.rows().stream().filter(Row::ofHeap).map(row -> DynamicTest.dynamicTest(row.limit(),
                () -> row.check(heapBytes, slack(row), size -> {
                    try (Connection client = nodeFor(row).connect()) {
                        return refusal(client, row.limit(), size);
                    }
                })));
    }

    private SmallHeapNode nodeFor(Row row) {
        return switch (row.limit()) {
            case REPLY_OF_NODE -> cluster;
            case POPS -> durable;
            default -> node;
        };
    }

    @Test
    void aDeletionMayHaveAMillionNames() {
        try (Connection client = node.connect()) {
            reply(client, "SET", "k", "1");
            assertThat(client.send("*1000001\r\n$6\r\nunlink\r\n" + "$1\r\nk\r\n".repeat(1_000_000)).frame().text()).isEqualTo("1");
        }
    }

    @Test
    void aFullProcessRefusesLargeScriptsAndSearchesButNotSmallOnes() {
        String script = "return #string.rep('x', ARGV[1])";
        try (Connection client = node.connect()) {
            reply(client, words("FT.CREATE full PREFIX 1 full: SCHEMA n NUMERIC"));
            assertThat(firstError(client, 40, i -> words("HSET full:" + i + " n " + i + " f", i + text(50 * KB)))).isEmpty();
            reply(client, "JSON.SET", "texts", "$", "[\"" + text(MB) + "\"]");
            assertThat(error(client, words("CONFIG SET memory-limit 2048"))).contains("at least 96mb");
            client.configure("memory-limit", "96mb");
            try (Connection late = node.connect()) {
                assertThat(error(late, "EVAL", script, "0", "" + 4 * MB)).contains("memory for scripts", "memory-limit");
                assertThat(error(late, "EVAL", script, "0", "1000")).isEmpty();
                assertThat(error(late, words("FT.AGGREGATE full * LOAD 1 f GROUPBY 1 @f"))).contains("OOM", "memory-limit");
                assertThat(error(late, words("FT.SEARCH full * NOCONTENT"))).isEmpty();
                assertThat(error(late, "JSON.MGET", "texts", "$[?(@=~\"^y\")]")).contains("OOM", "memory-limit");
                for (String command : List.of("SUBSCRIBE", "WATCH")) {
                    assertThat(andReset(late, error(late, words(command, each(5000, i -> "n" + i))))).contains("OOM", "memory-limit");
                }
            } finally {
                client.configure("memory-limit", "0");
                reply(client, words("FT.DROPINDEX full DD"));
            }
            assertThat(error(client, "EVAL", script, "0", "" + 4 * MB)).isEmpty();
        }
    }

    /**
     * The sizes of rows are estimated. The limits of the whole heap leave out the young generation, and count the node's own objects. The
     * class path of the tests doubles these, to 18 MB. A full collection may also leave 5 % of the old generation uncompacted.
     */
    private static long slack(Row row) {
        return switch (row.limit()) {
            case "watched keys" -> 1;
            case AWAITED -> 128;
            case POPS -> POP_BYTES;
            case REPLY_OF_NODE -> 4 * KB;
            case "rows and groups of running searches" -> 10 * MB;
            case "Lua memory of running scripts and functions", EVERYTHING -> 35 * MB;
            default -> 0;
        };
    }

    private static String refusal(Connection client, String limit, long size) {
        return switch (limit) {
            case "subscriptions" -> andReset(client, error(client, words("SUBSCRIBE", names(size, 256))));
            case "watched keys" -> andReset(client, error(client, words("WATCH", names((size + 1) / 2, 384 / 2))));
            case "fields of `HIMPORT PREPARE`" -> andReset(client, error(client, words("HIMPORT PREPARE s", names(size - 128 - 1, 128))));
            case "rows and groups of running searches" -> search(client, names(size, 0), "FT.AGGREGATE i * LOAD 1 f GROUPBY 1 @f");
            case REPLY_OF_NODE -> search(client, Stream.of(text(size)), "FT.SEARCH i *");
            case "Lua memory of running scripts and functions" -> error(client, "EVAL", "return #string.rep('x', ARGV[1])", "0", "" + size);
            case "arguments of one `redis.call`" -> error(client, "EVAL", """
                    local keys, left = {}, ARGV[1] - #'EXISTS'
                    local key = string.rep('x', 2^20)
                    while left > 0 do keys[#keys + 1], left = key:sub(1, left), left - #key end
                    return redis.call('EXISTS', unpack(keys))""", "0", "" + size);
            case "script size" -> error(client, "EVAL", "--" + text(size - 2), "0");
            case "function library size" -> load(client, Stream.of(text(size)));
            case "total size of function libraries" -> load(client, each(20, i -> text((size + i) / 20 - (i < 19 ? 500 : 0))));
            case "values that a JSON path with `..`, `*` or a filter visits" ->
                    error(client, "JSON.SET", "json", "$", each(size - 1, _ -> "true").collect(joining(",", "[", "]")))
                            + error(client, "JSON.GET", "json", "$[*]");
            case POPS -> popInTransaction(client, Math.ceilDiv(size, POP_BYTES));
            case "arguments per request" -> announceKeys(client, size);
            case AWAITED -> error(client, words("BLPOP", Stream.concat(each(Math.ceilDiv(size, 128), i -> "k" + i), Stream.of("0.001"))));
            case EVERYTHING -> error(client, words("BLPOP", Stream.concat(names(size, 0), Stream.of("0.001"))));
            default -> throw new AssertionError("no test tries the limit of " + limit);
        };
    }

    private static String popInTransaction(Connection client, long count) {
        reply(client, words("RPUSH queue", each(count, _ -> text(234))));
        reply(client, "MULTI");
        assertThat(firstError(client, count, _ -> words("LPOP queue"))).isEmpty();
        Frame last = reply(client, "EXEC").items().getLast();
        // the next pop ends the records
        reply(client, "RPUSH", "queue", "last");
        await().pollInSameThread().until(() -> error(client, "LPOP", "queue").isEmpty());
        reply(client, "DEL", "queue");
        return last instanceof Frame.ErrorFrame error ? error.message() : "";
    }

    @Test
    void aPopThatIsLargerThanTheHeapReturnsIfItsClientLeaves() {
        try (Connection client = durable.connect()) {
            assertThat(firstError(client, 8, _ -> words("RPUSH large", text(heapBytes / 8)))).isEmpty();
            try (Connection worker = durable.connect()) {
                worker.request("LPOP", "large", "8");
                await().pollInSameThread().until(() -> reply(client, "LLEN", "large").text().equals("0"));
            }
            await().pollInSameThread().until(() -> reply(client, "LLEN", "large").text().equals("8"));
            assertThat(reply(client, "DEL", "large").text()).isEqualTo("1");
        }
    }

    /** Gives back what the client has taken. */
    private static String andReset(Connection client, String refusal) {
        client.request("RESET");
        await().pollInSameThread().until(() -> client.frame().equals(new Frame.SimpleString("RESET")));
        return refusal;
    }

    /** Searches in hashes with these texts. */
    private static String search(Connection client, Stream<String> texts, String request) {
        reply(client, words("FT.CREATE i PREFIX 1 row: SCHEMA n NUMERIC"));
        List<String> values = texts.toList();
        assertThat(firstError(client, values.size(), i -> words("HSET row:" + i + " n 1 f", values.get(i)))).isEmpty();
        String refusal = error(client, words(request));
        reply(client, words("FT.DROPINDEX i DD"));
        return refusal;
    }

    /** Loads libraries that are as long as these texts. */
    private static String load(Connection client, Stream<String> texts) {
        List<String> refusals = new ArrayList<>();
        texts.forEach(text -> {
            String code = "#!lua name=l%1$d\nredis.register_function('f%1$d', function() end)--".formatted(refusals.size());
            refusals.add(error(client, "FUNCTION", "LOAD", code + text.substring(code.length())));
        });
        reply(client, "FUNCTION", "FLUSH");
        return String.join("", refusals);
    }

    /** The node refuses a request when it reads the number of its arguments. */
    private static String announceKeys(Connection client, long count) {
        client.send("*" + count + "\r\n$6\r\nEXISTS\r\n");
        if (client.isSilent(100)) {
            client.send("$1\r\nk\r\n".repeat((int) count - 1));
        }
        return client.frame() instanceof Frame.ErrorFrame error ? error.message() : "";
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "return #redis.call('LRANGE', 'jobs', 0, -1)",
        "return #redis.call('GET', 'string')",
        "local t = {} for i = 1, 9 do t[i] = redis.call('GETRANGE', 'string', 0, 2e7) end",
        "return #cjson.decode('[' .. string.rep('{},', 2e6) .. '1]')",
        "local t, s = {}, string.rep('x', 1e6) for i = 1, 99 do t[i] = s end return #cjson.encode(t)",
        "return #cmsgpack.unpack('\\221\\0\\64\\0\\0' .. string.rep('\\144', 2^22))",
        "local t, s = {}, string.rep('x', 1e6) for i = 1, 99 do t[i] = s end return #cmsgpack.pack(t)",
        "local t, s = {}, string.rep('x', 1e6) for i = 1, 999 do t[i] = redis.error_reply(s) end",
        "local t, s = {}, string.rep('a=a+a ', 2e4) for i = 1, 999 do t[i] = assert(loadstring(s)) end"})
    void scriptsOfSeveralClientsThatNeedTooMuchGetAnError(String script) throws InterruptedException, ExecutionException {
        requireRefusals("EVAL", script, "0");
    }

    @Test
    void searchCommandsRefuseArgumentsWhoseCopiesWouldFillTheHeap() {
        String large = text(15 * MB);
        try (Connection client = cluster.connect()) {
            for (String command : List.of("FT.SEARCH", "FT.DICTADD", "FT.CREATE")) {
                assertThat(error(client, words(command, each(5, _ -> large)))).as(command).startsWith("ERR the arguments");
            }
            assertThat(error(client, "FT.INFO", text(MB + 1))).startsWith("ERR an argument of a search has more than");
        }
    }

    /** KEY stands for a text of 60 MB, and WORD for one of 15 MB. Each request may fail, but the node has to answer the last one. */
    @ParameterizedTest
    @ValueSource(strings = {
        "HSETEX KEY PX 1 FIELDS 1 f v",
        "JSON.SET long $ 0.KEY",
        "JSON.SET long $ {}; JSON.MERGE long $ {\"KEY\":1}",
        "JSON.GET long INDENT WORD NEWLINE WORD SPACE WORD",
        "CLIENT TRACKING ON BCAST; SET KEY v; DEL KEY",
        "CONFIG SET notify-keyspace-events KEAT; HSET WORD f v; DEL WORD; CONFIG SET notify-keyspace-events g",
        "HSET long KEY 1; FT.SUGGET long 1",
        "FT.SUGADD long s 1 PAYLOAD WORD; FT.SUGGET long WORD",
        "DEBUG SET-ACTIVE-EXPIRE 0; SET KEY v PX 1; DEBUG SLEEP 0.01; KEYS *; DEBUG SET-ACTIVE-EXPIRE 1"})
    void longNamesAndArgumentsDoNotFillTheHeap(String requests) {
        try (Connection client = node.connect()) {
            String keys = reply(client, "DBSIZE").text();
            for (String request : requests.split("; ", -1)) {
                client.ask(Stream.of(words(request))
                        .map(word -> word.contains("KEYS") ? word : word.replace("KEY", "1".repeat(60 * MB)))
                        .map(word -> word.replace("WORD", "1".repeat(15 * MB))).toArray(String[]::new));
            }
            reply(client, "DEL", "long");
            await().pollInSameThread().until(() -> reply(client, "DBSIZE").text().equals(keys));
        }
    }

    @Test
    void anIndexIgnoresAKeyNameThatWouldFillTheHeap() {
        try (Connection client = cluster.connect()) {
            reply(client, words("FT.CREATE names PREFIX 1 x SCHEMA n NUMERIC"));
            String key = text(40 * MB);
            reply(client, "HSET", key, "n", "1");
            reply(client, words("HSET x n 1"));
            assertThat(reply(client, words("FT.SEARCH names * NOCONTENT")).items()).map(Frame::text).containsExactly("1", "x");
            reply(client, words("FT.DROPINDEX names DD"));
            assertThat(reply(client, "DEL", key).text()).isEqualTo("1");
        }
    }

    @Test
    void anIntersectionOfVeryManyLargeSetsFits() {
        try (Connection client = node.connect()) {
            reply(client, "EVAL", "for i = 1, 5000 do redis.call('SADD', KEYS[1], 'member:' .. i) end", "1", "s");
            assertThat(reply(client, words("SINTERCARD 150000" + " s".repeat(150_000) + " LIMIT 1")).text()).isEqualTo("1");
            reply(client, "DEL", "s");
        }
    }

    @Test
    void argumentsAndFunctionsCountToo() throws InterruptedException, ExecutionException {
        requireRefusals("EVAL", "return 1", "0", text(20 * MB), text(20 * MB));
        try (Connection client = node.connect()) {
            reply(client, "FUNCTION", "LOAD", """
                    #!lua name=greedy
                    local kept = {}
                    redis.register_function('keep', function() for i = 1, 99 do kept[#kept + 1] = string.rep('x', 1e6) end end)""");
            requireRefusals("FCALL", "keep", "0");
            assertThat(client.cli("EVAL", "return #string.rep('x', 2e5)", "0")).as("a small script").isEqualTo("(integer) 200000");
            reply(client, words("FT.CREATE late PREFIX 1 late: SCHEMA f TEXT"));
            reply(client, "HSET", "late:1", "f", "word" + " ".repeat(468 * KB));
            assertThat(error(client, words("FT.SEARCH late word NOCONTENT"))).startsWith("OOM");
            reply(client, "FUNCTION", "FLUSH");
            assertThat(client.cli("FT.SEARCH", "late", "word", "NOCONTENT")).contains("late:1");
            reply(client, words("FT.DROPINDEX late DD"));
            assertThat(client.cli("EVAL", "return #ARGV[1]", "0", text(17 * MB))).isEqualTo("(integer) " + 17 * MB);
        }
    }

    @Test
    void shortRequestsThatWouldUnfoldBeyondTheHeapAreRefused() {
        try (Connection client = node.connect()) {
            reply(client, words("FT.CREATE deep PREFIX 1 deep: SCHEMA f TEXT"));
            assertThat(error(client, "FT.EXPLAIN", "deep", "~".repeat(250) + "(" + "x ".repeat(40_000) + ")")).startsWith("OOM");
            reply(client, words("FT.DROPINDEX deep"));
            assertThat(error(client, words("ARGREP k - + RE ((a{1000}){1000}){1000}"))).contains("a regular expression may have");
        }
    }

    /** Several clients send a request at the same time. */
    private void requireRefusals(String... request) throws InterruptedException, ExecutionException {
        try (ExecutorService clients = Executors.newFixedThreadPool(SmallHeapNode.EVENT_LOOPS)) {
            List<Future<String>> errors = Stream.generate(() -> clients.submit(() -> {
                try (Connection client = node.connect()) {
                    return error(client, request);
                }
            })).limit(SmallHeapNode.EVENT_LOOPS).toList();
            for (Future<String> error : errors) {
                assertThat(error.get()).contains("not enough memory for scripts", "GRANARY_HEAP");
            }
        }
    }
}
