package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * An {@link IdTree} beside a map from master IDs to the elements of a leaf, of which each counts as an entry, and the
 * {@link KeyedTree} below it beside a map.
 */
final class IdTreeModel extends TreeModel {

    private static final long SEQUENCE = 7;

    private final IdTree tree;
    private final PackedElement read = new PackedElement();
    private final TreeMap<Long, List<String>> leaves = new TreeMap<>();

    /** By the four numbers of the key, as one text that has the same order. */
    private final TreeMap<String, String> groups = new TreeMap<>();
    private final Map<Integer, Long> numberedLeaves = new TreeMap<>();
    private long lastMs = 10;

    IdTreeModel(TestSlot slot, Random random) {
        super(slot, random);
        this.tree = new IdTree(slot.memory, hash);
        this.head = tree.create(slot);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        if (random.nextBoolean()) {
            operateOnGroups(dice, growing);
        } else if (leaves.isEmpty() || dice < (growing ? 20 : 3)) {
            addLeaf();
        } else if (dice < 60) {
            append();
        } else if (dice < 70) {
            removeLeaf(growing ? leaves.firstKey() : anyKey());
        } else if (dice < 75) {
            removeEntry();
        } else {
            find();
        }
    }

    private void operateOnGroups(int dice, boolean growing) {
        int first = random.nextInt(5);
        int second = random.nextInt(5) * 400_000_000;
        long number = random.nextInt(200);
        long ms = number % 2 == 0 ? number : number << 50;
        String key = key(first, second, ms, SEQUENCE);
        KeyedTree tree = this.tree.groups();
        if (dice < (growing ? 50 : 15)) {
            String bytes = dice == 0 ? "long".repeat(500) : value();
            boolean isNew = put(tree, first, second, ms, bytes);
            assertThat(groups.put(key, bytes) == null).isEqualTo(isNew);
        } else if (dice < 70) {
            boolean found = tree.find(first, second, ms, SEQUENCE);
            if (found) {
                tree.remove();
            }
            assertThat(groups.remove(key) != null).isEqualTo(found);
        } else if (dice < 80 && tree.find(first, second, ms, SEQUENCE) && tree.length() > 0) {
            tree.memory().set(Layouts.BYTE, tree.change(), (byte) '!');
            groups.compute(key, (_, bytes) -> "!" + bytes.substring(1));
        } else if (dice < 90) {
            Map.Entry<String, String> expected = groups.lowerEntry(key);
            assertThat(tree.seekBefore(first, second, ms, SEQUENCE)).isEqualTo(expected != null);
            if (expected != null) {
                assertThat(shown(tree)).isEqualTo(expected.toString());
            }
            assertThat(tree.countBefore(first, second, ms, SEQUENCE)).isEqualTo(groups.headMap(key).size());
        } else {
            Map.Entry<String, String> expected = groups.ceilingEntry(key);
            assertThat(tree.seek(first, second, ms, SEQUENCE)).isEqualTo(expected != null);
            if (expected != null) {
                assertThat(shown(tree)).isEqualTo(expected.toString());
                assertThat(tree.next()).isEqualTo(groups.higherKey(expected.getKey()) != null);
            }
        }
    }

    private static String key(int first, int second, long ms, long sequence) {
        return first + " " + HexFormat.of().toHexDigits(second) + " " + HexFormat.of().toHexDigits(ms) + " " + sequence;
    }

    private static String shown(KeyedTree tree) {
        return key(tree.first(), tree.second(), tree.ms(), tree.sequence()) + "="
                + text(tree.memory(), tree.offset(), tree.length());
    }

    private long anyKey() {
        Long key = leaves.ceilingKey(random.nextLong(lastMs + 1));
        return key == null ? leaves.lastKey() : key;
    }

    private void addLeaf() {
        String first = value();
        long ms = lastMs + 1 + random.nextInt(5);
        long at = tree.addLeaf(ms, SEQUENCE, Listpack.elementBytes(bytes(first), 0, first.length()), 1);
        Listpack.write(bytes(first), 0, first.length(), tree.memory(), at);
        tree.lastId(ms, SEQUENCE);
        tree.added(ms / 2);
        lastMs = ms;
        leaves.put(ms, new ArrayList<>(List.of(first)));
    }

    /** As XADD: at the end of the last leaf. */
    private void append() {
        String entry = value();
        tree.seekLast();
        int size = (int) Listpack.elementBytes(bytes(entry), 0, entry.length());
        long at = tree.append(size);
        Listpack.write(bytes(entry), 0, entry.length(), tree.memory(), at);
        leaves.lastEntry().getValue().add(entry);
    }

    private void removeLeaf(long ms) {
        tree.seek(ms, SEQUENCE);
        tree.removeLeaf();
        leaves.remove(ms);
    }

    /** Removes the first element of a leaf, or the leaf if it is the only one. */
    private void removeEntry() {
        long ms = anyKey();
        List<String> entries = leaves.get(ms);
        if (entries.size() == 1) {
            removeLeaf(ms);
            return;
        }
        tree.seek(ms, SEQUENCE);
        tree.replace(tree.first(), Listpack.next(tree.memory(), tree.first()) - tree.first(), 0, -1);
        entries.removeFirst();
    }

    private void find() {
        long ms = random.nextLong(lastMs + 3);
        tree.seek(ms, SEQUENCE + random.nextInt(3) - 1);
        Long expected = leaves.floorKey(ms);
        if (expected != null && expected < ms) {
            assertThat(tree.masterMs()).isEqualTo(expected);
            assertThat(tree.masterSequence()).isEqualTo(SEQUENCE);
            assertThat(tree.entries()).isEqualTo(leaves.get(expected).size());
            assertThat(elements(tree.first())).isEqualTo(leaves.get(expected));
            Long next = leaves.higherKey(expected);
            assertThat(tree.next()).isEqualTo(next != null);
            assertThat(tree.masterMs()).isEqualTo(next == null ? expected : next);
        }
    }

    private List<String> elements(long first) {
        List<String> elements = new ArrayList<>();
        for (long at = first; !Listpack.isEnd(tree.memory(), at); at = Listpack.next(tree.memory(), at)) {
            read.read(tree.memory(), at);
            elements.add(text(read.bytes(), read.offset(), read.length()));
        }
        return elements;
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        // A stream grows only at its end, so only the tree below keeps the order of the numbers.
        if (number % numberedPerLeaf() == 0) {
            addLeaf();
            numberedLeaves.put(number, lastMs);
        }
        String bytes = numberedName(number).repeat(13);
        assertThat(put(tree.groups(), 1, 2, number, bytes)).isTrue();
        groups.put(key(1, 2, number, SEQUENCE), bytes);
    }

    /** Stores a text under a key, and replaces any old text. Returns whether the key is new. */
    private boolean put(KeyedTree into, int first, int second, long ms, String text) {
        long entries = into.isAbsent() ? 0 : into.size();
        long place = into.makeRoom(first, second, ms, SEQUENCE, text.length());
        MemorySegment.copy(bytes(text), 0, into.memory(), place, text.length());
        return into.size() > entries;
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        if (numberedLeaves.containsKey(number)) {
            removeLeaf(numberedLeaves.remove(number));
        }
        assertThat(tree.groups().find(1, 2, number, SEQUENCE)).isTrue();
        tree.groups().remove();
        groups.remove(key(1, 2, number, SEQUENCE));
    }

    @Override
    int numberedPerLeaf() {
        return 4;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        Map<Long, List<String>> found = new TreeMap<>();
        tree.seek(0, 0);
        if (tree.hasLeaf()) {
            do {
                found.put(tree.masterMs(), elements(tree.first()));
            } while (tree.next());
        }
        assertThat(found).isEqualTo(leaves);
        assertThat(tree.size()).isEqualTo(leaves.values().stream().mapToLong(List::size).sum());
        assertThat(IdTree.lastMs(tree.head())).isEqualTo(lastMs == 10 ? 0 : lastMs);
        List<String> entries = new ArrayList<>();
        for (boolean more = tree.groups().seek(0, 0, 0, 0); more; more = tree.groups().next()) {
            entries.add(shown(tree.groups()));
        }
        assertThat(entries).isEqualTo(groups.entrySet().stream().map(Map.Entry::toString).toList());
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(tree.head().leaves()).isEqualTo(Math.max(1, leaves.size()));
    }

    @Override
    Object copy() {
        return Stream.concat(
                leaves.values().stream().flatMap(List::stream), groups.entrySet().stream().map(Map.Entry::toString)).toList();
    }

    @Override
    Object empty() {
        return new ArrayList<String>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collectBelow(Object into, long leaf, long elements) {
        int before = ((List<String>) into).size();
        tree.groups().readLeaf(leaf, entry -> ((List<String>) into).add(shown(entry)));
        assertThat((List<String>) into).hasSize((int) (before + elements));
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long elements) {
        if (elements > 0) {
            tree.show(leaf);
            ((List<String>) into).addAll(elements(tree.first()));
        }
    }
}
