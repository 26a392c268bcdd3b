package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * An index over all slots has each key exactly once, also while slots move and primaries fail, and every node finds the same:
 * docs/features/search.md. Some keys never change, so every search has to find all of them.
 */
final class ClusterSearch implements Feature {

    private static final int KEYS = 100;
    private static final int COLOURS = 5;
    /** What a search may answer while a shard has no node that serves it. */
    private static final List<String> UNAVAILABLE = List.of("CLUSTERDOWN", "LOADING", "MASTERDOWN", "UNCONFIRMED", "Timeout limit");
    private static final long PATIENCE_SECONDS = 30;

    @Override
    public void begin(ClusterClient client) throws IOException {
        Frame reply = client.askNode(
                client.ports().getFirst(), "FT.CREATE", "documents", "PREFIX", "2", "changing:", "constant:", "SCHEMA", "colour", "TAG");
        assertThat(reply.text()).isEqualTo("OK");
        for (int i = 0; i < KEYS; i++) {
            client.ask("HSET", "constant:" + i, "colour", "none");
            client.ask("HSET", "changing:" + i, "colour", "c0");
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(ClusterSearch::change, ClusterSearch::findConstant);
    }

    private static void change(ClusterClient client) throws IOException {
        String key = "changing:" + ThreadLocalRandom.current().nextInt(KEYS);
        if (ThreadLocalRandom.current().nextInt(COLOURS) == 0) {
            client.ask("DEL", key);
        } else {
            client.ask("HSET", key, "colour", "c" + ThreadLocalRandom.current().nextInt(COLOURS));
        }
    }

    private static void findConstant(ClusterClient client) throws IOException {
        Frame found = search(client, client.anyPort(), "none");
        if (found.isError()) {
            assertThat(UNAVAILABLE).as(found.text()).anyMatch(found.text()::startsWith);
            Pause.ms(1);
            return;
        }
        assertThat(names(found)).as("the keys that never change").hasSize(KEYS);
        assertThat(found.items().getFirst().text()).isEqualTo(Integer.toString(KEYS));
    }

    private static Frame search(ClusterClient client, int port, String colour) throws IOException {
        return client.askNode(port, "FT.SEARCH", "documents", "@colour:{" + colour + "}", "NOCONTENT", "LIMIT", "0", "1000");
    }

    /** The keys of a reply, with those that it has twice. */
    private static List<String> names(Frame found) {
        return found.items().subList(1, found.items().size()).stream().map(Frame::text).sorted().toList();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        List<Set<String>> expected = new ArrayList<>();
        for (int i = 0; i < COLOURS; i++) {
            expected.add(new TreeSet<>());
        }
        for (int i = 0; i < KEYS; i++) {
            Frame colour = client.ask("HGET", "changing:" + i, "colour");
            if (colour instanceof Frame.Bulk) {
                expected.get(Integer.parseInt(colour.text().substring(1))).add("changing:" + i);
            }
        }
        for (int port : client.ports()) {
            for (int i = 0; i < COLOURS; i++) {
                Frame found = search(client, port, "c" + i);
                long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
                while (found.isError() && System.nanoTime() - end < 0) {
                    Pause.ms(10);
                    found = search(client, port, "c" + i);
                }
                assertThat(found.isError()).as(found.toString()).isFalse();
                assertThat(names(found)).as("port %d: the documents with colour c%d", port, i).containsExactlyElementsOf(expected.get(i));
            }
        }
    }
}
