package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.tree.CellOwner;
import io.granary.slots.tree.FieldHash;
import io.granary.slots.tree.IdTree;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random operations on consumer groups, done to them and to plain Java collections. */
@Tag("system")
class ConsumerGroupsTest {

    private static final int OPERATIONS = 30_000;
    private static final int NAMES = 12;

    /** Many names have the same hash. */
    private static final FieldHash WEAK_HASH = (bytes, offset, length) -> length % 3;

    private record Pending(String consumer, long deliveredMs, long deliveries) {}

    private record Times(long seenMs, long activeMs) {}

    private static final class Group {

        StreamId lastId = StreamId.MIN;
        long entriesRead = ConsumerGroup.UNKNOWN;
        final TreeMap<String, Times> consumers = new TreeMap<>();
        final TreeMap<StreamId, Pending> pending = new TreeMap<>();

        List<String> shown(String consumer) {
            return pending.entrySet().stream().filter(e -> consumer == null || e.getValue().consumer.equals(consumer))
                    .map(e -> e.getKey() + " " + e.getValue()).toList();
        }
    }

    private static final class Owner implements CellOwner {

        private final Heap heap;
        long bytes;

        Owner(NativeMemory memory) {
            heap = new Heap(memory);
        }

        @Override
        public Heap heap() {
            return heap;
        }

        @Override
        public void addBytes(long more) {
            bytes += more;
        }

        @Override
        public void leaveToSnapshot(long left) {
            throw new AssertionError("there is no snapshot");
        }
    }

    private final Random random = new Random(18);
    private final TreeMap<String, Group> model = new TreeMap<>();

    @Test
    void groupsAreWhatThePlainCollectionsAre() {
        try (NativeMemory memory = NativeMemory.reserve(64 << 20, MemoryOptions.TEST)) {
            Owner owner = new Owner(memory);
            IdTree stream = new IdTree(memory, WEAK_HASH);
            stream.create(owner);
            ConsumerGroups groups = new ConsumerGroups(stream.groups());
            for (int i = 0; i < OPERATIONS; i++) {
                operate(groups, i % 10_000 < 7_000);
                if (i % 500 == 0) {
                    compare(groups);
                }
            }
            compare(groups);
            groups.all().forEach(groups::remove);
            assertThat(stream.groups().size()).isZero();
            assertThat(owner.bytes).isEqualTo(owner.heap.usedBytes()).isLessThan(1_000);
        }
    }

    private String anyName() {
        int number = random.nextInt(NAMES);
        return "name-".repeat(number % 4) + number;
    }

    private StreamId anyId() {
        return new StreamId(random.nextInt(300) - 20, random.nextInt(3) - 1);
    }

    private static <T> T named(String name, NamedFunction<T> function) {
        MemorySegment bytes = Layouts.nativeCopy(name.getBytes(StandardCharsets.ISO_8859_1));
        return function.apply(bytes, 0, name.length());
    }

    @FunctionalInterface
    private interface NamedFunction<T> {

        T apply(MemorySegment bytes, long offset, int length);
    }

    private void operate(ConsumerGroups groups, boolean growing) {
        String name = anyName();
        Group expected = model.get(name);
        ConsumerGroup group = named(name, groups::find);
        assertThat(group == null).isEqualTo(expected == null);
        int dice = random.nextInt(1_000);
        if (group == null) {
            if (growing) {
                create(groups, name);
            }
        } else if (dice < 3) {
            groups.remove(group);
            model.remove(name);
        } else if (dice < 100) {
            expected.lastId = anyId();
            expected.entriesRead = random.nextInt(100) - 1L;
            group.read(expected.lastId, expected.entriesRead);
        } else if (dice < 110) {
            StreamId id = anyId();
            assertThat(groups.refersTo(id)).isEqualTo(model.values().stream()
                    .anyMatch(each -> each.pending.containsKey(id) || each.lastId.compareTo(id) < 0));
            groups.forget(id, null);
            model.values().forEach(each -> each.pending.remove(id));
        } else if (dice < (growing ? 300 : 900)) {
            StreamId id = anyId();
            boolean found = groups.pending().find(group.number(), id.ms(), id.sequence());
            assertThat(found).isEqualTo(expected.pending.remove(id) != null);
            if (found) {
                groups.pending().remove();
            }
        } else {
            operateOnConsumer(groups.pending(), group, expected, dice);
        }
    }

    private void create(ConsumerGroups groups, String name) {
        Group created = new Group();
        created.lastId = anyId();
        model.put(name, created);
        named(name, (bytes, at, length) -> groups.create(bytes, at, length, created.lastId, ConsumerGroup.UNKNOWN));
    }

    private void operateOnConsumer(PendingEntries pending, ConsumerGroup group, Group expected, int dice) {
        String name = anyName();
        Consumer consumer = named(name, group::consumer);
        assertThat(consumer == null).isEqualTo(!expected.consumers.containsKey(name));
        if (consumer == null) {
            expected.consumers.put(name, new Times(dice, Consumer.NEVER));
            named(name, (bytes, at, length) -> group.createConsumer(bytes, at, length, dice));
        } else if (dice > 990) {
            group.remove(consumer);
            expected.consumers.remove(name);
            expected.pending.values().removeIf(entry -> entry.consumer.equals(name));
        } else if (dice > 950) {
            consumer.times(dice, dice + 1);
            expected.consumers.put(name, new Times(dice, dice + 1));
        } else {
            StreamId id = anyId();
            long deliveries = dice % 10 == 0 ? Long.MAX_VALUE - dice : dice;
            pending.put(group.number(), id.ms(), id.sequence(), consumer.number(), dice, deliveries);
            expected.pending.put(id, new Pending(name, dice, deliveries));
        }
    }

    private static String text(NumberedNames.Name name) {
        return new String(name.memory().asSlice(name.offset(), name.length()).toArray(Layouts.BYTE), StandardCharsets.ISO_8859_1);
    }

    private void compare(ConsumerGroups groups) {
        assertThat(groups.all().stream().map(group -> text(group.name()))).containsExactlyElementsOf(model.keySet());
        assertThat(groups.count()).isEqualTo(model.size());
        for (ConsumerGroup group : groups.all()) {
            Group expected = Objects.requireNonNull(model.get(text(group.name())));
            assertThat(group.lastId()).isEqualTo(expected.lastId);
            assertThat(group.entriesRead()).isEqualTo(expected.entriesRead);
            assertThat(group.pendingCount()).isEqualTo(expected.pending.size());
            assertThat(group.consumerCount()).isEqualTo(expected.consumers.size());
            assertThat(shown(groups.pending(), group, group.number())).isEqualTo(expected.shown(null));
            assertThat(groups.pending().last(group.number())).isEqualTo(!expected.pending.isEmpty());
            if (!expected.pending.isEmpty()) {
                assertThat(new StreamId(groups.pending().ms(), groups.pending().sequence()))
                        .isEqualTo(expected.pending.lastKey());
            }
            assertThat(group.consumers().stream().map(consumer -> text(consumer.name())))
                    .containsExactlyElementsOf(expected.consumers.keySet()).isSortedAccordingTo(Comparator.naturalOrder());
            assertThat(group.consumersWithPending().stream().map(consumer -> text(consumer.name()))).containsExactlyElementsOf(
                    expected.consumers.keySet().stream().filter(name -> !expected.shown(name).isEmpty()).toList());
            for (ConsumerGroup.Listed listed : group.consumers()) {
                Consumer consumer = listed.consumer();
                String name = text(consumer.name());
                assertThat(new Times(consumer.seenMs(), consumer.activeMs())).isEqualTo(expected.consumers.get(name));
                assertThat(shown(groups.pending(), group, consumer.number())).isEqualTo(expected.shown(name));
                assertThat(listed.pendingCount()).isEqualTo(consumer.pendingCount()).isEqualTo(expected.shown(name).size());
            }
        }
    }

    private static List<String> shown(PendingEntries pending, ConsumerGroup group, int owner) {
        List<String> shown = new ArrayList<>();
        for (boolean more = pending.seek(group.number(), owner, 0, 0); more; more = pending.next()) {
            shown.add(new StreamId(pending.ms(), pending.sequence()) + " " + new Pending(
                    text(group.consumer(pending.consumer()).name()), pending.deliveredMs(), pending.deliveries()));
        }
        return shown;
    }
}
