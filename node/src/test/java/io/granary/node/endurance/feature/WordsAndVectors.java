package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The commands of an index over all slots that merge more than rows, such as FT.HYBRID and the cursors of FT.AGGREGATE, count each key
 * exactly once, also while slots move and primaries fail: docs/features/search.md. Half of the keys never change, so each request has to
 * find all of them.
 */
final class WordsAndVectors implements Feature {

    private static final int CONSTANT = 30;
    private static final int KEYS = 60;
    private static final int COLOURS = 3;
    private static final String NEVER_CHANGED = "none";
    /** What a node may answer while a shard has no node that serves it, or if the node of a cursor has gone. */
    private static final List<String> UNAVAILABLE = List.of(
            "CLUSTERDOWN", "LOADING", "MASTERDOWN", "UNCONFIRMED", "Cursor not found", "Timeout limit");
    private static final long PATIENCE_SECONDS = 30;

    @Override
    public void begin(ClusterClient client) throws IOException {
        int port = client.ports().getFirst();
        assertThat(client.askNode(port, "FT.CREATE", "articles", "PREFIX", "1", "article:", "SCHEMA", "title", "TEXT", "colour", "TAG",
                "place", "VECTOR", "FLAT", "6", "TYPE", "FLOAT32", "DIM", "1", "DISTANCE_METRIC", "L2").text()).isEqualTo("OK");
        assertThat(client.askNode(port, "FT.SYNUPDATE", "articles", "lasting", "stone", NEVER_CHANGED).text()).isEqualTo("OK");
        for (int i = 0; i < KEYS; i++) {
            write(client, i, i < CONSTANT ? NEVER_CHANGED : "green0");
        }
    }

    private static void write(ClusterClient client, int key, String colour) throws IOException {
        client.ask("HSET", "article:" + key, "title", "word " + colour, "colour", colour, "place", "aa" + (char) ('a' + key % 20) + "?");
    }

    @Override
    public List<Worker> workers() {
        return List.of(WordsAndVectors::change, WordsAndVectors::findConstant, WordsAndVectors::readCursor);
    }

    private static void change(ClusterClient client) throws IOException {
        int key = ThreadLocalRandom.current().nextInt(CONSTANT, KEYS);
        if (ThreadLocalRandom.current().nextInt(COLOURS) == 0) {
            client.ask("DEL", "article:" + key);
        } else {
            write(client, key, "green" + ThreadLocalRandom.current().nextInt(COLOURS));
        }
    }

    private static boolean isUnavailable(Frame reply) {
        if (reply.isError()) {
            assertThat(UNAVAILABLE).as(reply.text()).anyMatch(reply.text()::startsWith);
        }
        return reply.isError();
    }

    private static void findConstant(ClusterClient client) throws IOException {
        Frame found = client.askNode(client.anyPort(), hybrid(NEVER_CHANGED));
        if (!isUnavailable(found)) {
            assertThat(keys(found.items().get(3).items())).as("the keys that never change").hasSize(CONSTANT).doesNotHaveDuplicates();
        }
    }

    private static String[] hybrid(String colour) {
        return new String[] {
            "FT.HYBRID", "articles", "SEARCH", "@title:" + colour, "VSIM", "@place", "$v", "KNN", "2", "K", "1000", "FILTER",
            "@colour:{" + colour + "}", "COMBINE", "RRF", "2", "WINDOW", "1000", "LOAD", "1", "@__key", "LIMIT", "0", "1000", "PARAMS", "2",
            "v", "aaa?"};
    }

    /** The keys of rows that have nothing else. */
    private static List<String> keys(List<Frame> rows) {
        return rows.stream().map(row -> row.items().get(1).text()).sorted().toList();
    }

    /** Reads each part at another node. */
    private static void readCursor(ClusterClient client) throws IOException {
        List<String> found = new ArrayList<>();
        Frame part = client.askNode(
                client.anyPort(), "FT.AGGREGATE", "articles", "@colour:{" + NEVER_CHANGED + "}", "LOAD", "1", "@__key", "WITHCURSOR",
                "COUNT", "11");
        while (!isUnavailable(part)) {
            List<Frame> rows = part.items().getFirst().items();
            found.addAll(keys(rows.subList(1, rows.size())));
            String cursor = part.items().getLast().text();
            if (cursor.equals("0")) {
                assertThat(found).as("the rows of a cursor").hasSize(CONSTANT).doesNotHaveDuplicates();
                return;
            }
            part = client.askNode(client.anyPort(), "FT.CURSOR", "READ", "articles", cursor);
        }
    }

    // -- what a look at all keys finds

    @Override
    public void check(ClusterClient client) throws IOException {
        Map<String, List<String>> expected = new TreeMap<>();
        for (int i = 0; i < KEYS; i++) {
            Frame colour = client.ask("HGET", "article:" + i, "colour");
            if (colour instanceof Frame.Bulk) {
                expected.computeIfAbsent(colour.text(), _ -> new ArrayList<>()).add("article:" + i);
            }
        }
        int all = expected.values().stream().mapToInt(List::size).sum();
        for (int port : client.ports()) {
            for (Map.Entry<String, List<String>> colour : expected.entrySet()) {
                assertThat(keys(ask(client, port, hybrid(colour.getKey())).items().get(3).items()))
                        .as("port %d: FT.HYBRID for %s", port, colour.getKey())
                        .containsExactlyElementsOf(colour.getValue().stream().sorted().toList());
                Frame profile = ask(client, port, "FT.PROFILE", "articles", "SEARCH", "QUERY",
                        "@colour:{" + colour.getKey() + "}").items().getLast();
                assertThat(profile.items().get(5).items().get(3).text()).as("port %d: FT.PROFILE for %s", port, colour.getKey())
                        .isEqualTo("" + colour.getValue().size());
            }
            Map<String, String> counts = new HashMap<>();
            List<Frame> groups = ask(client, port, "FT.AGGREGATE", "articles", "*", "GROUPBY", "1", "@colour", "REDUCE", "COUNT", "0", "AS",
                    "n").items();
            groups.subList(1, groups.size()).forEach(row -> counts.put(row.items().get(1).text(), row.items().get(3).text()));
            expected.forEach((colour, keys) -> assertThat(counts).as("port %d: groups", port).containsEntry(colour, "" + keys.size()));
            assertThat(counts).hasSameSizeAs(expected);
            assertThat(ask(client, port, "FT.SEARCH", "articles", "stone", "LIMIT", "0", "0").items().getFirst().text())
                    .as("port %d: a synonym", port).isEqualTo("" + CONSTANT);
            Frame corrected = ask(client, port, "FT.SPELLCHECK", "articles",
                    "nonee").items().getFirst().items().getLast().items().getFirst();
            assertThat(Double.parseDouble(corrected.items().getFirst().text())).as("port %d: the share of a similar word", port)
                    .isCloseTo((double) CONSTANT / all, within(1e-9));
        }
    }

    private static Frame ask(ClusterClient client, int port, String... request) throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        Frame reply = client.askNode(port, request);
        while (reply.isError() && System.nanoTime() - end < 0) {
            Pause.ms(10);
            reply = client.askNode(port, request);
        }
        assertThat(reply.isError()).as("port %d: %s: %s", port, String.join(" ", request), reply).isFalse();
        return reply;
    }
}
