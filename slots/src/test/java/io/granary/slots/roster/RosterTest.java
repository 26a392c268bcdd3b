package io.granary.slots.roster;

import static io.granary.slots.roster.TableMemory.NONE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the off-heap tables with Java's collections. */
class RosterTest {

    private final NativeMemory region = NativeMemory.reserve(0, MemoryOptions.TEST);
    private final TableMemory memory = new TableMemory(region, 0x2d358dccaa6c78a5L, 0x8bb84b93962eacc9L);
    private final Roster roster = new Roster(memory);

    @AfterEach
    void close() {
        region.close();
    }

    /** Some names differ only in the number of zeros at their end. */
    private Name name(int number) {
        return memory.name((number / 20 + "\0".repeat(number % 20)).getBytes(ISO_8859_1));
    }

    private List<Long> clients(Name name) {
        return LongStream.iterate(roster.first(name), entry -> entry != NONE, roster::next).mapToObj(roster::client).toList();
    }

    private void remove(Name name, long client) {
        long entry = roster.find(name, client);
        assertThat(roster.name(entry)).isEqualTo(name);
        roster.remove(entry);
        memory.free(entry);
    }

    @Test
    @Tag("seeded")
    void eachNameHasItsClientsInOrderAndAnEmptyRosterHasNoMemory() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("RosterTest: seed " + seed);
        Random random = new Random(seed);
        for (int names : List.of(1, 6, 2_000, 40)) {
            Map<Name, List<Long>> model = new HashMap<>();
            for (int step = 0; step < 5_000; step++) {
                Name name = name(random.nextInt(names));
                Long client = random.nextLong(4);
                List<Long> clients = model.computeIfAbsent(name, _ -> new ArrayList<>());
                if (clients.remove(client)) {
                    remove(name, client);
                } else {
                    assertThat(roster.find(name, client)).isEqualTo(NONE);
                    assertThat(roster.isAlone(roster.add(name, client, Roster.FIELDS))).isEqualTo(clients.isEmpty());
                    clients.add(client);
                }
                assertThat(clients(name)).isEqualTo(clients);
            }
            roster.forEachName(name -> model.getOrDefault(name, List.of()).forEach(client -> remove(name, client)));
            assertThat(memory.usedBytes()).isZero();
        }
    }

    @Test
    void namesWithEqualHashesStayApart() {
        List<Name> names = List.of(
                new Name(new byte[0], 7), new Name(new byte[1], 7), new Name(new byte[] {-1}, 7), new Name(new byte[9], 7));
        names.forEach(name -> roster.add(name, names.indexOf(name), Roster.FIELDS));
        names.forEach(name -> assertThat(clients(name)).containsExactly((long) names.indexOf(name)));
    }

    @Test
    void aScanVisitsEachNameOnceWhileTheTableGrowsAndShrinks() {
        NameTable table = new NameTable(memory, NameTable.FIELDS);
        Set<Name> staying = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            staying.add(table.name(table.findOrAdd(name(i))));
        }
        Deque<Long> passing = new ArrayDeque<>();
        List<Name> visited = new ArrayList<>();
        int changes = 0;
        int cursor = 0;
        do {
            cursor = table.scan(cursor, cell -> visited.add(table.name(cell)));
            for (int i = 0; i < 37; i++, changes++) {
                if (changes % 2_000 < 1_000) {
                    passing.add(table.findOrAdd(name(staying.size() + changes)));
                } else {
                    table.remove(passing.remove());
                }
            }
        } while (cursor != 0);
        assertThat(changes).isGreaterThan(10_000);
        assertThat(visited).doesNotHaveDuplicates().containsAll(staying);
    }

    @Test
    void aNameForWhichThereIsNoMemoryChangesNothing() {
        Name tooLong = memory.name(new byte[(int) region.size()]);
        assertThatThrownBy(() -> roster.add(tooLong, 1, Roster.FIELDS)).isInstanceOf(MemoryExhaustedException.class);
        assertThat(roster.isEmpty()).isTrue();
        assertThat(memory.usedBytes()).isZero();
    }
}
