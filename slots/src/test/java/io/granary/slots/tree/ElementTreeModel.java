package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** An {@link ElementTree} beside a list, and its {@link NameOrder} beside a map. As in a vector set, element 0 has no name, and stays. */
final class ElementTreeModel extends TreeModel {

    private record Element(String name, String data) {}

    private static final int NAMES = 4_000;
    private static final int NAME_OFFSET = 2 * Integer.BYTES;

    private final ElementTree tree;
    private final List<Element> elements = new ArrayList<>(List.of(new Element("", "")));
    private final TreeMap<String, Integer> numbers = new TreeMap<>();

    ElementTreeModel(TestSlot slot, Random random) {
        super(slot, random);
        this.tree = new ElementTree(slot.memory);
        this.head = tree.create(slot);
        tree.add(scratch, 0, NAME_OFFSET);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        String name = name(NAMES);
        Map.Entry<String, Integer> next = numbers.ceilingEntry(name);
        assertThat(tree.names().seekFrom(bytes(name), 0, name.length()) ? tree.names().number() : -1)
                .isEqualTo(next == null ? -1 : next.getValue());
        if (dice < (growing ? 70 : 20)) {
            if (add(name, false) && dice % 4 == 0) {
                add(random.nextBoolean() ? name + "0" : name(NAMES), true);
            }
        } else if (next != null && dice < 85) {
            remove(next.getKey());
        } else if (next != null) {
            replaceData(next.getValue());
        }
        assertThat(tree.size()).isEqualTo(elements.size());
    }

    private boolean add(String name, boolean afterAddition) {
        NameOrder names = tree.names();
        int found = afterAddition ? names.findBesideAdded(bytes(name), 0, name.length()) : names.find(bytes(name), 0, name.length());
        assertThat(found).isEqualTo(numbers.getOrDefault(name, -1));
        if (found >= 0) {
            return false;
        }
        String data = value();
        MemorySegment element = bytes(" ".repeat(NAME_OFFSET) + name + data);
        element.set(Layouts.INT, 0, Integer.BYTES);
        element.set(Layouts.INT, Integer.BYTES, name.length());
        numbers.put(name, tree.add(element, 0, NAME_OFFSET + name.length() + data.length()));
        elements.add(new Element(name, data));
        return true;
    }

    private void remove(String name) {
        int number = numbers.get(name);
        tree.own(number);
        tree.own(elements.size() - 1);
        tree.remove(number);
        numbers.put(elements.getLast().name, number);
        numbers.remove(name);
        elements.set(number, elements.getLast());
        elements.removeLast();
    }

    private void replaceData(int number) {
        Element old = elements.get(number);
        String data = value();
        int at = NAME_OFFSET + old.name.length();
        MemorySegment.copy(bytes(data), 0, tree.memory(), tree.replace(number, at, old.data.length(), data.length()) + at, data.length());
        elements.set(number, new Element(old.name, data));
    }

    private Element read(long element) {
        String all = text(tree.memory(), element + NAME_OFFSET, tree.bytes(element) - NAME_OFFSET);
        return new Element(all.substring(0, tree.nameLength(element)), all.substring(tree.nameLength(element)));
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        // Each element is a leaf of its own. With full leaves of names, the tree of the elements would be very large.
        tree.names().leafBytesMax = BlockTree.LEAF_HEADER_BYTES + (numberedPerLeaf() + 1) * Integer.BYTES;
        add(numberedName(number), false);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        remove(numberedName(number));
    }

    @Override
    int numberedPerLeaf() {
        return 8;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        List<Element> found = new ArrayList<>();
        for (int number = 0; number < tree.size(); number++) {
            found.add(read(tree.element(number)));
        }
        assertThat(found).isEqualTo(elements);
        List<Integer> order = new ArrayList<>();
        for (boolean more = tree.names().seekFirst(); more; more = tree.names().next()) {
            order.add(tree.names().number());
        }
        assertThat(order).isEqualTo(List.copyOf(numbers.values()));
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(tree.names().head().height()).isPositive();
    }

    @Override
    Object copy() {
        return new ArrayList<>(elements);
    }

    @Override
    Object empty() {
        return new ArrayList<Element>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long count) {
        assertThat(count).isOne();
        ((List<Element>) into).add(read(ElementTree.elementIn(leaf)));
    }
}
