package io.granary.slots.keyspace;

import static io.granary.slots.keyspace.Fixture.bytes;
import static io.granary.slots.keyspace.Fixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.granary.resp.Segments;
import io.granary.slots.SlotSet;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.compression.CorruptFrameException;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.kit.DeflateCodec;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.PlaceTree;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The memory, the work and the dictionaries of compressed values. {@code CompressedTwinTest} checks their contents. */
class CompressedValuesTest {
    private static final byte[] FIRST = bytes("first");
    private static final byte[] SECOND = bytes("other");
    private static final String VALUE = "v".repeat(1000);
    private static final int OPEN_BYTES = 256 << 10;

    @AutoClose
    private final InProcess server = new InProcess(false, 1000);

    private final Keyspace keyspace = server.keyspace();
    private final Compression compression = keyspace.compression();
    private final SlotStore store = keyspace.store(0, 0);
    private final Random random = new Random(1);

    CompressedValuesTest() {
        compression.codecs(DeflateCodec::new);
        compression.set(0, FIRST);
        compression.openBytesMax(0);
    }

    /** In the request, # stands for the number of the repetition, and ~ for a long value. */
    private void repeat(int count, String request) {
        IntStream.rangeClosed(1, count).forEach(i -> server.prepare(request.replace("#", Integer.toString(i)).replace("~", VALUE)));
    }

    private void fill() {
        List.of("SET s# ~ EX 100", "HSET h# a 1 b ~", "RPUSH l# a ~", "RPUSH list #~", "XADD stream # f ~")
                .forEach(request -> repeat(300, request));
    }

    private void finishWork() {
        while (compression.walk() || keyspace.reclaim()) {
            Thread.onSpinWait();
        }
        assertThat(compression.isWalking()).isFalse();
    }

    private void locked(Runnable work) {
        keyspace.lockAll();
        try {
            work.run();
        } finally {
            keyspace.unlockAll();
        }
    }

    @Test
    void theSizeDependsOnlyOnTheStateAndThePlainSizeIsKnown() {
        fill();
        finishWork();
        long stored = store.bytes();
        long plain = stored + compression.savedBytes();
        assertThat(stored).isLessThan(plain / 8);

        compression.set(0, null);
        assertThat(compression.walk()).isTrue();
        assertThat(store.bytes()).as("after one step").isLessThan(stored + (200 << 10));
        finishWork();
        assertThat(keyspace.usedMemory()).isEqualTo(plain);
        assertThat(compression.dictionaries()).isZero();

        compression.set(0, FIRST);
        finishWork();
        assertThat(store.bytes()).isEqualTo(stored);
    }

    @Test
    @Tag("system")
    void readsAndDeletionsStayWithinTheBudgetOfOpenValues() {
        fill();
        repeat(100, "SET long# ~~~~~");
        compression.openBytesMax(OPEN_BYTES / 4);
        long full = keyspace.usedMemory();
        for (String request : List.of("GET s#", "GETBIT long# 1", "HDEL h# a", "LPOP l#", "XDEL stream #1 #5", "LREM list 1 #1~")) {
            repeat(150, request);
            assertThat(keyspace.usedMemory()).as(request).isLessThan(full + OPEN_BYTES / 4);
        }
    }

    @Test
    void oneCommandNeedsLittleMemoryForAnyNumberOfValuesAndLeaves() {
        fill();
        long full = keyspace.usedMemory();
        locked(() -> {
            List.of("GET s#", "HGETALL h#", "LINDEX list #").forEach(request -> repeat(300, request));
            repeat(30, "XDEL stream #1 #5");
            repeat(29, "LSET list #0 short");
            repeat(300, "RPUSH list ~");
            assertThat(keyspace.usedMemory()).isLessThan(full + (100 << 10));
        });
    }

    @Test
    void aWorkbenchCompressesAListWhileItGrows() {
        MemorySegment value = Layouts.nativeCopy(bytes(VALUE));
        locked(() -> {
            PlaceTree list = keyspace.newTrees().list();
            list.create(keyspace.shadow().workbench(0));
            for (int i = 0; i < 2000; i++) {
                list.insert(i, value, 0, VALUE.length());
                assertThat(keyspace.usedMemory()).isLessThan(200 << 10);
            }
            list.at(1000);
            assertThat(list.element().isEqual(value, 0, VALUE.length())).isTrue();
            list.destroy();
        });
        compression.set(0, null);
        assertThat(keyspace.usedMemory()).isZero();
    }

    @Test
    void aViewOutlivesTheReuseOfItsCell() {
        repeat(1, "SET key ~");
        locked(() -> {
            long record = store.find(bytes("key"));
            MemorySegment view = store.memory().asSlice(store.valueOffset(record), VALUE.length());
            server.prepare("SET key " + "w".repeat(1000));
            assertThat(store.find(bytes("key"))).isEqualTo(record);
            assertThat(text(view.toArray(Layouts.BYTE))).isEqualTo(VALUE);
        });
    }

    @Test
    void aMoveThatMeetsACorruptLeafLeavesItsTargetUnchanged() {
        repeat(30, "RPUSH source ~");
        server.prepare("RPUSH target a");
        List<Long> leaves = new ArrayList<>();
        locked(() -> store.newTrees().forEachLeaf(store, store.head(store.find(bytes("source"))), (_, leaf) -> leaves.add(leaf)));
        Segments.setLong(store.memory(), leaves.get(1) + 15, -1);
        assertThatThrownBy(() -> server.ask("LMOVEM source target LEFT RIGHT COUNT 30 BULK")).isInstanceOf(CorruptFrameException.class);
        assertThat(server.ask("LLEN target").text()).isEqualTo("1");
    }

    @Test
    void busyCountersAndShortQueuesAreCompressedOnlyWhenIdle() {
        compression.openBytesMax(OPEN_BYTES);
        repeat(1, "HSET counters padding ~");
        repeat(50, "RPUSH queue ~");
        for (int second = 1; second <= 20; second++) {
            List.of("HINCRBY counters n 1", "RPUSH queue ~", "LPOP queue").forEach(request -> repeat(5, request));
            compression.closeIdle(second * 1000L, () -> false);
        }
        assertThat(compression.attemptedBytes()).isZero();

        compression.closeIdle(21_000, () -> false);
        assertThat(compression.openBytes()).isZero();
        assertThat(store.bytes()).isLessThan(3000);
    }

    @Test
    @Tag("system")
    void valuesThatKeepBeingEditedStayOpenBesideABulkLoad() {
        List.of("HSET h# a 1 b ~", "RPUSH feed# ~ ~ ~ ~ ~ ~ ~ ~ ~ ~", "SET bits# ~~~~~").forEach(request -> repeat(100, request));
        compression.openBytesMax(OPEN_BYTES / 4);
        compression.reopenedBytesMax(16 * OPEN_BYTES, Long.MAX_VALUE);
        long attempted = compression.attemptedBytes();
        for (int second = 5; second <= 50; second += 5) {
            List.of("HINCRBY h# a 1", "LPUSH feed# ~", "LTRIM feed# 0 9", "SETBIT bits# 1 0", "BITOP OR union bits# bits1")
                    .forEach(request -> repeat(100, request));
            IntStream.range(second, second + 5).forEach(now -> compression.closeIdle(now * 1000L, () -> false));
        }
        assertThat(compression.attemptedBytes()).isEqualTo(attempted);

        long reopened = compression.reopenedBytes();
        repeat(500, "HSET new# b ~");
        assertThat(compression.reopenedBytes()).isEqualTo(reopened);
        compression.reopenedBytesMax(OPEN_BYTES, Long.MAX_VALUE);
        compression.closeIdle(55_000, () -> false);
        assertThat(compression.reopenedBytes()).isBetween(OPEN_BYTES / 2L, (long) OPEN_BYTES);
        IntStream.range(56, 90).forEach(now -> compression.closeIdle(now * 1000L, () -> false));
        assertThat(compression.openBytes()).isZero();
    }

    @Test
    void aReadOfBitsOpensItsStringButCompressesNoOther() {
        compression.openBytesMax(OPEN_BYTES);
        compression.reopenedBytesMax(OPEN_BYTES, Long.MAX_VALUE);
        for (String request : List.of("GETBIT bits# 1", "BITCOUNT bits#", "BITPOS bits# 1", "BITFIELD_RO bits# GET u8 0")) {
            repeat(150, "SET bits# ~~~~~");
            IntStream.range(0, 40).forEach(now -> compression.closeIdle(now * 1000L, () -> false));
            long attempted = compression.attemptedBytes();
            repeat(150, request);
            assertThat(compression.openBytes()).as(request).isBetween(OPEN_BYTES * 3L / 2, OPEN_BYTES * 2L);
            assertThat(compression.attemptedBytes()).as(request).isEqualTo(attempted);
        }
    }

    @Test
    void aWalkMeasuresItsOwnGrowth() {
        fill();
        finishWork();
        long before = store.bytes();
        compression.set(0, null);
        for (int step = 0; step < 100 && !compression.isGrowing(); step++) {
            compression.walk();
        }
        long grown = store.bytes() - before;
        repeat(100, "SET new# ~");
        assertThat(compression.grownBytes()).isPositive().isEqualTo(grown);

        compression.set(0, FIRST);
        compression.walk();
        assertThat(compression.isGrowing()).isFalse();
    }

    @Test
    void aBacklogCompressesEachLeafOnce() {
        compression.openBytesMax(4 * OPEN_BYTES);
        repeat(1000, "RPUSH queue ~");
        repeat(1000, "LPOP queue");
        assertThat(compression.attemptedBytes()).isCloseTo(1_000_000, withinPercentage(5));
    }

    @Test
    void noiseRarelyReachesTheCodec() {
        byte[] noise = new byte[1000];
        for (int i = 0; i < 200; i++) {
            random.nextBytes(noise);
            server.prepare(List.of(bytes("SET"), bytes("key"), noise));
            server.prepare(List.of(bytes("RPUSH"), bytes("list"), noise));
        }
        assertThat(compression.attemptedBytes()).isLessThan(60_000);
        compression.set(0, SECOND);
        finishWork();
        assertThat(compression.savedBytes()).isZero();
        assertThat(server.ask("RPOP list").text()).isEqualTo(server.ask("GET key").text());
    }

    @Test
    void aWalkFindsValuesThatChangeTheirKeysAndDatabases() {
        fill();
        repeat(10, "COPY list 0:#");
        compression.set(0, SECOND);
        for (int step = 0; step < 1000 && compression.walk(); step++) {
            repeat(10, "RENAME " + step + ":# " + (step + 1) + ":#");
            server.prepare("SWAPDB 0 1");
            server.prepare("SELECT " + (step + 1) % 2);
        }
        assertThat(compression.isWalking()).isFalse();
        keyspace.reclaim();
        assertThat(compression.dictionaries()).isOne();
    }

    @Test
    void flushedKeysKeepTheirDictionaryUntilTheyAreFreed() {
        repeat(10, "SET s# ~");
        keyspace.flushed().want(true);
        keyspace.flushForUser(0, true, 5);
        compression.set(0, null);
        finishWork();
        assertThat(compression.savedBytes()).isZero();
        DetachedTable table = keyspace.flushed().take(5);
        compression.set(0, SECOND);
        locked(() -> {
            long flushed = table.first();
            assertThat(text(store.value(flushed))).isEqualTo(VALUE);
            table.remove(table.first());
            server.prepare("SET s1 " + "w".repeat(1000));
            assertThat(store.find(bytes("s1"))).as("the address of a view that still exists").isEqualTo(flushed);
            assertThat(server.ask("GET s1").text()).isEqualTo("w".repeat(1000));
        });
        keyspace.flushed().putBack(table);
        keyspace.flushed().giveUp(5);
        finishWork();
        assertThat(compression.dictionaries()).isOne();
    }

    @Test
    void evictionAndExpiryReleaseEverything() {
        fill();
        server.advance(200_000);
        repeat(100, "GET s#");
        new Eviction(keyspace, MemoryGroups.ANY, new Eviction.Settings(EvictionPolicy.ALLKEYS_HITS, 5, 1, 0), () -> true, () -> false)
                .makeRoom(store::bytes, 201_000, random, () -> false, (_, _) -> { });
        assertThat(store.size()).isZero();
        assertThat(store.savedBytes()).isZero();
        compression.set(0, null);
        finishWork();
        assertThat(keyspace.usedMemory()).isZero();
    }

    @Test
    void aShadowBringsItsOwnStates() {
        repeat(1, "SET old ~");
        assertThat(compression.states()).containsExactly(new Compression.State(FIRST, SlotSet.of(0)));
        Shadow discarded = keyspace.shadow();
        discarded.compress(SlotSet.ALL, bytes("third"));
        discarded.discard();
        Shadow shadow = keyspace.shadow();
        MemorySegment value = Layouts.nativeCopy(bytes(VALUE));
        shadow.store(0, 0).putString(value, 0, 1, keyspace.hash(value, 0, 1), value, 0, VALUE.length(), Encoding.RAW.code, -1);
        shadow.compress(SlotSet.ALL, SECOND);
        shadow.forEach((filled, record) -> assertThat(filled.convertSome(record, filled.hash(record))).isTrue());
        long saved = shadow.savedBytes();

        locked(() -> keyspace.replaceBy(shadow, 0));
        finishWork();
        assertThat(compression.states()).containsExactly(new Compression.State(SECOND, SlotSet.of(0)));
        assertThat(compression.dictionaries()).isOne();
        assertThat(compression.savedBytes()).isPositive().isEqualTo(saved);
        assertThat(server.ask("GET v").text()).isEqualTo(VALUE);
    }

    @Test
    void aDictionaryBeyondTheLimitChangesNothing() {
        for (int i = 1; i <= Dictionaries.COUNT_MAX; i++) {
            compression.set(0, bytes("number " + i));
            repeat(1, "SET s" + i + " ~");
        }
        assertThatThrownBy(() -> compression.set(0, SECOND)).isInstanceOf(MemoryExhaustedException.class);
        finishWork();
        assertThat(compression.dictionaries()).isOne();
        assertThat(server.ask("GET s200").text()).isEqualTo(VALUE);
    }

    @Test
    void aSampleHasEachKindOfDataInProportionToItsPlainSize() {
        compression.openBytesMax(OPEN_BYTES);
        repeat(500, "SET s# ~");
        repeat(1500, "RPUSH queue #~");
        List<byte[]> sample = compression.sample(random, 400_000);
        assertThat(sample.stream().filter(value -> text(value).equals(VALUE)).count()).isCloseTo(100, withinPercentage(30));
        assertThat(sample.stream().mapToInt(value -> value.length).sum()).isCloseTo(400_000, withinPercentage(15));
    }

    @Test
    void aCorruptFrameCostsOnlyItsKey() {
        repeat(2, "SET s# ~");
        long record = store.find(bytes("s1"));
        Segments.setLong(store.memory(), store.frame(record) + 8, -1);
        assertThatThrownBy(() -> server.ask("GET s1")).isInstanceOf(CorruptFrameException.class);
        locked(() -> assertThat(ValueCheck.isIntact(server.kinds().of(store, record), store, record)).isFalse());

        compression.set(0, null);
        finishWork();
        assertThat(keyspace.damagedKeys(0)).containsExactly("\"s1\"");
        assertThat(server.ask("GET s2").text()).isEqualTo(VALUE);
        server.prepare("SET s1 new");
        assertThat(keyspace.damagedKeys(0)).isEmpty();
        assertThat(compression.dictionaries()).isZero();
    }

    @Test
    void aWriteToAViewAndAReadWithoutTheLockAreDetected() {
        repeat(1, "SET key ~");
        long record = store.find(bytes("key"));
        assertThatThrownBy(() -> store.value(record)).hasMessageContaining("without its lock");
        assertThatThrownBy(() -> locked(() -> Segments.setInt(store.memory(), store.valueOffset(record), 0))).hasMessageContaining("lost");
    }
}
