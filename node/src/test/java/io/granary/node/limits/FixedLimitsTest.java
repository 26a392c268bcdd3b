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
import static io.granary.node.limits.Requests.unless;
import static io.granary.node.limits.Requests.words;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.node.limits.LimitsPage.Row;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Tries each limit of the manual that does not depend on the heap. Each attempt has a new node. */
@Tag("system")
final class FixedLimitsTest {

    private static final String REPLY = "reply of `FT.AGGREGATE`, or of `FT.SEARCH` in a cluster";
    private static final String EMPTY_BUCKETS = "empty buckets per request";
    private static final Set<String> LARGE = Set.of(REPLY, "`SCRIPT LOAD` cache size", "`FT.SUGGET` results", EMPTY_BUCKETS);
    private static final String DICTIONARY = "terms per dictionary in cluster mode";
    private static final String COMPARED_NAME = "compared key length";
    private static final String COMPARED_NAMES = "key names buffered per node";
    private static final Set<String> IN_CLUSTER = Set.of(DICTIONARY, COMPARED_NAME, COMPARED_NAMES);

    @TestFactory
    Stream<DynamicTest> eachLimitIsAsTheManualSays() {
        return tests(false);
    }

    @TestFactory
    @Tag("soak")
    Stream<DynamicTest> eachLargeLimitIsAsTheManualSays() {
        return tests(true);
    }

    private static Stream<DynamicTest> tests(boolean large) {
        return LimitsPage.rows().stream().filter(row -> !row.ofHeap() && LARGE.contains(row.limit()) == large)
                .map(row -> DynamicTest.dynamicTest(row.limit(), () -> row.check(0, slack(row), size -> attempt(row.limit(), size))));
    }

    /** These limits also count headers, or some bytes for each argument. */
    private static long slack(Row row) {
        return switch (row.limit()) {
            case "query buffer", "Pub/Sub output buffer", "`CONFIG` or `ACL` request size", "`FT.CREATE` request size",
                    "field names per keyspace notification", "label query size" -> 4 * KB;
            case REPLY -> MB;
            // two scripts of 500 KB leave 24 KB of each block unused
            case "`SCRIPT LOAD` cache size" -> 26 * MB;
            default -> 0;
        };
    }

    private static String attempt(String limit, long size) {
        try (TestNode node = TestNode.start("--cluster-enabled", IN_CLUSTER.contains(limit) ? "yes" : "no");
                Connection client = Connection.raw(node)) {
            return new Attempt(node, client).refusal(limit, size);
        }
    }

    private record Attempt(TestNode node, Connection client) {

        String refusal(String limit, long size) {
            return switch (limit) {
                case "clients" -> lowered("maxclients", 3, size, this::connect);
                case "argument or value size" -> lowered("proto-max-bulk-len", MB, size, this::announceValue);
                case "query buffer" -> lowered("client-query-buffer-limit", MB, size, this::sendInParts);
                case "Pub/Sub output buffer" -> publish(size);
                case "channel, pattern or watched key length" -> error(client, "PUBLISH", text(size), "message");
                case "arguments per keyless command" -> error(client, words("PUBSUB NUMSUB", each(size - 2, _ -> "c")));
                case "`CONFIG` or `ACL` request size" -> error(client, words("CONFIG GET", names(size, 0)));
                case "client name length" -> error(client, "CLIENT", "SETNAME", text(size));
                case "key length in a keyspace notification" -> event("E$", "__keyevent@0__:set", "SET", text(size), "v");
                case "field names per keyspace notification" -> event("Sh", "__subkeyspace@0__:k", "HSET", "k", text(size), "v");
                case "memory groups, excluding `default`" ->
                        firstError(client, size, i -> words("CONFIG SET memory-group", "g" + i + " pattern " + i + ":* limit 1mb"));
                case "`SCRIPT LOAD` cache size" ->
                        names(size, 2).map(name -> error(client, "SCRIPT", "LOAD", "--" + name)).collect(joining());
                case "error, status or log line of a script" ->
                        unless(reply(client, "EVAL", "return {ok = ARGV[1]}", "0", text(size)).text().length() == size);

                case "size of a regular expression in `ARGREP` or a JSON path" ->
                        error(client, words("ARGREP k - + RE", "a{990}".repeat(99) + text(size - 99_000)));
                case COMPARED_NAME -> listForComparison(size);
                case COMPARED_NAMES -> expectForComparison(size);

                case "document nesting depth" ->
                        error(client, "JSON.SET", "k", "$", "[".repeat((int) size) + "]".repeat((int) size));
                case "segments per path" -> error(client, "JSON.GET", "k", "$" + ".a".repeat((int) size));
                case "filter and parenthesis nesting depth" -> error(client, "JSON.GET", "k", "$[?" + nested(size) + "]");
                case "traversal depth of a path, including its filters" -> descend((int) size);
                case "path length" -> error(client, "JSON.GET", "k", "$." + text(size - 2));

                case "labels of a series" -> error(client, "TS.CREATE", "k", "LABELS", "l", text(size - 1 - Long.BYTES));
                case "compaction rules of a series" -> error(client, "TS.CREATE", "k") + error(client, "TS.CREATE", text(size - 129))
                        + error(client, "TS.CREATERULE", "k", text(size - 129), "AGGREGATION", "sum", "1");
                case "label query size" -> error(client, "TS.QUERYINDEX", "l=" + text(size));
                case EMPTY_BUCKETS -> error(client, "TS.ADD", "k", "0", "1")
                        + error(client, "TS.ADD", "k", Long.toString(size + 1), "1")
                        + error(client, words("TS.RANGE k - + AGGREGATION sum 1 EMPTY"));

                case "fields per index" -> create(each(size, i -> "f" + i + " NUMERIC").collect(joining(" ")));
                case "`TEXT` fields per index" -> create(each(size, i -> "f" + i + " TEXT").collect(joining(" ")));
                case "vector field dimensions" -> create("v VECTOR FLAT 6 TYPE FLOAT32 DISTANCE_METRIC L2 DIM " + size);
                case "`FT.CREATE` request size" -> error(client, "FT.CREATE", "i", "PREFIX", "1", text(size), "SCHEMA", "f", "TAG");
                case "query length" -> create("f TEXT") + error(client, "FT.SEARCH", "i", " ".repeat((int) size - 1) + "a");
                case "query nesting depth" -> create("f TEXT") + error(client, "FT.SEARCH", "i", nested(size));
                case "expression nesting depth" -> create("f TEXT") + error(client, words("FT.AGGREGATE i * FILTER", nested(size)));
                case "`GROUPBY` and `SORTBY` steps per request" ->
                        create("f TAG") + error(client, words("FT.AGGREGATE i *" + " GROUPBY 1 @f".repeat((int) size)));
                case "field value size" -> find("f TEXT", "*", "f", text(size));
                case "indexed text per key" ->
                        find("a TEXT b TEXT c TEXT", "*", "a", text(12 * MB), "b", text(12 * MB), "c", text(size - 24 * MB));
                case "term length" -> find("f TEXT", "xx*", "f", text(size));
                case "tag length" -> find("f TAG", "*", "f", text(size));
                case "tags per field" -> find("f TAG", "*", "f", each(size, Integer::toString).collect(joining(",")));
                case "points per shape" -> find("f GEOSHAPE FLAT", "*", "f",
                        each(size - 1, i -> i + " " + i * i).collect(joining(",", "POLYGON((", ",0 0))")));
                case "results per search" -> create("f TAG") + error(client, words("FT.SEARCH i * LIMIT 0 " + size));
                case REPLY -> create("n TAG") + firstError(client, 512, i -> words("HSET k" + i + " n v f", text((size + i) / 512)))
                        + error(client, words("FT.AGGREGATE i * LOAD *"));
                case "synonyms per index" -> create("f TEXT") + error(client, words("FT.SYNUPDATE i g", each(size, i -> "w" + i)));
                case DICTIONARY -> addToDictionary(size);
                case "open cursors per index" -> openCursors(size);
                case "`FT.SUGGET` results" -> firstError(client, size, i -> words("FT.SUGADD k w" + i + " 1"))
                        + returns(size, "FT.SUGGET k w MAX " + size);

                case "vector dimensions" -> error(client, "VADD", "k", "FP32", text(4 * size), "e");
                case "`REDUCE` matrix size (input times output dimensions)" ->
                        error(client, words("VADD k REDUCE " + Math.ceilDiv(size, 8 * KB) + " FP32", "0".repeat(32 * KB), "e"));
                case "filter expression length" -> filter("{\"a\":1}", " ".repeat((int) size - 2) + ".a");
                case "size of a string or array attribute" -> filter("{\"a\":\"" + text(size) + "\"}", ".a != 'y'");
                default -> throw new AssertionError("no test tries the limit of " + limit);
            };
        }

        /** Lowers a directive, and the size by the same amount. So the attempt is small, but a wrong default in the manual still shows. */
        private String lowered(String directive, long value, long size, LongFunction<String> attempt) {
            long standard = Long.parseLong(reply(client, "CONFIG", "GET", directive).items().get(1).text());
            reply(client, "CONFIG", "SET", directive, Long.toString(value));
            return attempt.apply(size - standard + value);
        }

        /** Opens connections until there are so many. */
        private String connect(long count) {
            if (count <= 1) {
                return "";
            }
            try (Connection further = Connection.raw(node)) {
                return error(further, "PING") + connect(count - 1);
            }
        }

        /** The node refuses a value when it reads its length. */
        private String announceValue(long bytes) {
            client.send("*2\r\n$4\r\nECHO\r\n$" + bytes + "\r\n" + (bytes > MB ? "" : text(bytes) + "\r\n"));
            return client.frame() instanceof Frame.ErrorFrame error ? error.message() : "";
        }

        private String sendInParts(long bytes) {
            return unlessClosed(() -> reply(client, words("EXISTS", names(bytes, 0))));
        }

        private String publish(long bytes) {
            try (Connection subscriber = Connection.raw(node)) {
                reply(subscriber, "SUBSCRIBE", "c");
                reply(client, "PUBLISH", "c", text(bytes));
                return unlessClosed(subscriber::frame);
            }
        }

        private static String unlessClosed(Runnable exchange) {
            try {
                exchange.run();
                return unless(true);
            } catch (UncheckedIOException _) {
                return unless(false);
            }
        }

        private String event(String classes, String channel, String... request) {
            reply(client, "CONFIG", "SET", "notify-keyspace-events", classes);
            try (Connection subscriber = Connection.raw(node)) {
                reply(subscriber, "SUBSCRIBE", channel);
                reply(client, request);
                reply(client, "PUBLISH", channel, "end");
                return unless(!subscriber.frame().items().getLast().text().equals("end"));
            }
        }

        /** The node sends one byte more than the limit, by which the tool knows a name that is too long. */
        private String listForComparison(long bytes) {
            takeAllSlots(client);
            // the tag has slot 0, which is on the first page
            String name = "{06S}" + text(bytes + 1 - 5);
            reply(client, "SET", name, "v");
            return unless(reply(client, words("COMPARE KEYS 0 0")).items().getLast().text().equals(name));
        }

        private String expectForComparison(long bytes) {
            takeAllSlots(client);
            return error(client, words("COMPARE EXPECT 1 1", names(bytes, 128).flatMap(name -> Stream.of("0", name))));
        }

        private static String nested(long levels) {
            return "(".repeat((int) levels - 1) + "1" + ")".repeat((int) levels - 1);
        }

        /** Each filter begins at the root again, which is a level, too. */
        private String descend(int levels) {
            reply(client, "JSON.SET", "k", "$", "[".repeat(101) + "]".repeat(101));
            return error(client, "JSON.GET", "k",
                    ("$" + "[0]".repeat(99) + "[?").repeat(levels / 100) + "$" + "[0]".repeat(levels % 100 - 1) + "]".repeat(levels / 100));
        }

        private String create(String schema) {
            return error(client, words("FT.CREATE i SCHEMA " + schema));
        }

        /** Whether a query finds a hash with these fields and values. */
        private String find(String schema, String query, String... fields) {
            assertThat(create(schema)).isEmpty();
            reply(client, words("HSET k", fields));
            return unless(reply(client, "FT.SEARCH", "i", query, "NOCONTENT").items().size() == 2);
        }

        private String addToDictionary(long count) {
            takeAllSlots(client);
            return error(client, words("FT.DICTADD d", each(count, i -> "w" + i)));
        }

        private String openCursors(long count) {
            return create("f TAG") + firstError(client, 3, i -> words("HSET k" + i + " f v"))
                    + firstError(client, count, _ -> words("FT.AGGREGATE i * LOAD 1 f WITHCURSOR COUNT 1"));
        }

        private String returns(long count, String request) {
            return unless(reply(client, words(request)).items().size() == count);
        }

        private String filter(String attributes, String expression) {
            reply(client, words("VADD k VALUES 1 1 e SETATTR", attributes));
            Frame found = client.request(words("VSIM k VALUES 1 1 FILTER", expression)).frame();
            return found instanceof Frame.ErrorFrame error ? error.message() : unless(!found.items().isEmpty());
        }
    }
}
