package io.granary.tools.sites;

import static io.granary.tools.sites.TwoSites.soon;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Clients that append growing numbers to some lists. They write to both sites all the time, so they see if both accept writes. */
final class ListWriters implements AutoCloseable {

    /** One key in each third of the slots. */
    private static final List<String> KEYS = List.of("b", "c", "a");
    private static final int PERIOD_MS = 20;
    private static final int ANSWER_MS = 3000;

    private record Write(String key, Site site, long number, long sentNanos, long acknowledgedNanos) {}

    private final List<Write> acknowledged = new CopyOnWriteArrayList<>();
    private final AtomicLong numbers = new AtomicLong();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean closed;

    ListWriters(Site... sites) {
        for (Site site : sites) {
            KEYS.forEach(key -> threads.add(Thread.ofPlatform().name("writer").start(() -> write(site, key))));
        }
    }

    private void write(Site site, String key) {
        List<SimulatedServer> servers = site.servers();
        for (int turn = 0; !closed; turn++) {
            try (Connection connection = site.connect(servers.get(turn % servers.size()).port()).timeoutMs(ANSWER_MS)) {
                String error = null;
                while (!closed && (error == null || error.startsWith("READONLY This site"))) {
                    error = append(connection, site, key);
                    Pause.ms(PERIOD_MS);
                }
            } catch (UncheckedIOException _) {
                Pause.ms(PERIOD_MS);
            }
        }
    }

    /** Returns the error, or null. */
    private @Nullable String append(Connection connection, Site site, String key) {
        long number = numbers.incrementAndGet();
        long sentNanos = Simulation.nowNanos();
        Frame reply = connection.ask("RPUSH", key, Long.toString(number));
        if (reply.isError()) {
            return reply.text();
        }
        acknowledged.add(new Write(key, site, number, sentNanos, Simulation.nowNanos()));
        return null;
    }

    /** Waits until a site has acknowledged a further write to each list. */
    void awaitWritesAt(Site site) {
        int known = acknowledged.size();
        soon(() -> assertThat(acknowledged.stream().skip(known).filter(write -> write.site() == site).map(Write::key).distinct())
                .as("the lists to which %s accepts writes", site).hasSameElementsAs(KEYS));
    }

    /** The longest time in which no site has acknowledged a write to some list. */
    Duration longestPause() {
        return Duration.ofNanos(KEYS.stream().map(this::writesTo).flatMapToLong(writes -> IntStream.range(1, writes.size())
                .mapToLong(i -> writes.get(i).acknowledgedNanos() - writes.get(i - 1).acknowledgedNanos())).max().orElseThrow());
    }

    private List<Write> writesTo(String key) {
        return acknowledged.stream().filter(write -> write.key().equals(key)).toList();
    }

    /** Checks that a site has each acknowledged write once, and that the writes have gone from one site to the other so many times. */
    void verify(Site active, int switches) {
        for (String key : KEYS) {
            List<Long> stored = active.reply(active.owner(Slot.of(key.getBytes(US_ASCII))).port(), "LRANGE", key, 0, -1).items().stream()
                    .map(item -> Long.valueOf(item.text())).toList();
            assertThat(stored).as("list %s", key).doesNotHaveDuplicates()
                    .containsSubsequence(writesTo(key).stream().map(Write::number).toList());
        }
        List<Write> inOrder = acknowledged.stream().sorted(Comparator.comparingLong(Write::sentNanos)).toList();
        assertThat(IntStream.range(1, inOrder.size()).filter(i -> inOrder.get(i).site() != inOrder.get(i - 1).site()).count())
                .as("how often the site that acknowledges writes has changed").isEqualTo(switches);
    }

    @Override
    public void close() {
        closed = true;
        soon(() -> assertThat(threads).noneMatch(Thread::isAlive));
    }
}
