package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.PackedNames;
import io.granary.slots.roster.TableMemory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The order in which blocked clients are served, and how many of them a change visits. */
class BlockingKeysTest {

    private static final int CROWD = 4_000;
    private static final byte[] KEY = key("key");

    private record Client(int number, PackedNames keys, Demand demand, @Nullable String group) implements KeyWaiter {

        static Client of(int number, ValueType type, @Nullable String group, List<byte[]> keys) {
            return new Client(number, PackedNames.of(keys), new Demand(type, group != null, group, PackedNames.of(keys)), group);
        }
    }

    private final NativeMemory region = NativeMemory.reserve(0, MemoryOptions.TEST);
    private final TableMemory memory = new TableMemory(region, 0x2d358dccaa6c78a5L, 0x8bb84b93962eacc9L);
    private final BlockingKeys waiting = new BlockingKeys(memory);
    private final List<Integer> visited = new ArrayList<>();
    private int checks;

    @AfterEach
    void close() {
        region.close();
    }

    private static byte[] key(String name) {
        return Fixture.bytes(name);
    }

    /** Makes a pass in which the clients find data if {@code finds} says so. */
    private void serve(byte[] key, Predicate<Demand> concerns, Predicate<Client> finds) {
        waiting.serve(key, demand -> {
            checks++;
            return concerns.test(demand);
        }, waiter -> {
            Client client = (Client) waiter;
            visited.add(client.number());
            boolean found = finds.test(client);
            if (found) {
                waiting.remove(client);
            }
            return !found;
        });
    }

    @Test
    void aPassEndsWhenTheListIsEmpty() {
        for (int i = 0; i < CROWD; i++) {
            waiting.add(Client.of(i, ValueType.LIST, null, List.of(key("own:" + i), KEY)));
        }
        serve(KEY, _ -> visited.size() < 2, _ -> true);
        assertThat(visited).containsExactly(0, 1);
        assertThat(checks).isLessThan(10);
    }

    @Test
    void aPassLeavesTheRemovalOfDisconnectedClientsForLater() {
        record Disconnected(int number, PackedNames keys, Demand demand, boolean isSkipped) implements KeyWaiter {}
        Client connected = Client.of(CROWD, ValueType.STREAM, "group", List.of(KEY, key("other")));
        List<Disconnected> crowd = IntStream.range(0, CROWD)
                .mapToObj(i -> new Disconnected(i, connected.keys(), connected.demand(), true)).toList();
        crowd.forEach(waiting::add);
        waiting.add(connected);
        serve(KEY, _ -> true, _ -> true);
        assertThat(visited).containsExactly(CROWD);
        assertThat(waiting.keysWithoutValue()).isEqualTo(1);

        waiting.serve(key("other"), _ -> true, last -> {
            assertThat(last).isSameAs(crowd.getLast());
            waiting.remove(last);
            return false;
        });
        assertThat(waiting.isEmpty()).as("the other clients still have memory").isFalse();
        crowd.forEach(waiting::remove);
        assertThat(waiting.isEmpty()).isTrue();
        assertThat(waiting.keysWithoutValue()).isZero();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void clientsThatWaitForAnotherTypeAreNotVisited() {
        for (int i = 0; i < CROWD; i++) {
            waiting.add(Client.of(i, ValueType.SORTED_SET, null, List.of(KEY)));
        }
        waiting.add(Client.of(CROWD, ValueType.LIST, null, List.of(KEY)));
        serve(KEY, demand -> demand.type() == ValueType.LIST, _ -> true);
        assertThat(visited).containsExactly(CROWD);
        assertThat(checks).isLessThan(10);
    }

    @Test
    void anEntryVisitsTheConsumerThatGetsItAndOneMoreOfEachGroup() {
        for (int i = 0; i < CROWD; i++) {
            waiting.add(Client.of(i, ValueType.STREAM, "group:" + i % 2, List.of(KEY, key("other"))));
        }
        serve(KEY, _ -> true, client -> client.number() < 2);
        assertThat(visited).containsExactly(0, 1, 2, 3);
        assertThat(checks).isLessThan(10);
    }

    @Test
    void aClientWithoutTermsThatFindsNothingGoesBehindTheOthers() {
        for (int i = 0; i < 3; i++) {
            waiting.add(Client.of(i, ValueType.LIST, null, List.of(KEY)));
        }
        serve(KEY, _ -> visited.size() < 2, client -> client.number() == 1);
        serve(KEY, _ -> true, _ -> false);
        assertThat(visited).containsExactly(0, 1, 2, 0);
    }

    @Test
    @Tag("system")
    void aClientWhoseLastKeyDoesNotFitWaitsForNone() {
        Client client = Client.of(0, ValueType.LIST, null, List.of(KEY, new byte[(int) region.size()]));
        assertThatThrownBy(() -> waiting.add(client)).isInstanceOf(MemoryExhaustedException.class);
        assertThat(waiting.isEmpty()).isTrue();
        assertThat(memory.usedBytes()).isZero();
    }

    /** The model is Redis's algorithm: one queue, and each consumer of the stream that finds nothing goes to its end. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void consumersOfSeveralStreamsAreServedAsIfEachHadTried() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("BlockingKeysTest: seed " + seed);
        Random random = new Random(seed);
        List<Client> queue = new ArrayList<>();
        for (int step = 0; step < 20_000; step++) {
            int choice = random.nextInt(10);
            if (choice < 6 && queue.size() < 40) {
                List<byte[]> keys = random.ints(1 + random.nextInt(3), 0, 4).mapToObj(i -> key("s" + i)).toList();
                queue.add(Client.of(step, ValueType.STREAM, "group:" + random.nextInt(2), keys));
                waiting.add(queue.getLast());
            } else if (choice == 6 && !queue.isEmpty()) {
                waiting.remove(queue.remove(random.nextInt(queue.size())));
            } else {
                addEntries(key("s" + random.nextInt(4)), random.nextInt(3), queue);
            }
            long keys = queue.stream().flatMap(client -> client.keys().stream()).map(ByteBuffer::wrap).distinct().count();
            assertThat(waiting.keys()).isEqualTo((int) keys).isEqualTo(waiting.keysWithoutValue());
        }
        queue.forEach(waiting::remove);
        assertThat(memory.usedBytes()).isZero();
    }

    private void addEntries(byte[] stream, int entries, List<Client> queue) {
        List<Client> expected = new ArrayList<>();
        Predicate<Client> ofModel = takes(entries, expected);
        for (Client client : List.copyOf(queue)) {
            if (client.keys().stream().anyMatch(key -> Arrays.equals(key, stream)) && queue.remove(client) && !ofModel.test(client)) {
                queue.add(client);
            }
        }
        List<Client> served = new ArrayList<>();
        serve(stream, _ -> true, takes(entries, served));
        assertThat(served).isEqualTo(expected);
    }

    /** Each group has so many entries, and a consumer takes one. */
    private static Predicate<Client> takes(int entries, List<Client> served) {
        Map<String, Integer> tries = new HashMap<>();
        return client -> tries.merge(String.valueOf(client.group()), 1, Integer::sum) <= entries && served.add(client);
    }
}
