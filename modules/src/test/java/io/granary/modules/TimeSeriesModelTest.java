package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random commands on a time series with a compaction rule give the results of a sorted map. */
@Tag("seeded")
@Tag("system")
class TimeSeriesModelTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int STEPS = 1500;
    private static final int BUCKET = 50;

    private final NavigableMap<Long, Double> model = new TreeMap<>();
    private final InProcess server = InProcess.withDeepTrees(WithModules.TABLES, NOW_MS);
    private long retention;

    @AfterEach
    void close() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void samplesAndCompactionsFollowTheModel(boolean expiring) {
        for (long seed : Seeds.of(1, 50)) {
            Random random = new Random(seed);
            model.clear();
            retention = 0;
            List.of("FLUSHALL", "TS.CREATE raw DUPLICATE_POLICY LAST", "TS.CREATE counts",
                    "TS.CREATERULE raw counts AGGREGATION countall 50")
                    .forEach(server::prepare);
            if (expiring) {
                server.prepare("TS.DELETERULE raw counts");
            }
            for (int step = 0; step < STEPS; step++) {
                change(random, expiring);
                long from = random.nextLong(last() + 1);
                checkRange(from, from + random.nextInt(300), seed);
                if (step % 100 == 0) {
                    checkAll(expiring, seed);
                }
            }
            add(Long.MAX_VALUE, -0.0);
            checkAll(expiring, seed);
        }
    }

    private long last() {
        return model.isEmpty() ? 0 : model.lastKey();
    }

    private long retainedFrom() {
        return retention == 0 ? 0 : last() - retention;
    }

    private void change(Random random, boolean expiring) {
        int choice = random.nextInt(100);
        if (choice < 65) {
            // runs of one kind fill blocks with each scale
            int kind = random.nextInt(5);
            for (int i = random.nextInt(20) == 0 ? 200 : 1; i > 0; i--) {
                add(last() + 1 + random.nextInt(random.nextInt(50) == 0 ? 5000 : 10), value(random, kind));
            }
        } else if (choice < 96) {
            add(random.nextLong(last() + 1), value(random, random.nextInt(5)));
        } else if (choice < 99 || !expiring) {
            long from = random.nextLong(last() + 1);
            long to = from + random.nextInt(random.nextInt(8) == 0 ? 20_000 : 200);
            SortedMap<Long, Double> deleted = model.subMap(from, to + 1);
            assertThat(server.ask("TS.DEL raw " + from + " " + to).text()).isEqualTo(Integer.toString(deleted.size()));
            deleted.clear();
        } else {
            retention = random.nextInt(4) * 10_000L;
            server.prepare("TS.ALTER raw RETENTION " + retention);
            model.headMap(retainedFrom()).clear();
        }
    }

    private static double value(Random random, int kind) {
        return switch (kind) {
            case 0 -> random.nextInt(100);
            case 1 -> random.nextInt(1000) / 10.0;
            case 2 -> random.nextInt(100_000) / 1000.0;
            case 3 -> random.nextGaussian() * Math.pow(10, random.nextInt(40) - 20);
            default -> List.of(Double.NaN, -0.0, Double.MAX_VALUE, Double.MIN_VALUE).get(random.nextInt(4));
        };
    }

    private void add(long timestamp, double value) {
        Frame reply = server.ask("TS.ADD raw " + timestamp + " " + value);
        assertThat(reply.isError()).as("%s", reply).isEqualTo(timestamp < retainedFrom());
        // with the policy LAST, a sample equal to the latest one is ignored, and NaN replaces no number
        boolean ignored = !model.isEmpty() && timestamp == last() && model.lastEntry().getValue() == value;
        if (!reply.isError() && !ignored) {
            model.merge(timestamp, value, (old, added) -> added.isNaN() ? old : added);
            model.headMap(retainedFrom()).clear();
        }
    }

    private void checkRange(long from, long to, long seed) {
        NavigableMap<Long, Double> expected = model.subMap(from, true, to, true);
        assertThat(rows("TS.RANGE raw " + from + " " + to)).as("seed %d", seed).isEqualTo(List.copyOf(expected.entrySet()));
        assertThat(rows("TS.REVRANGE raw " + from + " " + to)).as("seed %d", seed).isEqualTo(List.copyOf(expected.reversed().entrySet()));
    }

    private void checkAll(boolean expiring, long seed) {
        checkRange(0, Long.MAX_VALUE, seed);
        assertThat(server.ask("TS.INFO raw").items().get(1).text()).isEqualTo(Integer.toString(model.size()));
        SlotStore store = server.keyspace().store(0, 0);
        long record = store.find("raw".getBytes(StandardCharsets.US_ASCII));
        assertThat(ValueCheck.isIntact(server.kinds().of(store, record), store, record)).as("seed %d", seed).isTrue();
        NavigableMap<Long, Double> counts = new TreeMap<>();
        model.keySet().forEach(timestamp -> counts.merge(timestamp - timestamp % BUCKET, 1.0, Double::sum));
        assertThat(rows("TS.RANGE raw - + AGGREGATION countall 50")).as("seed %d", seed).isEqualTo(List.copyOf(counts.entrySet()));
        if (!expiring) {
            assertThat(rows("TS.RANGE counts - + LATEST")).as("seed %d", seed).isEqualTo(List.copyOf(counts.entrySet()));
        }
    }

    private List<Map.Entry<Long, Double>> rows(String request) {
        return server.ask(request).items().stream()
                .map(row -> Map.entry(Long.parseLong(row.items().getFirst().text()), Double.parseDouble(row.items().getLast().text())))
                .toList();
    }
}
