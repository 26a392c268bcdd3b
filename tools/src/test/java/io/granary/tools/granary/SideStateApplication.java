package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;

/**
 * An application whose results depend on each kind of side state. It sends each request to a server that never moves, and to the server
 * under test, and requires equal replies.
 */
final class SideStateApplication {

    private static final List<String> AGGREGATORS =
            List.of("min", "max", "sum", "avg", "count", "first", "last", "range", "std.p", "var.s", "twa");
    private static final int STEP_MS = 7;
    private static final int BOOKS = 5;

    /** Where the keys are at present. The key of a request is its second word. */
    interface Server {
        Frame ask(String... request) throws IOException;
    }

    private final Server reference;
    private final String name;
    private final boolean granary;
    private int steps;

    /**
     * Creates an application without keys.
     *
     * @param name a part of all its keys
     * @param granary whether both servers have search, BLESS and LIMIT
     */
    SideStateApplication(Server reference, String name, boolean granary) {
        this.reference = reference;
        this.name = name;
        this.granary = granary;
    }

    private void send(Server server, String request) throws IOException {
        String[] words = request.replace("#", name).split(" ", -1);
        Frame expected = reference.ask(words);
        assertThat(expected.isError()).as("%s: %s", request, expected).isFalse();
        assertThat(values(server.ask(words))).as(request).isEqualTo(values(expected));
    }

    /** Redis prints numbers as simple strings, and in other ways. */
    private static Object values(Frame reply) {
        if (reply instanceof Frame.Array(List<Frame> items)) {
            return items.stream().map(SideStateApplication::values).toList();
        }
        String text = reply instanceof Frame.Null ? "" : reply.text();
        return text.matches("-?\\d+[.]\\d+([eE].*)?") ? new BigDecimal(text).round(new MathContext(12)).stripTrailingZeros() : text;
    }

    /** Creates all keys that {@link #step} changes. */
    void create(Server server) throws IOException {
        for (String aggregator : AGGREGATORS) {
            for (String request : List.of("TS.CREATE {#%s}:raw", "TS.CREATE {#%s}:short", "TS.CREATE {#%s}:long",
                    "TS.CREATERULE {#%s}:raw {#%<s}:short AGGREGATION %<s 30",
                    "TS.CREATERULE {#%s}:raw {#%<s}:long AGGREGATION %<s 100000 3")) {
                send(server, request.formatted(aggregator));
            }
        }
        // the open bucket of this rule includes expired samples
        for (String request : List.of("TS.CREATE {#day}:raw RETENTION 10", "TS.CREATE {#day}:long",
                "TS.CREATERULE {#day}:raw {#day}:long AGGREGATION sum 100000", "INCR #counter", "LPUSH #feed first")) {
            send(server, request);
        }
        if (granary) {
            send(server, "LIMIT #feed MAXLEN 5");
            send(server, "BLESS SET #counter NO-EVICT");
        }
        for (int i = 0; i < BOOKS; i++) {
            step(server);
        }
    }

    /** The requests that define a search index for the keys of all applications. */
    static List<String> index() {
        return List.of("FT.CREATE books PREFIX 1 book: SCHEMA title TEXT year NUMERIC SORTABLE", "FT.ALIASADD shelf books",
                "FT.SYNUPDATE books ships ferry boat");
    }

    /** Changes existing keys. */
    void step(Server server) throws IOException {
        steps++;
        addSamples(server, (long) STEP_MS * steps);
        send(server, "INCR #counter");
        send(server, "LPUSH #feed " + steps);
        send(server, "HSET book:#" + (steps % BOOKS) + " title ferry year " + (steps * 100 + name.length()));
    }

    private void addSamples(Server server, long timestamp) throws IOException {
        for (String aggregator : AGGREGATORS) {
            send(server, "TS.ADD {#" + aggregator + "}:raw " + timestamp + " " + (steps * steps % 17) + ".25");
        }
        send(server, "TS.ADD {#day}:raw " + timestamp + " " + steps);
    }

    /** Closes the buckets that were open during the move, creates a series, and compares all that the side state affects. */
    void finish(Server server) throws IOException {
        addSamples(server, 200_000);
        for (String aggregator : AGGREGATORS) {
            for (String series : List.of("raw", "short", "long")) {
                send(server, "TS.RANGE {#" + aggregator + "}:" + series + " - +");
            }
        }
        for (String request : List.of("TS.RANGE {#day}:long - +", "GET #counter", "LRANGE #feed 0 -1", "TS.ADD #new 1 1",
                "TS.ADD #new 900000000 1", "TS.RANGE #new - +")) {
            send(server, request);
        }
        if (granary) {
            send(server, "GETLIMIT #feed");
            send(server, "BLESS GET #counter");
            await().untilAsserted(() -> send(server, "FT.SEARCH shelf boat NOCONTENT SORTBY year"));
        }
    }
}
