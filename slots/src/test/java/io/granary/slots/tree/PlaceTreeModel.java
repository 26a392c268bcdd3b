package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A {@link PlaceTree} beside a list. */
final class PlaceTreeModel extends TreeModel {

    private final PlaceTree tree;
    private final PackedElement read = new PackedElement();
    private final List<String> list = new ArrayList<>();

    /** @param listpackSize as {@code list-max-listpack-size} */
    PlaceTreeModel(TestSlot slot, Random random, int listpackSize) {
        super(slot, random);
        this.tree = new PlaceTree(slot.memory);
        this.tree.limit(listpackSize);
        this.head = tree.create(slot);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        if (dice < (growing ? 60 : 20)) {
            insert(dice % 3 == 0 ? 0 : dice % 3 == 1 ? list.size() : random.nextInt(list.size() + 1));
        } else if (list.isEmpty()) {
            assertThat(tree.size()).isZero();
        } else if (dice < 75) {
            remove(dice % 3 == 0 ? 0 : dice % 3 == 1 ? list.size() - 1 : random.nextInt(list.size()), 1);
        } else if (dice == 75) {
            int from = random.nextInt(list.size());
            remove(from, 1 + random.nextInt(Math.min(list.size() - from, 2_000)));
        } else if (dice < 85) {
            set(random.nextInt(list.size()));
        } else if (dice == 85) {
            addLeaf();
        } else {
            walk(random.nextInt(list.size()));
        }
        assertThat(tree.size()).isEqualTo(list.size());
    }

    private String element() {
        return random.nextInt(3) == 0 ? Integer.toString(random.nextInt())
                : random.nextInt(500) == 0 ? "large".repeat(4_000) : value();
    }

    private void insert(int rank) {
        String element = element();
        tree.insert(rank, bytes(element), 0, element.length());
        list.add(rank, element);
    }

    private void remove(int from, int count) {
        tree.remove(from, count);
        list.subList(from, from + count).clear();
    }

    private void set(int rank) {
        String element = element();
        tree.set(rank, bytes(element), 0, element.length());
        list.set(rank, element);
    }

    /** As a list is loaded from an RDB. */
    private void addLeaf() {
        List<String> elements = List.of("one", "2", "three");
        long end = Listpack.first(0);
        for (String element : elements) {
            end = Listpack.write(bytes(element), 0, element.length(), scratch, end);
        }
        Listpack.writeEnd(scratch, end);
        Listpack.writeHeader(scratch, 0, end + 1, elements.size());
        tree.addAll(scratch, 0);
        list.addAll(elements);
    }

    private String shown() {
        PackedElement element = tree.element();
        return text(element.bytes(), element.offset(), element.length());
    }

    private void walk(int from) {
        tree.at(from);
        assertThat(shown()).isEqualTo(list.get(from));
        boolean forward = random.nextBoolean();
        int rank = from;
        for (int i = 0; i < 10; i++) {
            int next = forward ? rank + 1 : rank - 1;
            boolean more = next >= 0 && next < list.size();
            assertThat(forward ? tree.next(tree.read(new PackedElement())) : tree.previous()).isEqualTo(more);
            if (!more) {
                return;
            }
            rank = next;
            assertThat(shown()).isEqualTo(list.get(rank));
        }
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        String element = numberedName(number);
        tree.insert(rank, bytes(element), 0, element.length());
        list.add(rank, element);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        remove(rank, 1);
    }

    @Override
    int numberedPerLeaf() {
        return tree.leafEntriesMax;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        List<String> found = new ArrayList<>();
        if (tree.size() > 0) {
            tree.at(0);
            do {
                found.add(shown());
            } while (tree.next(tree.read(new PackedElement())));
        }
        assertThat(found).isEqualTo(list);
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(tree.head().leaves()).isLessThan(2 + list.size() / 2);
    }

    @Override
    Object copy() {
        return new ArrayList<>(list);
    }

    @Override
    Object empty() {
        return new ArrayList<String>();
    }

    @Override
    @SuppressWarnings("unchecked")
    void collect(Object into, long leaf, long elements) {
        int count = 0;
        long at = leaf + BlockTree.LEAF_HEADER_BYTES;
        for (; !Listpack.isEnd(slot.memory.segment(), at); at = Listpack.next(slot.memory.segment(), at)) {
            read.read(slot.memory.segment(), at);
            ((List<String>) into).add(text(read.bytes(), read.offset(), read.length()));
            count++;
        }
        assertThat(count).isEqualTo(elements);
    }
}
