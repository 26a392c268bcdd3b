package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A full cache stays within its limit and takes no job from a queue: docs/features/memory-groups.md. */
final class MemoryGroups implements Feature {

    private static final int LIMIT = 200_000;
    private static final int ENTRY = 5000;
    private static final Pattern USED = Pattern.compile("memory_group_cache:keys=\\d+,bytes=(\\d+)");

    private final Progress jobs = new Progress("the jobs");
    private final Progress entries = new Progress("the entries of the cache");
    private final String entry = "x".repeat(ENTRY);

    @Override
    public List<String> directives() {
        return List.of("--memory-group",
                "cache pattern cache:* limit " + LIMIT + " policy allkeys-lru ; queue pattern queue:* limit 10mb policy noeviction");
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::push, this::cache);
    }

    private void push(ClusterClient client) throws IOException {
        assertThat(client.ask("SET", "queue:" + jobs.next(), "job").text()).isEqualTo("OK");
        jobs.confirm();
    }

    private void cache(ClusterClient client) throws IOException {
        assertThat(client.ask("SET", "cache:" + entries.next(), entry).text()).isEqualTo("OK");
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (long job : jobs.each()) {
            assertThat(client.ask("GET", "queue:" + job)).as("job %d", job).isNotInstanceOf(Frame.Null.class);
        }
        for (int port : client.ports()) {
            // A write evicts only for a moment, and a moved slot brings keys. Housekeeping evicts the rest.
            await().pollInSameThread().pollDelay(Duration.ZERO).untilAsserted(() -> {
                Matcher used = USED.matcher(client.askNode(port, "INFO", "memory").text());
                assertThat(used.find()).isTrue();
                assertThat(Integer.parseInt(used.group(1))).as("the cache of node %d", port).isLessThan(LIMIT + 2 * ENTRY);
            });
        }
    }
}
