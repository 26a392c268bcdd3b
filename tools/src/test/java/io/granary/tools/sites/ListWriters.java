package io.granary.tools.sites;

import static io.granary.tools.sites.TwoSites.soon;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.WriteHistory.Ack;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Clients that append growing numbers to some lists. They write to both sites all the time, so they see if both accept writes. */
final class ListWriters implements AutoCloseable {

    /** One key in each third of the slots. */
    private static final List<String> KEYS = List.of("b", "c", "a");
    private static final int PERIOD_MS = 20;
    private static final int ANSWER_MS = 3000;

    private record Write(String key, String number) {}

    private final WriteHistory<Write> history = new WriteHistory<>();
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
        Write write = new Write(key, Long.toString(numbers.incrementAndGet()));
        long sentNanos = Simulation.nowNanos();
        Frame reply;
        try {
            reply = connection.ask("RPUSH", key, write.number());
        } catch (UncheckedIOException failure) {
            history.uncertain(write);
            throw failure;
        }
        if (reply.isError()) {
            history.uncertain(write);
            return reply.text();
        }
        history.acknowledge(write, site, sentNanos, Simulation.nowNanos());
        return null;
    }

    /** Waits until a site has acknowledged a further write to each list. */
    void awaitWritesAt(Site site) {
        int known = history.count();
        soon(() -> assertThat(history.acks().stream().skip(known).filter(ack -> site.equals(ack.server())).map(ack -> ack.write().key()))
                .as("the lists to which %s accepts writes", site).hasSameElementsAs(KEYS));
    }

    /** The longest time in which no site has acknowledged a write to some list. */
    Duration longestPause() {
        return Duration.ofNanos(KEYS.stream().map(key -> writesTo(key).acks()).flatMapToLong(writes -> IntStream.range(1, writes.size())
                .mapToLong(i -> writes.get(i).nanos() - writes.get(i - 1).nanos())).max().orElseThrow());
    }

    private WriteHistory<Write> writesTo(String key) {
        return history.requiring(ack -> ack.write().key().equals(key));
    }

    /** Checks that a site has each acknowledged write once, and that the writes have gone from one site to the other so many times. */
    void verify(Site active, int switches) {
        for (String key : KEYS) {
            List<Write> stored = active.reply(active.owner(Slot.of(key.getBytes(US_ASCII))).port(), "LRANGE", key, 0, -1).items().stream()
                    .map(item -> new Write(key, item.text())).toList();
            assertThat(writesTo(key).checkList(stored)).isEmpty();
        }
        List<?> sites = history.acks().stream().sorted(Comparator.comparingLong(Ack::sentNanos)).map(Ack::server).toList();
        assertThat(IntStream.range(1, sites.size()).filter(i -> !sites.get(i).equals(sites.get(i - 1))).count())
                .as("how often the site that acknowledges writes has changed").isEqualTo(switches);
    }

    @Override
    public void close() {
        closed = true;
        soon(() -> assertThat(threads).noneMatch(Thread::isAlive));
    }
}
