package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.tree.CutNote;
import io.granary.slots.tree.FieldEntry;
import io.granary.slots.tree.FieldTree;
import io.granary.slots.tree.TreeKind;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Keys with large sets and strings as they are changed, renamed, overwritten, removed, expired, evicted and flushed, in random
 * order between the steps of snapshots. A value here is a set of members; a string is the set of itself.
 */
@Tag("system")
class LargeValuesTest {

    private static final int DATABASES = 2;
    private static final int OPERATIONS = Tier.size(4_000, 8_000);
    private static final int KEYS = 12;
    private static final int MEMBERS = 3_000;

    /** Takes the records and the large values of a snapshot. */
    private static final class Collected implements SnapshotVisitor, LargeValueVisitor {

        private final Map<String, Set<String>> values = new HashMap<>();
        private final FieldTree reader;
        private Set<String> members;
        private long expected;

        Collected(FieldTree reader) {
            this.reader = reader;
        }

        @Override
        public void visit(int database, SlotStore store, NotedKeys notes, long record) {
            add(database + Fixture.text(store.key(record)), Set.of(Fixture.text(store.value(record))));
        }

        private void add(String name, Set<String> value) {
            assertThat(values.put(name, value)).as(name).isNull();
        }

        @Override
        public LargeValueVisitor largeValues() {
            return this;
        }

        @Override
        public void begins(CutNote value) {
            members = new HashSet<>();
            expected = value.head().elements();
            add(value.database() + text(value.memory(), value.keyOffset(), value.keyLength()), members);
        }

        @Override
        public void leaf(long leaf, long elements) {
            long before = members.size();
            reader.readLeaf(leaf, entry -> members.add(member(entry)));
            assertThat(members).hasSize((int) (before + elements));
        }

        @Override
        public void ends() {
            assertThat(members).hasSize((int) expected);
        }
    }

    private static String text(MemorySegment memory, long offset, int length) {
        return Fixture.text(memory.asSlice(offset, length).toArray(Layouts.BYTE));
    }

    private static String member(FieldEntry entry) {
        return text(entry.memory(), entry.fieldOffset(), entry.fieldLength());
    }

    /** One run: a keyspace, what it should hold, and the snapshot that is under way, if one is. */
    private static final class Run {

        private final Fixture fixture;
        private final Random random;
        private final FieldTree tree;
        private final FieldTree reader;
        private final Map<String, Set<String>> model = new HashMap<>();
        private final Eviction eviction;
        private SnapshotWalk walk;
        private Collected collected;
        private Map<String, Set<String>> atTheCut;
        private int completed;
        private int aborted;
        private int evicted;

        Run(Fixture fixture, long seed) {
            this.fixture = fixture;
            this.random = new Random(seed);
            KeyHash hash = new KeyHash(3, 4);
            this.tree = new FieldTree(fixture.keyspace.memory(), TreeKind.SET, hash);
            this.reader = new FieldTree(fixture.keyspace.memory(), TreeKind.SET, hash);
            this.eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_RANDOM, 5);
        }

        private SlotStore store(int database, String key) {
            return fixture.keyspace.store(database, fixture.slot(database, key));
        }

        private String key() {
            return (fixture.clustered ? "{" + random.nextInt(3) + "}" : "") + random.nextInt(KEYS);
        }

        void operate() {
            int database = random.nextInt(DATABASES);
            String key = key();
            long record = store(database, key).find(Fixture.bytes(key));
            assertThat(record != SlotStore.NONE).isEqualTo(model.containsKey(database + key));
            int dice = random.nextInt(10_000);
            if (record == SlotStore.NONE && dice < 9_400) {
                create(database, key);
            } else if (dice < 9_400) {
                if (store(database, key).isLarge(record)) {
                    change(database, key, record);
                }
            } else if (dice < 9_420 && record != SlotStore.NONE) {
                if (random.nextBoolean()) {
                    store(database, key).remove(record, fixture.hash(key));
                } else {
                    store(database, key).expireNow(record, fixture.hash(key));
                }
                model.remove(database + key);
            } else if (dice < 9_440) {
                fixture.put(database, key, "text", random.nextInt(2) * 2_000L - 1);
                model.put(database + key, Set.of("text"));
            } else if (dice < 9_460 && record != SlotStore.NONE) {
                rename(database, key, record);
            } else if (dice < 9_480 && record != SlotStore.NONE) {
                store(database, key).setExpiry(record, fixture.hash(key), random.nextInt(2) * 5_000L - 1);
            } else if (dice < 9_490) {
                evict();
            } else if (dice < 9_492) {
                fixture.keyspace.flush(database);
                model.keySet().removeIf(name -> name.startsWith(Integer.toString(database)));
            } else if (dice < 9_600) {
                fixture.keyspace.reclaim();
            } else {
                snapshot();
            }
        }

        /** Makes a set that is large from the beginning, in the place of a string. */
        private void create(int database, String key) {
            SlotStore store = store(database, key);
            long head = tree.create(store);
            Set<String> members = new HashSet<>();
            for (int i = random.nextInt(1_000); i >= 0; i--) {
                add(members);
            }
            long record = fixture.put(database, key, "to be replaced", -1);
            store.attach(record, fixture.hash(key), head, Encoding.HASHTABLE.code);
            model.put(database + key, members);
        }

        /** Copies a member to native memory, where it stays until the next one comes. */
        private MemorySegment argument(String member) {
            MemorySegment.copy(Fixture.bytes(member), 0, fixture.scratch, Layouts.BYTE, 0, member.length());
            return fixture.scratch;
        }

        private void add(Set<String> members) {
            String member = random.nextInt(MEMBERS) + "member";
            assertThat(tree.add(argument(member), 0, member.length())).isEqualTo(members.add(member));
        }

        private void change(int database, String key, long record) {
            SlotStore store = store(database, key);
            Set<String> members = model.get(database + key);
            tree.open(store, store.headToChange(record));
            for (int i = 0; i < 20; i++) {
                if (random.nextBoolean()) {
                    add(members);
                } else {
                    String member = random.nextInt(MEMBERS) + "member";
                    boolean removed = tree.remove(argument(member), 0, member.length());
                    assertThat(removed).isEqualTo(members.remove(member));
                }
            }
            assertThat(store.memoryUsage(record)).isGreaterThanOrEqualTo(tree.head().bytes());
        }

        private void rename(int database, String key, long record) {
            String other = key.substring(0, key.indexOf('}') + 1) + random.nextInt(KEYS);
            int otherDatabase = fixture.otherDatabase(database, random);
            SlotStore from = store(database, key);
            if (!(otherDatabase + other).equals(database + key)) {
                MemorySegment name = Layouts.nativeCopy(Fixture.bytes(other));
                store(otherDatabase, other).move(
                        from, record, name, 0, other.length(), fixture.hash(other), from.expiry(record));
                from.remove(record, fixture.hash(key));
                model.put(otherDatabase + other, model.remove(database + key));
            }
        }

        private void evict() {
            long limit = fixture.keyspace.usedMemory() - 1;
            eviction.makeRoom(fixture.above(limit), 1_000, random, () -> false, (store, record) -> {
                model.remove(store.database() + Fixture.text(store.key(record)));
                evicted++;
            });
        }

        private void snapshot() {
            if (walk == null) {
                collected = new Collected(reader);
                walk = fixture.keyspace.snapshot(null, collected);
                atTheCut = new HashMap<>();
                walk.begin(() -> model.forEach((name, members) -> atTheCut.put(name, new HashSet<>(members))));
            } else if (random.nextInt(30) == 0) {
                walk.abort();
                walk = null;
                aborted++;
                assertThat(fixture.keyspace.snapshotBytes()).isZero();
            } else if (!walk.step(random.nextInt(30_000))) {
                complete();
            }
        }

        private void complete() {
            assertThat(collected.values).isEqualTo(atTheCut);
            assertThat(fixture.keyspace.snapshotBytes()).isZero();
            walk = null;
            completed++;
        }

        void end() {
            while (walk != null && walk.step(1 << 20)) {
                assertThat(completed).isPositive();
            }
            if (walk != null) {
                complete();
            }
            for (int database = 0; database < DATABASES; database++) {
                for (int slot = 0; slot < fixture.keyspace.slots(); slot++) {
                    compare(fixture.keyspace.storeIfPresent(database, slot));
                }
            }
            assertThat(model).isEmpty();
            fixture.keyspace.flushServer(0);
            fixture.keyspace.flushServer(1);
            while (fixture.keyspace.reclaim()) {
                assertThat(fixture.keyspace.size(0)).isZero();
            }
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }

        /** Compares all of a store with the model, and forgets it there. */
        private void compare(SlotStore store) {
            if (store != null) {
                store.table().scan(0, Integer.MAX_VALUE, record -> {
                    Set<String> members = new HashSet<>();
                    if (store.isLarge(record)) {
                        reader.open(store, store.head(record));
                        for (reader.rewind(); reader.next();) {
                            members.add(member(reader.entry()));
                        }
                    } else {
                        members.add(Fixture.text(store.value(record)));
                    }
                    assertThat(members).isEqualTo(model.remove(store.database() + Fixture.text(store.key(record))));
                });
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, true", "3, false"})
    @Tag("seeded")
    void aSnapshotHasTheLargeValuesOfItsCutAndNoByteIsLost(int row, boolean clustered) {
        long seed = Seeds.ofRow(row);
        try (Fixture fixture = new Fixture(clustered, DATABASES)) {
            Run run = new Run(fixture, seed);
            // a seed may need more operations until each of these events has happened
            for (int i = 0; i < OPERATIONS || (i < 20 * OPERATIONS && (run.completed == 0 || run.aborted == 0 || run.evicted == 0)); i++) {
                try {
                    run.operate();
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("seed " + seed + ", operation " + i, e);
                }
            }
            run.end();
            assertThat(run.completed).as("snapshots, seed %d", seed).isPositive();
            assertThat(run.aborted).isPositive();
            assertThat(run.evicted).isPositive();
        }
    }
}
