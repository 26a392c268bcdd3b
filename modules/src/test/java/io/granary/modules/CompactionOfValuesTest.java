package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.Compaction;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.Heap;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compaction moves the values of each type, and no command or snapshot notices it. Freed memory is poisoned. */
@Tag("system")
class CompactionOfValuesTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int KEYS = 3;
    private static final int ELEMENTS = 400;
    private static final int OPERATIONS = Tier.size(1_000, 30_000);
    private static final int SLAB_BYTES = 1 << 14;
    private static final int LARGEST_CELL = 1 << 14;

    /**
     * The requests for a type. In them, @ stands for the key, # for the number of an element, and ~ for a text whose length depends on it.
     *
     * @param first creates the value; empty if {@code add} does
     */
    private record Type(String first, String add, String remove, String read) {

        @Override
        public String toString() {
            return add;
        }
    }

    static Stream<Type> types() {
        return Stream.of(
                new Type("", "SET @:# ~", "DEL @:#", "GET @:#"),
                new Type("", "SET @:# ~; BLESS SET @:# NO-EVICT", "DEL @:#", "BLESS GET @:#"),
                new Type("", "RPUSH @:# a b c; LIMIT @:# MAXLEN 4", "DEL @:#", "LLEN @:#"),
                new Type("", "HSETEX @:# PXAT 1800000000000 FIELDS 1 f ~", "DEL @:#", "HGETALL @:#"),
                new Type("", "XADD @:# * f ~", "DEL @:#", "XRANGE @:# - +"),
                new Type("", "HSET @ f#~ ~", "HDEL @ f#~", "HGET @ f#~; HSCAN @ 0"),
                new Type("", "HSETEX @ PXAT 1800000000# FIELDS 1 f# ~", "HDEL @ f#", "HPEXPIRETIME @ FIELDS 1 f#"),
                new Type("", "SADD @ m#~", "SREM @ m#~", "SISMEMBER @ m#~"),
                new Type("", "ZADD @ 1 m#~", "ZREM @ m#~", "ZRANK @ m#~; ZSCAN @ 0"),
                new Type("", "ZADD @ # m#~; ZPEXPIREAT @ 1800000000# MEMBERS 1 m#~", "ZREM @ m#~", "ZRANK @ m#~; ZPERSIST @ MEMBERS 1 m#~"),
                new Type("", "LPUSH @ #~", "LREM @ 1 #~", "LINDEX @ #"),
                new Type("XGROUP CREATE @ g 0 MKSTREAM", "XADD @ * f ~; XREADGROUP GROUP g c# STREAMS @ >", "XGROUP DELCONSUMER @ g c#",
                        "XPENDING @ g - + 3 c#"),
                new Type("", "ARSET @ # ~", "ARDEL @ #", "ARGET @ #"),
                new Type("", "PHSET @ a/# FIELDS 1 f ~", "PHPATHDEL @ a/#", "PHGETALL @ a/#"),
                new Type("JSON.SET @ $ {}", "JSON.SET @ $.f# [\"~\"]", "JSON.DEL @ $.f#", "JSON.GET @ $.f#"),
                new Type("BF.RESERVE @ 0.001 50000", "BF.ADD @ #", "BF.ADD @ x#", "BF.EXISTS @ #"),
                new Type("TOPK.RESERVE @ 200 2000 3 0.9", "TOPK.ADD @ #~", "TOPK.INCRBY @ x# 3", "TOPK.COUNT @ #~"),
                new Type("TDIGEST.CREATE @ COMPRESSION 2000", "TDIGEST.ADD @ # 1# 2# 3# 4# 5#", "TDIGEST.ADD @ -#", "TDIGEST.MAX @"),
                new Type("TS.CREATE @ DUPLICATE_POLICY LAST LABELS a ~ b ~", "TS.MADD @ #1 #e-9 @ #2 #e99 @ #3 #", "TS.DEL @ #1 #2",
                        "TS.RANGE @ #1 + COUNT 9"),
                new Type("CF.RESERVE @ 50000", "CF.ADD @ #", "CF.DEL @ #", "CF.EXISTS @ #"),
                new Type("CMS.INITBYDIM @ 4000 4", "CMS.INCRBY @ # 1", "CMS.INCRBY @ x# 2", "CMS.QUERY @ #"),
                new Type("TOPK.RESERVE @ 20 2000 4 0.9", "TOPK.ADD @ #", "TOPK.ADD @ ~", "TOPK.LIST @ WITHCOUNT"),
                new Type("TDIGEST.CREATE @ COMPRESSION 1000", "TDIGEST.ADD @ # 1# 2# 3# 4#", "TDIGEST.ADD @ -#", "TDIGEST.QUANTILE @ 0.5"),
                new Type("", "VADD @ VALUES 3 1 # 7 e# EF 10", "VREM @ e#", "VSIM @ VALUES 3 1 # 7 COUNT 3"));
    }

    /** The requests for an element, from patterns that semicolons separate. */
    private static List<String> requests(String patterns, int key, int element) {
        String text = "x".repeat(element % 16 == 0 ? 300 : 20 + element % 40);
        return List.of(patterns.replace("@", "k" + key).replace("#", Integer.toString(100 + element)).replace("~", text).split("; "));
    }

    private static void fill(InProcess server, Type type) {
        for (int key = 0; key < KEYS && !type.first.isEmpty(); key++) {
            requests(type.first, key, 0).forEach(server::prepare);
        }
        for (int i = 0; i < KEYS * ELEMENTS; i++) {
            requests(type.add, i % KEYS, i / KEYS).forEach(server::prepare);
        }
    }

    /** Allocates cells of all small sizes, for about two slabs of each. */
    private static List<Long> ballast(Heap heap) {
        List<Long> cells = new ArrayList<>();
        for (long bytes = LARGEST_CELL; bytes >= Long.BYTES; bytes = Ballast.smaller(bytes)) {
            for (long taken = 0; taken < Math.max(2 * SLAB_BYTES, 16 * bytes); taken += bytes) {
                cells.add(heap.allocate(bytes));
            }
        }
        return cells;
    }

    private static void compact(Keyspace keyspace) {
        keyspace.compaction().request();
        while (keyspace.compaction().work(Long.MAX_VALUE, 10, () -> true)) {
            assertThat(keyspace.lock(0).heldByCurrentThread()).isFalse();
        }
    }

    private static void free(Keyspace keyspace) {
        while (keyspace.reclaim()) {
            assertThat(keyspace.usedMemory()).isNotNegative();
        }
    }

    /** Cells of the test lie between those of the values, and are then freed. So each slab of the values is mostly empty. */
    @ParameterizedTest
    @MethodSource("types")
    void aRoundLeavesNoSlabThatCouldBeFree(Type type) {
        try (InProcess server = WithModules.server(false, NOW_MS)) {
            Keyspace keyspace = server.keyspace();
            Heap heap = keyspace.store(0, 0).heap();
            List<Long> room = ballast(heap);
            List<Long> kept = new ArrayList<>();
            fill(server, type);
            // A cell that stays in each of the lowest slabs makes these the targets, and the slabs of the values are closed.
            room.forEach(cell -> {
                if (cell % SLAB_BYTES == 0) {
                    kept.add(cell);
                } else {
                    heap.free(cell);
                }
            });
            free(keyspace);
            Map<String, Long> digests = server.digests(0);
            long usedBytes = keyspace.usedMemory();
            long pageBytes = keyspace.memory().pageBytes();
            server.record();

            compact(keyspace);

            assertThat(keyspace.compaction().counts().hits().sum()).isPositive();
            assertThat(keyspace.memory().pageBytes()).isLessThan(pageBytes);
            assertThat(keyspace.usedMemory()).isEqualTo(usedBytes);
            assertThat(server.digests(0)).isEqualTo(digests);
            assertThat(server.effects()).isEmpty();
            kept.forEach(heap::free);
            compact(keyspace);
            keyspace.compaction().retry();
            // the heads of vector sets stay where they are
            assertThat(keyspace.compaction().wastedBytes()).isLessThanOrEqualTo(type.add.startsWith("VADD") ? SLAB_BYTES : 0);
            assertThat(server.digests(0)).isEqualTo(digests);
            keyspace.flush(0);
            free(keyspace);
            assertThat(keyspace.memory().pageBytes()).isZero();
        }
    }

    /** Two servers get the same requests. One of them compacts all the time, and its snapshots take long. */
    @ParameterizedTest
    @MethodSource("types")
    @Tag("seeded")
    void commandsAndSnapshotsBetweenTheStepsSeeNoDifference(Type type) {
        long seed = Seeds.first();
        Random random = new Random(seed);
        try (InProcess plain = WithModules.server(false, NOW_MS); InProcess moving = WithModules.server(false, NOW_MS)) {
            Compaction compaction = moving.keyspace().compaction();
            Heap heap = moving.keyspace().store(0, 0).heap();
            List<Long> room = ballast(heap);
            fill(plain, type);
            fill(moving, type);
            SnapshotSum snapshot = null;
            long atTheCut = 0;
            for (int i = 0; i < OPERATIONS; i++) {
                String writes = random.nextBoolean() ? type.add : type.remove;
                for (String write : requests(writes, random.nextInt(KEYS), random.nextInt(ELEMENTS))) {
                    plain.prepare(write);
                    moving.prepare(write);
                }
                for (String read : i % 8 > 0 ? List.<String>of() : requests(type.read, random.nextInt(KEYS), random.nextInt(ELEMENTS))) {
                    assertThat(moving.ask(read).toString()).as("seed %d, operation %d", seed, i).isEqualTo(plain.ask(read).toString());
                }
                // the slabs of the ballast get more and more room, so there is always something to move
                for (int freed = room.size() / (OPERATIONS - i); freed > 0; freed--) {
                    int at = random.nextInt(room.size());
                    heap.free(room.set(at, room.getLast()));
                    room.removeLast();
                }
                if (!compaction.isRequested()) {
                    compaction.request();
                }
                int[] left = {random.nextInt(30)};
                compaction.work(Long.MAX_VALUE, 20, () -> --left[0] < 0);
                moving.keyspace().reclaim();
                if (snapshot == null && random.nextInt(100) == 0) {
                    atTheCut = new SnapshotSum(plain).finish();
                    snapshot = new SnapshotSum(moving);
                } else if (snapshot != null && ((random.nextInt(10) == 0 && !snapshot.step(8_000)) || i == OPERATIONS - 1)) {
                    assertThat(snapshot.finish()).as("snapshot, seed %d, operation %d", seed, i).isEqualTo(atTheCut);
                    snapshot = null;
                }
            }
            assertThat(moving.digests(0)).as("seed %d", seed).isEqualTo(plain.digests(0));
            assertThat(compaction.counts().hits().sum()).as("moves, seed %d", seed).isPositive();
        }
    }
}
