package io.granary.tools.sites;

import static io.granary.tools.sites.TwoSites.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.WriteHistory.Ack;
import io.granary.node.kit.Writer;
import io.granary.resp.Frame;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Clients that append growing numbers to some lists. They write to both sites all the time, so they see if both accept writes. */
final class ListWriters implements AutoCloseable {

    /** One key in each third of the slots. */
    private static final List<String> KEYS = List.of("b", "c", "a");
    private static final long PACE_NANOS = 20_000_000;
    private static final int ANSWER_MS = 3000;

    private final Map<Object, Site> siteOfPort = new HashMap<>();
    private final List<Writer> writers = KEYS.stream().map(key -> new Writer(PACE_NANOS, number -> List.of("RPUSH", key, number))
            .leavingNodeAfter(error -> !error.startsWith("READONLY This site"))).toList();

    ListWriters(Site... sites) {
        for (Site site : sites) {
            List<Integer> ports = site.servers().stream().map(SimulatedServer::port).toList();
            ports.forEach(port -> siteOfPort.put(port, site));
            writers.forEach(writer -> writer.start(ClusterConnection.to(ports, port -> site.connect(port).timeoutMs(ANSWER_MS))));
        }
    }

    /** Waits until a site has acknowledged a further write to each list. */
    void awaitWritesAt(Site site) {
        long now = System.nanoTime();
        soon(() -> assertThat(acksOfEachList()).as("%s accepts writes to each list", site)
                .allMatch(acks -> acks.stream().anyMatch(ack -> ack.nanos() - now > 0 && site.equals(siteOfPort.get(ack.server())))));
    }

    /** The longest time in which no site has acknowledged a write to some list. */
    Duration longestPause() {
        return Duration.ofNanos(acksOfEachList().flatMapToLong(acks -> IntStream.range(1, acks.size())
                .mapToLong(i -> acks.get(i).nanos() - acks.get(i - 1).nanos())).max().orElseThrow());
    }

    private Stream<List<Ack<Integer>>> acksOfEachList() {
        return writers.stream().map(writer -> writer.history().acks());
    }

    /** Checks that a site has each acknowledged write once, and that the writes have gone from one site to the other so many times. */
    void verify(Site active, int switches) {
        for (Writer writer : writers) {
            Frame list = active.reply(active.owner(ClusterConnection.slotOf(writer.key(0))).port(), "LRANGE", writer.key(0), 0, -1);
            assertThat(writer.history().checkList(Writer.numbers(list))).isEmpty();
        }
        List<Site> sites = acksOfEachList().flatMap(List::stream).sorted(Comparator.comparingLong(Ack::sentNanos))
                .map(ack -> siteOfPort.get(ack.server())).toList();
        assertThat(IntStream.range(1, sites.size()).filter(i -> !sites.get(i).equals(sites.get(i - 1))).count())
                .as("how often the site that acknowledges writes has changed").isEqualTo(switches);
    }

    @Override
    public void close() {
        writers.forEach(Writer::stop);
    }
}
