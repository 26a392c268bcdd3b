package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.memory.Heap;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Large Cuckoo filters, Count-Min sketches, Top-K lists and t-digests, and their replicas. */
class SketchesTest {

    private static final int BATCH = 500;
    private static final int PAGE_BYTES = 1 << 12;

    private final InProcess primary = WithModules.server(false, 0);
    private final InProcess replica = WithModules.server(false, 0);

    SketchesTest() {
        primary.record();
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
    }

    @AfterEach
    void close() {
        primary.close();
        replica.close();
    }

    private static String words(int from, int count, IntFunction<Object> word) {
        return IntStream.range(from, from + count).mapToObj(i -> " " + word.apply(i)).collect(Collectors.joining());
    }

    private List<String> texts(String request) {
        return primary.ask(request).items().stream().map(Frame::text).toList();
    }

    /** Lets the replica repeat the changes of the primary. Returns their commands, without MULTI and EXEC. */
    private List<String> replicate() {
        List<List<String>> effects = primary.effects().stream().filter(request -> request.size() > 1).toList();
        for (List<String> request : effects) {
            Frame reply = replica.ask(request.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList());
            assertThat(reply.isError()).as("%s: %s", request.getFirst(), reply).isFalse();
        }
        assertThat(replica.digests(0)).isEqualTo(primary.digests(0));
        return effects.stream().map(List::getFirst).toList();
    }

    /** The expected replies are those of Redis 8.8 with RedisBloom. */
    @Test
    @Tag("system")
    void manyItemsGiveTheAnswersOfRedis() {
        List.of("CF.RESERVE cf 6000 EXPANSION 2", "CMS.INITBYDIM cms 3000 3", "TOPK.RESERVE topk 600 900 3 1",
                "TDIGEST.CREATE td COMPRESSION 200").forEach(primary::prepare);
        for (int from = 0; from < 40 * BATCH; from += BATCH) {
            int batches = from / BATCH + 1;
            primary.prepare("CF.INSERT cf ITEMS" + words(from, BATCH, i -> i));
            primary.prepare("CMS.INCRBY cms" + words(from, BATCH, i -> scattered(i) + " 1"));
            primary.prepare("TOPK.ADD topk" + words(from, BATCH, i -> scattered(i) % batches * scattered(i) % 2000));
            primary.prepare("TDIGEST.ADD td" + words(from, BATCH, SketchesTest::scattered));
        }
        assertThat(primary.ask("CF.DEBUG cf").text()).contains("items:20000 deletes:0 filters:3");
        assertThat(texts("CF.MEXISTS cf" + words(0, 40 * BATCH, i -> i))).containsOnly("1");
        assertThat(texts("CMS.QUERY cms 1 2 3 4 9")).containsExactly("9", "0", "8", "5", "9");
        assertThat(texts("TOPK.LIST topk WITHCOUNT")).startsWith("0", "2186", "1216", "43", "900", "42", "1200", "41", "544", "37");
        assertThat(texts("TDIGEST.QUANTILE td 0.001 0.5 0.999")).containsExactly("8.625", "4974.257115955153", "9962.1");
        replicate();
    }

    private static int scattered(int i) {
        return i * i % 9973;
    }

    /** Every second item is one of five. With the default of 8 buckets in a row, they have to win their buckets by chance. */
    @Test
    @Tag("system")
    void frequentItemsWinTheirBucketsWithTheSameChanceOnAReplica() {
        primary.prepare("TOPK.RESERVE k 5");
        replica.call().random().nextLong();
        primary.prepare("TOPK.ADD k" + words(0, 20, i -> "early" + i).repeat(5));
        primary.prepare("TOPK.ADD k" + words(0, 10 * BATCH, i -> i % 2 == 0 ? "rare" + i : "frequent" + i % 5));
        assertThat(texts("TOPK.LIST k")).hasSize(5).allMatch(item -> item.startsWith("frequent"));
        replicate();
    }

    @Test
    void aReplicaGetsTheResultOfEachMerge() {
        primary.prepare("TDIGEST.CREATE k COMPRESSION 10");
        primary.prepare("PEXPIREAT k 5000");
        primary.prepare("TDIGEST.ADD k" + words(0, 60, i -> i));
        assertThat(replicate()).containsExactly("TDIGEST.CREATE", "PEXPIREAT", "TDIGEST.ADD");

        // as a snapshot does, which the replica loads
        replica.settings(CallSettings.DEFAULT);
        replica.ask("TDIGEST.QUANTILE k 0.5");
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        primary.prepare("TDIGEST.ADD k" + words(0, 20, i -> i));
        assertThat(replicate()).containsExactly("TDIGEST.LOADVALUE");

        primary.ask("TDIGEST.QUANTILE k 0.5");
        primary.ask("TDIGEST.QUANTILE k 0.5");
        assertThat(replicate()).containsExactly("TDIGEST.LOADVALUE");

        primary.prepare("TDIGEST.ADD k 1");
        primary.prepare("TDIGEST.MERGE sum 1 k");
        assertThat(replicate()).containsExactly("TDIGEST.ADD", "TDIGEST.LOADVALUE", "TDIGEST.MERGE");
        assertThat(replica.ask("PEXPIRETIME k").text()).isEqualTo("5000");
    }

    @Test
    void aNodeThatMayNotWriteMergesACopy() {
        primary.prepare("TDIGEST.CREATE k");
        primary.prepare("TDIGEST.ADD k 3 1 2");
        replicate();
        Frame before = primary.ask("TDIGEST.INFO k");
        primary.settings(CallSettings.DEFAULT.with(ExpiredKeys.HIDDEN));
        assertThat(texts("TDIGEST.QUANTILE k 0.5")).containsExactly("2");
        assertThat(primary.ask("TDIGEST.INFO k")).isEqualTo(before);
        assertThat(replicate()).isEmpty();
    }

    /** Equal means make the sides of a quicksort as unequal as they can be. */
    @Test
    @Tag("system")
    void theStackIsDeepEnoughForManyEqualObservations() {
        primary.prepare("TDIGEST.CREATE k COMPRESSION 10000");
        primary.prepare("TDIGEST.ADD k" + " 1".repeat(16_000));
        assertThat(texts("TDIGEST.QUANTILE k 0.5")).containsExactly("1");
    }

    /** During a snapshot, every change needs memory. The command gets more and more of it, until it can do everything. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "CF.RESERVE k 16384 BUCKETSIZE 1 MAXITERATIONS 500 | CF.INSERT k ITEMS | %d     | 8000",
        "CF.RESERVE k 16384                                | CF.INSERT k ITEMS | %d     | 20000",
        "CMS.INITBYDIM k 3000 3                            | CMS.INCRBY k      | %d 1   | 10",
        "TOPK.RESERVE k 20 2000 3 0.9                      | TOPK.INCRBY k     | %d 7   | 10",
        "TDIGEST.CREATE k COMPRESSION 250                  | TDIGEST.ADD k     | %d     | 900"})
    @Tag("system")
    void aReplicaGetsWhatWasPossibleBeforeMemoryRanOut(String creation, String command, String item, int before) {
        primary.prepare(creation);
        primary.prepare(command + words(0, before, item::formatted));
        replicate();
        List<Boolean> failures = new ArrayList<>();
        for (int pages = 0; failures.isEmpty() || failures.getLast(); pages = 2 * pages + 1) {
            SnapshotWalk snapshot = primary.keyspace().snapshot(SlotSet.ALL, (_, _, _, _) -> { });
            snapshot.begin(() -> { });
            // The snapshot ends if there is no memory for the first change.
            primary.prepare(command + words(pages, 1, item::formatted));
            Heap heap = primary.keyspace().store(0, 0).heap();
            List<Long> room = IntStream.range(0, pages).mapToObj(_ -> heap.allocate(PAGE_BYTES)).toList();
            List<Long> ballast = Ballast.takeAll(heap);
            room.forEach(heap::free);
            Frame reply = primary.ask(command + words(before + pages * BATCH, BATCH, item::formatted));
            ballast.forEach(heap::free);
            snapshot.abort();
            failures.add(reply.isError() || reply.toString().contains("-1"));
            replicate();
        }
        assertThat(failures).contains(true);
    }
}
