package io.granary.slots.transcript;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.NativeSort;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands that skip work on large values, and have the same results. */
class CommandCostsTest {

    private final InProcess server = new InProcess(false, 1_000_000);

    @AfterEach
    void close() {
        server.close();
    }

    private static String numbers(int count, String format) {
        return IntStream.range(0, count).mapToObj(i -> format.replace("#", Integer.toString(i))).collect(Collectors.joining());
    }

    private long record(int database, String key) {
        return server.keyspace().store(database, 0).find(key.getBytes(StandardCharsets.US_ASCII));
    }

    private List<String> texts(String request) {
        return ((Frame.Array) server.ask(request)).items().stream().map(Frame::text).toList();
    }

    @Test
    void aLongStringKeepsItsMemoryUnderAnotherName() {
        String value = numbers(20_000, "#,");
        long empty = server.keyspace().usedMemory();
        server.ask("SET a " + value + " PX 5000");
        server.ask("SET a-longer-name old");
        long record = record(0, "a");
        server.ask("RENAME a a-longer-name");
        server.ask("RENAMENX a-longer-name b");
        assertThat(record(0, "b")).isEqualTo(record);
        assertThat(texts("KEYS *")).containsExactly("b");
        assertThat(server.ask("GET b").text()).isEqualTo(value);

        server.ask("MOVE b 1");
        SlotStore other = server.keyspace().store(1, 0);
        assertThat(record(1, "b")).isEqualTo(record);
        assertThat(other.expiry(record)).isEqualTo(1_005_000);
        assertThat(List.of(server.keyspace().expiring(0), server.keyspace().expiring(1))).containsExactly(0L, 1L);
        assertThat(server.keyspace().store(0, 0).bytes()).isZero();
        assertThat(other.bytes()).isEqualTo(server.keyspace().usedMemory() - empty);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 256, 257})
    void aStringKeepsItsBytesWhenItsKeyGainsOrLosesSpareRoom(int keyLength) {
        String key = "k".repeat(keyLength);
        String part = numbers(100, "#,");
        for (int i = 0; i < 120; i++) {
            server.ask("APPEND " + key + " " + part);
        }
        server.ask("RENAME " + key + " b");
        server.ask("RENAME b " + key);
        assertThat(server.ask("GET " + key).text()).isEqualTo(part.repeat(120));
        SlotStore store = server.keyspace().store(0, 0);
        store.splice(record(0, key), store.hash(record(0, key)), 0, 10L * part.length(), 0);
        assertThat(server.ask("GET " + key).text()).isEqualTo(part.repeat(110));
    }

    @ParameterizedTest
    @ValueSource(ints = {24, 25, 400, 1000, 3000})
    void aComputedSortedSetIsStoredLikeItsSourceAndLeavesNothing(int members) {
        server.ask("ZADD a" + numbers(members, " -#.5 m#"));
        server.ask("ZUNIONSTORE b 2 a a AGGREGATE MIN");
        SlotStore store = server.keyspace().store(0, 0);
        assertThat(store.isLarge(record(0, "b"))).isEqualTo(store.isLarge(record(0, "a")));
        assertThat(server.ask("OBJECT ENCODING b").text()).isEqualTo(server.ask("OBJECT ENCODING a").text());
        long used = server.keyspace().usedMemory();
        assertThat(texts("ZUNION 1 b WITHSCORES")).hasSize(2 * members).isEqualTo(texts("ZRANGE a 0 -1 WITHSCORES"));
        assertThat(server.keyspace().usedMemory()).isEqualTo(used);
    }

    @ParameterizedTest
    @ValueSource(ints = {24, 25, 3000})
    void aComputedSortedSetKeepsTheExpiriesOfItsMembers(int members) {
        server.ask("ZADD a" + numbers(members, " # m#"));
        server.ask("ZPEXPIREAT a 1005000 MEMBERS 1 m7");
        server.ask("ZUNIONSTORE b 1 a");

        assertThat(server.ask("ZPEXPIRETIME b MEMBERS 2 m7 m8").items())
                .containsExactly(new Frame.IntegerFrame(1_005_000), new Frame.IntegerFrame(-1));
    }

    @Test
    void keysAreFoundBetweenEmptySlots() {
        try (InProcess cluster = new InProcess(true, 1_000_000)) {
            List<String> keys = IntStream.range(0, 2000).mapToObj(i -> "k" + i).sorted().toList();
            keys.forEach(key -> cluster.ask("SET " + key + " v"));

            assertThat(cluster.ask("KEYS *").items().stream().map(Frame::text).sorted()).isEqualTo(keys);
        }
    }

    @ParameterizedTest
    @CsvSource({"3000, 2, m#", "2, 3000, m#", "3000, 4000, #", "300, 700, m#", "100, 20, #", "700, 900, a-longer-member-#"})
    @Tag("system")
    void theAlgebraOfSetsKeepsItsSourcesAndLeavesNothing(int first, int second, String format) {
        server.ask("SADD a" + numbers(first, " " + format));
        server.ask("SADD b" + numbers(second, " " + format + "0"));
        Set<String> a = Set.copyOf(texts("SMEMBERS a"));
        Set<String> b = Set.copyOf(texts("SMEMBERS b"));

        checkAlgebra("SUNION", Stream.concat(a.stream(), b.stream()).distinct());
        checkAlgebra("SINTER", a.stream().filter(b::contains));
        checkAlgebra("SDIFF", a.stream().filter(member -> !b.contains(member)));

        assertThat(Set.copyOf(texts("SMEMBERS a"))).hasSize(first).isEqualTo(a);
        assertThat(Set.copyOf(texts("SMEMBERS b"))).hasSize(second).isEqualTo(b);
    }

    private void checkAlgebra(String command, Stream<String> members) {
        List<String> expected = members.sorted().toList();
        server.ask(command + "STORE result a b b");
        long used = server.keyspace().usedMemory();

        assertThat(texts(command + " a b").stream().sorted()).isEqualTo(expected);
        assertThat(server.keyspace().usedMemory()).isEqualTo(used);
        assertThat(texts("SINTER result result").stream().sorted()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 100, 1900})
    @Tag("system")
    void aRemovedConsumerTakesOnlyItsOwnPendingEntries(int count) {
        server.ask("XGROUP CREATE s g 0 MKSTREAM");
        IntStream.range(0, 2000).forEach(i -> server.ask("XADD s " + i + "-1 f v"));
        server.ask("XREADGROUP GROUP g stays STREAMS s >");
        server.ask("XCLAIM s g goes 0" + numbers(count, " #-1 1#7-1"));
        List<String> kept = pendingIds("stays");

        server.ask("XGROUP DELCONSUMER s g goes");

        assertThat(pendingIds("")).hasSizeBetween(1, 2000 - count).isEqualTo(kept).isEqualTo(pendingIds("stays"));
    }

    private List<String> pendingIds(String consumer) {
        return ((Frame.Array) server.ask("XPENDING s g - + 2000 " + consumer)).items().stream()
                .map(entry -> ((Frame.Array) entry).items().getFirst().text()).toList();
    }

    @Test
    void bitsAreCountedAcrossBlocks() {
        String value = numbers(6000, "#,");
        server.ask("SET a " + value);

        for (int end : new int[] {8193, 8194, 8195, value.length() - 1}) {
            assertThat(server.ask("BITCOUNT a 3 " + end))
                    .isEqualTo(new Frame.IntegerFrame(value.substring(3, end + 1).chars().map(Integer::bitCount).sum()));
        }
    }

    @Test
    void aFewRandomElementsOfManyAreDifferent() {
        server.ask("SADD set" + numbers(3000, " m#"));
        server.ask("HSET hash" + numbers(3000, " m# v#"));
        assertThat(texts("SRANDMEMBER set 150")).hasSize(150).doesNotHaveDuplicates().allMatch(member -> member.matches("m\\d+"));
        List<String> pairs = texts("HRANDFIELD hash 150 WITHVALUES");
        assertThat(pairs).hasSize(300).doesNotHaveDuplicates();
        assertThat(String.join("", pairs)).matches("(m(\\d+)v\\2)+");
    }

    @ParameterizedTest
    @ValueSource(strings = {"list BY nosort", "list BY nosort DESC", "sorted BY nosort", "sorted BY nosort DESC", "list DESC",
            "list ALPHA"})
    void aLimitGivesAPartOfTheWholeOrder(String options) {
        server.ask("RPUSH list" + numbers(200, " #"));
        server.ask("ZADD sorted" + numbers(200, " # #"));
        List<String> all = texts("SORT " + options);
        for (int first : new int[] {0, 7, 198, 200}) {
            assertThat(texts("SORT " + options + " LIMIT " + first + " 5")).isEqualTo(all.subList(first, Math.min(200, first + 5)));
        }
    }

    @Test
    void theFirstOfManyNumbersNeedAboutOneComparisonEachAndKeepTheirOrderIfEqual() {
        long[] numbers = new Random(1).longs(10_000, 0, 1_000_000).toArray();
        long[] expected = Arrays.stream(numbers).boxed().sorted(Comparator.comparingLong(n -> n / 1000)).limit(20)
                .mapToLong(n -> n).toArray();
        int[] comparisons = {0};
        NativeSort.sortFirst(MemorySegment.ofArray(numbers), numbers.length, 20, (one, other) -> {
            comparisons[0]++;
            return Long.compare(one / 1000, other / 1000);
        });
        assertThat(numbers).startsWith(expected);
        assertThat(comparisons[0]).isLessThan(12_000);
    }
}
