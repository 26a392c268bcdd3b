package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The databases of the standalone servers beside those of the cluster, in one keyspace. */
class StandaloneDatabasesTest {

    private static final int ALL = StandaloneDatabases.firstOfServer(StandaloneDatabases.SERVERS);
    private static final int FIRST = StandaloneDatabases.FIRST;

    @Test
    void aFlushOfOneServerLeavesTheKeysOfTheOther() {
        try (Fixture fixture = new Fixture(true, ALL)) {
            fill(fixture);
            assertThat(fixture.keyspace.flushServer(FIRST + 5)).isEqualTo(32);
            assertThat(fixture.keyspace.sizeOfServer(FIRST)).isZero();
            assertThat(fixture.keyspace.size()).isEqualTo(2 + 3 * 32);
            assertThat(fixture.keyspace.flushServer(FIRST + 3 * 16)).isEqualTo(32);
            assertThat(fixture.keyspace.flushServer(0)).isEqualTo(2);
            assertThat(fixture.keyspace.size()).isEqualTo(2 * 32);
            assertThat(fixture.keyspace.sizeOfServer(FIRST + 16)).isEqualTo(32);
        }
    }

    @Test
    void aFlushOfAllDatabasesOfAServerIsReportedOnce() {
        try (Fixture fixture = new Fixture(true, ALL)) {
            List<Integer> told = new ArrayList<>();
            fixture.keyspace.onFlush(told::add);
            fixture.keyspace.flushServer(FIRST + 3);
            fixture.keyspace.flushServer(0);
            fixture.keyspace.flush(FIRST + 3);
            fixture.keyspace.flushServer(ALL - 1);
            assertThat(told).containsExactly(
                    StandaloneDatabases.allOfServer(0), Keyspace.ALL, FIRST + 3, StandaloneDatabases.allOfServer(3));
            assertThat(told.stream().map(fixture.keyspace.numbers()::standaloneServer)).containsExactly(0, -1, 0, 3);
        }
    }

    @Test
    void allKeysOfAServerLieInOneSlot() {
        try (Fixture fixture = new Fixture(true, ALL)) {
            fill(fixture);
            int foo = Slot.of(Fixture.bytes("foo"));
            assertThat(IntStream.of(0, 8193, 4098, 12291).mapToLong(fixture.keyspace::sizeOfSlot)).containsOnly(32L);
            assertThat(fixture.keyspace.stores(8193)).extracting(SlotStore::database)
                    .containsExactlyElementsOf(IntStream.rangeClosed(17, 32).boxed().toList());
            assertThat(fixture.keyspace.sizeOfSlot(foo)).isEqualTo(1);
            assertThat(fixture.keyspace.storeIfPresent(FIRST, foo)).isNull();
        }
    }

    /** Otherwise a long script at one server would keep the others busy. */
    @Test
    void noTwoServersShareALock() {
        try (Fixture fixture = new Fixture(true, ALL)) {
            assertThat(IntStream.range(0, StandaloneDatabases.SERVERS).map(StandaloneDatabases::slotOfServer)
                    .mapToObj(fixture.keyspace::lock)).doesNotHaveDuplicates();
        }
    }

    /** A move may hand over a slot only when all of its databases were sent. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aSlotIsCompleteBehindTheKeysOfAllItsDatabases(int server) {
        int its = StandaloneDatabases.slotOfServer(server);
        int first = StandaloneDatabases.firstOfServer(server);
        try (Fixture fixture = new Fixture(true, ALL)) {
            fill(fixture);
            List<String> seen = new ArrayList<>();
            SnapshotWalk walk = fixture.keyspace.snapshotSlotBySlot(SlotSet.of(its), new SnapshotVisitor() {
                @Override
                public void visit(int database, SlotStore store, NotedKeys notes, long record) {
                    seen.add(database + Fixture.text(store.key(record)));
                }

                @Override
                public void passed(int slot) {
                    seen.add("passed " + slot);
                }
            });
            walk.begin(() -> { });
            while (walk.step(1000)) {
                assertThat(seen).doesNotContain("passed " + its);
            }
            assertThat(seen).hasSize(33).endsWith("passed " + its)
                    .contains(first + "foo", first + 15 + "foo", first + "bar").doesNotContain("0foo", first + 16 + "foo");
        }
    }

    /** The target of a move learns only of changes after the slot's own cut. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aDatabaseHasItsNumberOfTheMomentWhenTheSlotIsReached(int server) {
        int first = StandaloneDatabases.firstOfServer(server);
        try (Fixture fixture = new Fixture(true, ALL)) {
            fixture.put(first, "foo", "v", -1);
            List<String> seen = new ArrayList<>();
            SnapshotWalk walk = fixture.keyspace.snapshotSlotBySlot(SlotSet.of(StandaloneDatabases.slotOfServer(server)),
                    (database, store, _, record) -> seen.add(database + Fixture.text(store.key(record))));
            walk.begin(() -> { });
            fixture.keyspace.swap(first, first + 4, 0);
            while (walk.step(1000)) {
                assertThat(seen).isSubsetOf(first + 4 + "foo");
            }
            assertThat(seen).containsExactly(first + 4 + "foo");
        }
    }

    /** SCAN visits each key of the server once, with the cursor of any count. */
    @ParameterizedTest
    @ValueSource(ints = {FIRST + 2, FIRST + 18, FIRST + 34, FIRST + 50})
    void aScanVisitsTheKeysOfOneDatabase(int database) {
        try (Fixture fixture = new Fixture(true, ALL)) {
            for (int i = 0; i < 1000; i++) {
                fixture.put(database, "k" + i, "v", -1);
            }
            List<String> seen = new ArrayList<>();
            long cursor = 0;
            do {
                cursor = fixture.keyspace.scan(
                        database, cursor, 7, -1, (store, record) -> seen.add(Fixture.text(store.key(record))));
            } while (cursor != 0);
            assertThat(seen).hasSize(1000).doesNotHaveDuplicates();
        }
    }

    /** When a slot has arrived, it stays hidden for a moment. */
    @Test
    void clientsOfAServerSeeItsKeysAlthoughTheSlotIsHidden() {
        try (Fixture fixture = new Fixture(true, ALL)) {
            fill(fixture);
            fixture.keyspace.hidden().add(SlotSet.of(8193).plus(SlotSet.of(Slot.of(Fixture.bytes("foo")))));
            assertThat(fixture.keyspace.size(0)).isEqualTo(1);
            assertThat(fixture.keyspace.size(FIRST + 16)).isEqualTo(2);
            List<String> seen = new ArrayList<>();
            fixture.keyspace.scan(FIRST + 16, 0, 100, -1, (store, record) -> seen.add(Fixture.text(store.key(record))));
            assertThat(seen).containsExactlyInAnyOrder("foo", "bar");
            assertThat(fixture.keyspace.randomKeys().visit(FIRST + 16, new Random(1), (_, _) -> { })).isTrue();
        }
    }

    @Test
    void numbersInFilesAreOutOfReachForOtherServers() {
        for (int i = 0; i < ALL - FIRST; i++) {
            int number = StandaloneDatabases.inFile(FIRST + i);
            assertThat(number).isGreaterThanOrEqualTo(1_000_000);
            assertThat(StandaloneDatabases.isInFile(number)).isTrue();
            assertThat(StandaloneDatabases.fromFile(number)).isEqualTo(FIRST + i);
        }
        assertThat(StandaloneDatabases.isInFile(StandaloneDatabases.inFile(ALL))).isFalse();
        assertThat(StandaloneDatabases.isInFile(0)).isFalse();
    }

    /** Two keys in each database. */
    private static void fill(Fixture fixture) {
        for (int database = 0; database < ALL; database++) {
            fixture.put(database, "foo", "v", -1);
            fixture.put(database, "bar", "v", -1);
        }
    }
}
