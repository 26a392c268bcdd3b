package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** A search sees every write before it, and finds exactly the keys that have the value: docs/features/search.md. */
final class Search extends StandaloneFeature {

    private static final int KEYS = 200;
    private static final int COLOURS = 5;
    /** Two components whose bytes are letters. */
    private static final String VECTOR = "aaaabbbb";

    private final AtomicLong versions = new AtomicLong();

    Search(int port) {
        super(port);
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        Frame reply = ask(client, 0, "FT.CREATE", "index", "PREFIX", "1", "doc:", "SCHEMA", "colour", "TAG", "version", "NUMERIC",
                "vector", "VECTOR", "HNSW", "6", "TYPE", "FLOAT32", "DIM", "2", "DISTANCE_METRIC", "COSINE");
        assertThat(reply.text()).isEqualTo("OK");
    }

    @Override
    public List<Worker> workers() {
        return List.of(client -> write(client, "doc:a"), client -> write(client, "doc:b"));
    }

    /** Writes a key that no other worker writes, or only its number, and finds it by its new value. */
    private void write(ClusterClient client, String prefix) throws IOException {
        String key = prefix + ThreadLocalRandom.current().nextInt(KEYS);
        String version = Long.toString(versions.incrementAndGet());
        String colour = "c" + ThreadLocalRandom.current().nextInt(COLOURS);
        boolean whole = ThreadLocalRandom.current().nextBoolean();
        Frame written = whole
                ? ask(client, 0, "HSET", key, "colour", colour, "version", version, "vector", VECTOR)
                : ask(client, 0, "HSET", key, "version", version);
        if (written.isError()) {
            return;
        }
        Frame found = ask(client, 0, "FT.SEARCH", "index", "@version:[" + version + " " + version + "]", "RETURN", "1", "colour");
        if (found.isError()) {
            assertThat(found.text()).doesNotContain("index");
            return;
        }
        assertThat(found.items()).as("%s with version %s: %s", key, version, found).hasSize(3);
        assertThat(found.items().get(1).text()).isEqualTo(key);
        if (whole) {
            assertThat(found.items().get(2).items().get(1).text()).isEqualTo(colour);
        }
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        Set<String> keys = texts(ask(client, 0, "KEYS", "doc:*"));
        assertThat(keys).as("the documents").isNotEmpty();
        for (int i = 0; i < COLOURS; i++) {
            String colour = "c" + i;
            Set<String> expected = new TreeSet<>();
            for (String key : keys) {
                if (ask(client, 0, "HGET", key, "colour") instanceof Frame.Bulk present && present.text().equals(colour)) {
                    expected.add(key);
                }
            }
            for (String query : List.of("@colour:{" + colour + "}", "(@colour:{" + colour + "})=>[KNN 1000 @vector $v]")) {
                Frame found = ask(client, 0, "FT.SEARCH", "index", query, "NOCONTENT", "LIMIT", "0", "1000", "PARAMS", "2", "v", VECTOR,
                        "DIALECT", "2");
                Set<String> names = texts(found);
                names.remove(Integer.toString(expected.size()));
                assertThat(names).as("the documents that %s finds", query).isEqualTo(expected);
            }
        }
    }

    private static Set<String> texts(Frame reply) {
        return reply.items().stream().map(Frame::text).collect(Collectors.toCollection(TreeSet::new));
    }
}
