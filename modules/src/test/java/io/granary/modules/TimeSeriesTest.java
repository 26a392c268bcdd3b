package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.keyspace.KeyTerms;
import io.granary.slots.memory.Heap;
import io.granary.slots.transcript.InProcess;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What time series take in memory, and what replicas get. The transcript has the replies of the commands. */
class TimeSeriesTest {

    private static final long NOW_MS = 1_700_000_000_000L;

    private final InProcess server = WithModules.server(false, NOW_MS);
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        server.close();
    }

    private void fill(String key, int samples, IntToDoubleFunction values) {
        for (int first = 0; first < samples; first += 60) {
            server.prepare("TS.MADD" + IntStream.range(first, first + 60)
                    .mapToObj(i -> " " + key + " " + (NOW_MS + 10_000L * i) + " " + values.applyAsDouble(i)).collect(Collectors.joining()));
        }
    }

    @Test
    @Tag("system")
    void aSmallSeriesTakes450BytesWithItsIndexEntries() {
        int count = 1000;
        long empty = server.keyspace().usedMemory();
        for (int i = 0; i < count; i++) {
            server.prepare("TS.CREATE requests:%d LABELS metric requests host host-%<d region region-%d".formatted(i, i % 8));
            fill("requests:" + i, 60, counter());
        }
        assertThat((server.keyspace().usedMemory() - empty) / count).isLessThanOrEqualTo(450);
        IntStream.range(0, count).forEach(i -> server.prepare((i % 2 == 0 ? "DEL requests:%d" : "SET requests:%d x").formatted(i)));
        assertThat(server.keyspace().terms(0).count(KeyTerms.ANY)).isZero();
    }

    private IntToDoubleFunction counter() {
        long[] sum = {0};
        return _ -> sum[0] += random.nextInt(10);
    }

    @Test
    @Tag("system")
    void aSampleOfALongSeriesTakesFewBytes() {
        long[] tenths = {200};
        assertThat(bytesOfSample(_ -> 1)).isLessThan(0.33);
        assertThat(bytesOfSample(counter())).isLessThan(1.87);
        assertThat(bytesOfSample(_ -> (tenths[0] += random.nextInt(3) - 1) / 10.0)).isLessThan(1.5);
        assertThat(bytesOfSample(_ -> random.nextDouble())).isLessThan(8.36);
    }

    private double bytesOfSample(IntToDoubleFunction values) {
        int samples = 60_000;
        List.of("DEL long", "TS.CREATE long").forEach(server::prepare);
        fill("long", samples, values);
        return Double.parseDouble(server.ask("TS.INFO long").items().get(3).text()) / samples;
    }

    @Test
    void retentionFreesTheMemoryOfExpiredSamples() {
        server.prepare("TS.CREATE recent RETENTION 600000");
        fill("recent", 6000, _ -> random.nextDouble());
        assertThat(Long.parseLong(server.ask("TS.INFO recent").items().get(3).text())).isLessThan(2500);
    }

    /** A blocked client runs the same check after each write. */
    @Test
    @Tag("system")
    void aReadThatLacksSamplesDoesNotDecodeThem() {
        int samples = 60_000;
        server.prepare("TS.CREATE long");
        fill("long", samples, _ -> random.nextDouble());
        String read = "TS.READ long " + (NOW_MS + 1) + " BLOCK 0 ";
        assertThat(server.ask(read + (samples - 1)).items()).hasSize(samples - 1);
        Runnable waits = () -> assertThatThrownBy(() -> server.prepare(read + samples)).hasMessageContaining("is not allowed");
        // the first run loads classes
        waits.run();

        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        waits.run();
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).as("less than a byte per sample").isLessThan(samples);
    }

    /** Queries scan a database whose index is incomplete. */
    @Test
    @Tag("system")
    void aSeriesThatIsMissingInItsIndexMakesTheIndexOfItsNextDatabaseIncomplete() {
        Heap ofKeys = server.keyspace().store(0, 0).heap();
        Heap ofIndex = ofKeys.memory().fixedHeap();
        server.prepare("TS.CREATE a");
        long room = ofKeys.allocate(1 << 20);
        List<Long> ballast = Ballast.takeAll(ofIndex);
        ofKeys.free(room);
        server.prepare("TS.ALTER a LABELS" + IntStream.range(0, 30_000).mapToObj(i -> " l" + i + " v").collect(Collectors.joining()));
        ballast.forEach(ofIndex::free);
        assertThat(server.keyspace().terms(0).isComplete()).isFalse();

        server.prepare("MOVE a 1");
        assertThat(server.keyspace().terms(1).isComplete()).isFalse();
    }

    @Test
    void replicasGetTheTimeAndTheDefaultsOfThePrimary() {
        CallSettings usual = CallSettings.DEFAULT;
        TimeSeriesSettings defaults = new TimeSeriesSettings(
                7, 128, false, "sum", 1, 0.5, Objects.requireNonNull(TimeSeriesSettings.Compaction.parse("avg:1M:1d:5s")));
        server.settings(new CallSettings(usual.policy(), 0, 1, 10, usual.stringBytesMax(), usual.expiredKeys(), false, false,
                usual.limits(), false, usual.search(), defaults, usual.filters()));
        server.record();
        assertThat(effectsOf("TS.ADD a * 1 LABELS l v")).containsExactly(
                "TS.CREATE a RETENTION 7 CHUNK_SIZE 128 ENCODING COMPRESSED DUPLICATE_POLICY SUM IGNORE 1 0.5 LABELS l v",
                "TS.CREATE a_AVG_60000_5000 RETENTION 86400000 CHUNK_SIZE 128 ENCODING COMPRESSED DUPLICATE_POLICY SUM IGNORE 0 0.0 "
                        + "LABELS l v aggregation AVG time_bucket 60000",
                "TS.CREATERULE a a_AVG_60000_5000 AGGREGATION AVG 60000 5000",
                "TS.ADD a " + NOW_MS + " 1 ON_DUPLICATE SUM");
        server.advance(1);
        assertThat(effectsOf("TS.INCRBY a 2")).containsExactly("TS.INCRBY a 2 TIMESTAMP " + (NOW_MS + 1));
    }

    @Test
    void replicasGetOnlyAcceptedSamples() {
        server.prepare("TS.CREATE a");
        server.record();
        assertThat(effectsOf("TS.MADD a 1 1 a 2 2")).containsExactly("TS.MADD a 1 1 a 2 2");
        assertThat(effectsOf("TS.MADD a 3 3 a 1 9 a 4 4")).containsExactly("TS.MADD a 3 3", "TS.ADD a 4 4 ON_DUPLICATE BLOCK");
    }

    @Test
    void replicasDeleteAnExpiredDestinationBeforeTheWrite() {
        List.of("TS.ADD a 1 1", "TS.CREATE b", "TS.CREATERULE a b AGGREGATION sum 10", "TS.ADD a 2 1", "PEXPIRE b 5")
                .forEach(server::prepare);
        server.advance(10);
        server.record();
        assertThat(effectsOf("TS.ADD a 10 1")).containsExactly("DEL b", "TS.ADD a 10 1");
    }

    private List<String> effectsOf(String request) {
        server.ask(request);
        return server.effects().stream().map(words -> String.join(" ", words)).filter(line -> !line.matches("MULTI|EXEC|SELECT.*"))
                .toList();
    }
}
