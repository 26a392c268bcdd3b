package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.zstd.Documents;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Compression changes no data. In its plays, all nodes compress, so it meets the other features. An operator trains dictionaries, sets
 * others, and turns slots off, which their primary turns on again.
 */
final class CompressedValues implements ProductionFeature {

    private static final String PREFIX = "{a}compressed:";
    private static final int KEYS = 30;
    private static final int PAUSE_MS_MAX = 1500;
    /** A training takes much real time. */
    private static final int CHANGES_PER_TRAINING = 8;

    private final Documents documents = new Documents(1);

    @Override
    public List<String> directives() {
        return List.of("--compression", "yes", "--rdbcompression", "zstd", "--repl-compression", "zstd");
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        for (int i = 0; i < KEYS; i++) {
            client.ask("SET", PREFIX + i, documents.text(i), "NX");
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::changeDictionary);
    }

    /** Replicas refuse these requests. */
    private void changeDictionary(ClusterClient client) throws IOException {
        Pause.ms(Load.random(PAUSE_MS_MAX));
        client.askNode(client.anyPort(), switch (Load.random(CHANGES_PER_TRAINING)) {
            case 0 -> Load.words("COMPRESSION TRAIN");
            case 1 -> Load.words("COMPRESSION SLOTS 0-16383 OFF");
            default -> new String[] {"COMPRESSION", "SLOTS", "0-16383", "DICTIONARY", documents.text(Load.random(KEYS))};
        });
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        // without a quorum, the first writes may be lost
        begin(client);
        for (int i = 0; i < KEYS; i++) {
            assertThat(client.ask("GET", PREFIX + i).text()).isEqualTo(documents.text(i));
        }
        await().pollInterval(Duration.ofMillis(500)).untilAsserted(() ->
                assertThat(Long.parseLong(client.askFor(PREFIX, "MEMORY", "USAGE", PREFIX + 0).text())).isLessThan(Documents.BYTES));
    }
}
