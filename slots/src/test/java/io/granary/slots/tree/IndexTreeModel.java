package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** An {@link IndexTree} beside a sorted map. */
final class IndexTreeModel extends TreeModel {

    /** The model shifts unsigned indexes, so that the signed order of its keys is the order of the indexes. */
    private static final long SHIFT = Long.MIN_VALUE;

    private final IndexTree tree;
    private final TreeMap<Long, String> strings = new TreeMap<>();
    private final PackedElement read = new PackedElement();

    IndexTreeModel(TestSlot slot, Random random) {
        super(slot, random);
        this.tree = new IndexTree(slot.memory);
        this.head = tree.create(slot);
    }

    /** Most indexes are close together; some lie anywhere. */
    private long index() {
        return switch (random.nextInt(8)) {
            case 0 -> random.nextLong() >>> random.nextInt(Long.SIZE);
            case 1 -> -2 - random.nextInt(100);
            case 2, 3 -> strings.isEmpty() ? 0 : (strings.lastKey() ^ SHIFT) + 1;
            default -> random.nextInt(10_000);
        };
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        long index = index();
        if (dice < (growing ? 60 : 20)) {
            put(index);
        } else if (dice < 80) {
            boolean found = tree.find(index);
            assertThat(found).isEqualTo(strings.containsKey(index ^ SHIFT));
            if (found) {
                tree.remove();
                strings.remove(index ^ SHIFT);
            }
        } else if (dice == 80 && random.nextInt(10) == 0) {
            removeRange(index, index());
        } else {
            walk(index);
        }
        assertThat(tree.size()).isEqualTo(strings.size());
    }

    private void put(long index) {
        String string = random.nextInt(3) == 0 ? Integer.toString(random.nextInt())
                : random.nextInt(300) == 0 ? "large".repeat(1 + random.nextInt(2_000)) : value();
        assertThat(tree.put(index, bytes(string), 0, string.length())).isEqualTo(!strings.containsKey(index ^ SHIFT));
        strings.put(index ^ SHIFT, string);
    }

    private void removeRange(long one, long other) {
        long low = Math.min(one ^ SHIFT, other ^ SHIFT);
        long high = Math.max(one ^ SHIFT, other ^ SHIFT);
        Map<Long, String> range = strings.subMap(low, true, high, true);
        int count = range.size();
        try {
            assertThat(tree.remove(low ^ SHIFT, high ^ SHIFT)).isEqualTo(count);
        } catch (MemoryExhaustedException e) {
            assertThat(tree.size()).isEqualTo(strings.size());
            throw e;
        }
        range.clear();
    }

    private String shown() {
        PackedElement element = tree.element();
        return text(element.bytes(), element.offset(), element.length());
    }

    private void walk(long from) {
        boolean forward = random.nextBoolean();
        Map.Entry<Long, String> entry = forward ? strings.ceilingEntry(from ^ SHIFT) : strings.floorEntry(from ^ SHIFT);
        boolean more = forward ? tree.seekFrom(from) : tree.seekUpTo(from);
        for (int i = 0; i < 10; i++) {
            assertThat(more).isEqualTo(entry != null);
            if (entry == null) {
                return;
            }
            assertThat(tree.index()).isEqualTo(entry.getKey() ^ SHIFT);
            assertThat(shown()).isEqualTo(entry.getValue());
            entry = forward ? strings.higherEntry(entry.getKey()) : strings.lowerEntry(entry.getKey());
            more = forward ? tree.next() : tree.previous();
        }
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        String string = numberedName(number).repeat(26);
        assertThat(tree.put(number, bytes(string), 0, string.length())).isTrue();
        strings.put(number ^ SHIFT, string);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        removeRange(number, number);
    }

    @Override
    int numberedPerLeaf() {
        return 5;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        TreeMap<Long, String> found = new TreeMap<>();
        for (boolean more = tree.seekFrom(0); more; more = tree.next()) {
            found.put(tree.index() ^ SHIFT, shown());
        }
        assertThat(found).isEqualTo(strings);
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(tree.head().leaves()).isLessThan(2 + strings.size() / 2);
    }

    @Override
    Object copy() {
        return new TreeMap<>(strings);
    }

    @Override
    Object empty() {
        return new TreeMap<Long, String>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long elements) {
        int count = 0;
        long at = tree.elements(leaf);
        for (; !Listpack.isEnd(tree.memory, at); at = Listpack.skip(tree.memory, at, 2)) {
            read.read(tree.memory, Listpack.next(tree.memory, at));
            ((Map<Long, String>) into).put(Listpack.integer(tree.memory, at) ^ SHIFT, text(read.bytes(), read.offset(), read.length()));
            count++;
        }
        assertThat(count).isEqualTo(elements);
    }
}
