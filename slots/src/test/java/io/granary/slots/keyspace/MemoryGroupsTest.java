package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.Layouts;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tree.Trees;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryGroupsTest {

    private static final int ANY = -1;

    private static MemoryGroup group(String name, int database, String... prefixes) {
        return new MemoryGroup(name, List.of(prefixes), database, 0, 0, false, null);
    }

    private static int find(MemoryGroups groups, int database, String key) {
        byte[] bytes = key.getBytes(StandardCharsets.ISO_8859_1);
        return groups.of(database, Layouts.nativeCopy(bytes), 0, bytes.length);
    }

    private static String name(MemoryGroups groups, int database, String key) {
        return groups.withNumber(find(groups, database, key)).name();
    }

    @Test
    void aKeyBelongsToTheFirstGroupWithItsDatabaseAndTheBeginningOfItsName() {
        MemoryGroups groups = new MemoryGroups(new DatabaseNumbers(16, false));
        assertThat(find(groups, 0, "cache:1")).isZero();
        groups.define(List.of(group("first", 1, "cache:"), group("cache", ANY, "cache:", "a long prefix:", "\u00e9"),
                group("rest of 1", 1), group("never", ANY, "cache:x")));
        assertThat(name(groups, 0, "cache:1")).isEqualTo("cache");
        assertThat(name(groups, 0, "cache:")).isEqualTo("cache");
        assertThat(name(groups, 0, "cache:x")).isEqualTo("cache");
        assertThat(name(groups, 0, "cache")).isEqualTo("default");
        assertThat(name(groups, 1, "cache:1")).isEqualTo("first");
        assertThat(name(groups, 1, "")).isEqualTo("rest of 1");
        assertThat(name(groups, 0, "")).isEqualTo("default");
        assertThat(name(groups, 0, "a long prefix:")).isEqualTo("cache");
        assertThat(name(groups, 0, "a long prefix;")).isEqualTo("default");
        assertThat(name(groups, 0, "a long p")).isEqualTo("default");
        assertThat(name(groups, 0, "\u00e9t\u00e9")).isEqualTo("cache");
    }

    @Test
    void aGroupKeepsItsNumberAndAnUnusedNumberIsUsedAgain() {
        MemoryGroups groups = new MemoryGroups(new DatabaseNumbers(16, false));
        groups.define(List.of(group("a", ANY, "a"), group("b", ANY, "b")));
        int b = find(groups, 0, "b");
        groups.define(List.of(group("c", ANY, "c"), group("b", ANY, "b")));
        assertThat(find(groups, 0, "b")).isEqualTo(b);
        assertThat(find(groups, 0, "c")).isNotEqualTo(b);
        for (int i = 0; i < 100; i++) {
            int round = i;
            groups.define(IntStream.range(0, MemoryGroups.NAMED_MAX).mapToObj(n -> group(round + "-" + n, ANY, n + ":")).toList());
        }
        assertThat(name(groups, 0, "61:")).isEqualTo("99-61");
    }

    @Test
    void theNumbersOfKeysThatHaveNotMovedYetAreNotUsedAgain() {
        try (Fixture fixture = new Fixture(false)) {
            MemoryGroups groups = fixture.keyspace.groups();
            groups.define(List.of(group("old", ANY, "k")));
            fixture.put("k", "v", -1);
            List<MemoryGroup> all = IntStream.range(0, MemoryGroups.NAMED_MAX).mapToObj(n -> group("g" + n, ANY, "g" + n + ":")).toList();
            assertThatThrownBy(() -> groups.define(all)).isInstanceOf(IllegalStateException.class);
            assertThat(name(groups, 0, "k")).isEqualTo("old");
            groups.define(List.of(group("other", ANY, "x")));
            settle(fixture.keyspace);
            groups.define(all);
            assertThat(name(groups, 0, "g61:")).isEqualTo("g61");
        }
    }

    private static void settle(Keyspace keyspace) {
        for (int i = 0; i < 1_000_000 && keyspace.reclaim(); i++) {
            // each call is a bounded step
        }
        assertThat(keyspace.isRegrouping()).isFalse();
    }

    /** Checks the counters against a walk over all records. */
    private static void assertExact(Keyspace keyspace) {
        MemoryGroups groups = keyspace.groups();
        Map<String, long[]> sums = new HashMap<>();
        for (int slot = 0; slot < keyspace.slots(); slot++) {
            SlotStore store = keyspace.storeIfPresent(0, slot);
            if (store != null) {
                store.table().scan(0, Integer.MAX_VALUE, record -> {
                    String name = groups.withNumber(store.group(record)).name();
                    assertThat(name).isEqualTo(name(groups, 0, Fixture.text(store.key(record))));
                    long[] sum = sums.computeIfAbsent(name, _ -> new long[3]);
                    sum[0] += store.heap().capacity(record) + store.treeBytes(record);
                    sum[1]++;
                    sum[2] += store.expiry(record) < 0 ? 0 : 1;
                });
            }
        }
        for (int number = 1; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            long[] sum = sums.getOrDefault(group == null ? "" : group.name(), new long[3]);
            assertThat(List.of(groups.bytes(number), groups.keys(number), groups.expiring(number)))
                    .as("group " + group).containsExactly(sum[0], sum[1], sum[2]);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("seeded")
    @Tag("system")
    void theSumsStayExactWhateverHappensToKeysAndGroups(boolean clustered) {
        long seed = Seeds.first();
        Random random = new Random(seed);
        try (Fixture fixture = new Fixture(clustered)) {
            Keyspace keyspace = fixture.keyspace;
            Trees trees = keyspace.newTrees();
            for (int i = 0; i < 20_000; i++) {
                String key = (char) ('a' + random.nextInt(5)) + ":" + random.nextInt(300);
                SlotStore store = fixture.store(key);
                byte[] name = key.getBytes(StandardCharsets.ISO_8859_1);
                long hash = keyspace.hash(Layouts.nativeCopy(name), 0, name.length);
                long record = store.find(name);
                switch (random.nextInt(10)) {
                    case 0, 1, 2, 3 -> fixture.put(key, "x".repeat(random.nextInt(random.nextInt(20) == 0 ? 9_000 : 200)),
                            random.nextBoolean() ? -1 : 1_000_000);
                    case 4 -> {
                        if (record != SlotStore.NONE) {
                            store.remove(record, hash);
                        }
                    }
                    case 5 -> {
                        if (record != SlotStore.NONE) {
                            store.setExpiry(record, hash, random.nextBoolean() ? -1 : 2_000_000);
                        }
                    }
                    case 6, 7 -> {
                        long head = trees.list().create(store);
                        for (int n = random.nextInt(50); n > 0; n--) {
                            trees.list().open(store, head);
                            trees.list().insert(0, Layouts.nativeCopy(new byte[100]), 0, 100);
                        }
                        store.putTree(Layouts.nativeCopy(name), 0, name.length, hash, head, Encoding.QUICKLIST.kind(ValueType.LIST), -1);
                    }
                    case 8 -> keyspace.reclaim();
                    default -> {
                        if (random.nextInt(100) == 0) {
                            keyspace.flush(0);
                        } else if (random.nextInt(50) == 0) {
                            keyspace.groups().define(random.nextInt(5) == 0 ? List.of()
                                    : List.of(group("one", ANY, "" + (char) ('a' + random.nextInt(5))), group("two", ANY, "b", "c:1")));
                        }
                    }
                }
                if (i % 4_000 == 3_999) {
                    settle(keyspace);
                    if (keyspace.groups().active()) {
                        assertExact(keyspace);
                    } else {
                        assertThat(IntStream.range(0, MemoryGroups.NUMBERS).mapToLong(keyspace.groups()::bytes)).containsOnly(0L);
                    }
                }
            }
        }
    }
}
