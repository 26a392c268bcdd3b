package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Random;

/** A {@link ByteTree} beside a text. */
final class ByteTreeModel extends TreeModel {

    private static final int LONG_BYTES_MAX = 20_000;
    private static final int NUMBERED_BYTES = 400;

    private final ByteTree tree;
    private final StringBuilder text = new StringBuilder();

    ByteTreeModel(TestSlot slot, Random random) {
        super(slot, random);
        this.tree = new ByteTree(slot.memory);
        this.head = tree.create(slot);
    }

    @Override
    void operate(boolean growing) {
        tree.open(slot, head);
        int dice = random.nextInt(100);
        if (dice < (growing ? 60 : 20)) {
            insert(dice % 3 == 0 ? 0 : dice % 3 == 1 ? text.length() : random.nextInt(text.length() + 1));
        } else if (text.isEmpty()) {
            assertThat(tree.size()).isZero();
        } else if (dice < 90) {
            int from = random.nextInt(text.length());
            remove(from, random.nextInt(Math.min(text.length() - from, dice == 75 ? LONG_BYTES_MAX : 40) + 1));
        } else if (dice < 95) {
            write(random.nextInt(text.length()));
        } else {
            replace(random.nextInt(text.length()));
        }
        assertThat(tree.size()).isEqualTo(text.length());
    }

    private String some() {
        return random.nextInt(500) == 0 ? Integer.toString(random.nextInt(10)).repeat(random.nextInt(LONG_BYTES_MAX)) : value();
    }

    private void insert(int at) {
        String added = some();
        if (at == text.length() && random.nextInt(4) == 0) {
            tree.appendZeros(added.length());
            text.append("\0".repeat(added.length()));
            return;
        }
        tree.insert(at, bytes(added), 0, added.length());
        text.insert(at, added);
    }

    private void remove(int from, int count) {
        tree.remove(from, count);
        text.delete(from, from + count);
    }

    private void write(int at) {
        String over = some();
        String written = over.substring(0, Math.min(over.length(), text.length() - at));
        if (random.nextBoolean()) {
            tree.write(at, bytes(written), 0, written.length());
        } else {
            tree.own(at, written.length());
            MemorySegment source = bytes(written);
            for (int i = 0; i < written.length(); i++) {
                tree.write(at + i, source, i, 1);
            }
        }
        text.replace(at, at + written.length(), written);
    }

    private void replace(int at) {
        int removed = random.nextInt(Math.min(text.length() - at, 40) + 1);
        String added = some();
        tree.replace(at, removed, bytes(added), 0, added.length());
        text.replace(at, at + removed, added);
    }

    @Override
    void addNumbered(int number, int rank) {
        tree.open(slot, head);
        String added = numberedName(number).repeat(NUMBERED_BYTES).substring(0, NUMBERED_BYTES);
        tree.insert((long) rank * NUMBERED_BYTES, bytes(added), 0, NUMBERED_BYTES);
        text.insert(rank * NUMBERED_BYTES, added);
    }

    @Override
    void removeNumbered(int number, int rank) {
        tree.open(slot, head);
        remove(rank * NUMBERED_BYTES, NUMBERED_BYTES);
    }

    @Override
    int numberedPerLeaf() {
        return 5;
    }

    @Override
    void compare() {
        tree.open(slot, head);
        StringBuilder found = new StringBuilder();
        while (found.length() < tree.size()) {
            assertThat(tree.find(found.length())).isEqualTo(found.length());
            found.append(text(tree.memory(), tree.leafAddress(), tree.leafBytes()));
        }
        assertThat(found.toString()).isEqualTo(text.toString());
        if (!text.isEmpty()) {
            int from = random.nextInt(text.length());
            int length = Math.min(text.length() - from, LONG_BYTES_MAX);
            tree.read(from, scratch.fill((byte) 1), 0, length);
            assertThat(text(scratch, 0, length)).isEqualTo(text.substring(from, from + length));
            assertThat(tree.memory().get(ValueLayout.JAVA_BYTE, tree.address(from))).isEqualTo((byte) text.charAt(from));
        }
        assertThat(tree.head().bytes()).isEqualTo(slot.bytes);
    }

    @Override
    void end() {
        assertThat(tree.head().leaves()).isLessThan(2 + text.length() / 50);
    }

    @Override
    Object copy() {
        return text.toString();
    }

    @Override
    StringBuilder empty() {
        return new StringBuilder();
    }

    @Override
    void collect(Object into, long leaf, long elements) {
        tree.show(leaf);
        assertThat(tree.leafBytes()).isEqualTo(elements);
        ((StringBuilder) into).append(text(tree.memory(), tree.leafAddress(), tree.leafBytes()));
    }
}
