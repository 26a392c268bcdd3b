package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.features.source.SourceFile;
import io.granary.node.features.source.WebService;
import io.granary.resp.Frame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A source loads missing keys, and gets the latest value of each changed key: docs/features/read-through-write-behind.md. */
final class Sources implements Feature {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int ROWS = 1000;

    private final Path folder = temporaryFolder();
    private final WebService service = new WebService();
    private final Progress change = new Progress("the number that is written to the source");
    private int row;
    private int loaded;

    private static Path temporaryFolder() {
        try {
            return Files.createTempDirectory("granary-sources");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public List<String> directives() {
        return List.of(SourceFile.in(folder,
                "source rows row:* " + service.url() + "row-{1} timeout 20",
                "source changes change:* " + service.url() + "{1} write behind"));
    }

    @Override
    public void begin(ClusterClient client) {
        IntStream.range(0, ROWS).forEach(i -> service.row("row-" + i, "value-" + i));
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::write, this::load);
    }

    private void write(ClusterClient client) throws IOException {
        assertThat(client.ask("SET", "change:number", Long.toString(change.next())).text()).isEqualTo("OK");
        change.confirm();
    }

    /** A source may fail for a moment, as an error says, but it never gives a client another row or none. */
    private void load(ClusterClient client) throws IOException {
        row = (row + 1) % ROWS;
        Frame value = client.ask("GET", "row:" + row);
        if (!value.isError()) {
            assertThat(value).as("row %d", row).isNotInstanceOf(Frame.Null.class);
            assertThat(value.text()).isEqualTo("value-" + row);
            loaded++;
        } else {
            assertThat(value.text()).startsWith("SOURCE rows ");
        }
    }

    @Override
    public void check(ClusterClient client) {
        assertThat(loaded).as("the rows that were loaded").isPositive();
        await().atMost(PATIENCE).untilAsserted(() -> change.check(Long.parseLong(service.rows().getOrDefault("number", "0"))));
        List<Long> history = service.history().stream().map(taken -> Long.parseLong(taken.substring(taken.indexOf('=') + 1))).toList();
        assertThat(history).isSorted();
    }

    @Override
    public void close() {
        service.close();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
