package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Random;

/**
 * A value in a tree beside the same value in a plain collection: each operation is done to both, and its results
 * compared.
 */
abstract class TreeModel {

    private static final int NUMBER_DIGITS = 6;

    final FieldHash hash;
    final TestSlot slot;
    final Random random;
    private final MemorySegment[] arguments = {Arena.ofAuto().allocate(1 << 16), Arena.ofAuto().allocate(1 << 16)};
    private int next;
    final MemorySegment scratch = Arena.ofAuto().allocate(1 << 16);
    long head;

    TreeModel(TestSlot slot, Random random) {
        this(slot, random, TreeModel::usualHash);
    }

    TreeModel(TestSlot slot, Random random, FieldHash hash) {
        this.hash = hash;
        this.slot = slot;
        this.random = random;
    }

    /** Does something random; {@code growing} says whether elements are rather added or removed. */
    abstract void operate(boolean growing);

    /**
     * Adds the element with a number. These elements have the order of their numbers in the tree, and in all trees below it.
     *
     * @param rank how many elements have a lower number
     */
    abstract void addNumbered(int number, int rank);

    /** The opposite of {@link #addNumbered}. */
    abstract void removeNumbered(int number, int rank);

    /** About how many numbered elements a leaf holds, if they are added in their order. */
    abstract int numberedPerLeaf();

    /** Checks the structure, and compares the whole value. */
    final void check() {
        TreeCheck.all(slot.heap(), head, hash);
        compare();
    }

    /** Goes on with a copy of the value, and frees the original. */
    final void replaceByCopy() {
        long original = head;
        Trees trees = new Trees(slot.memory, hash);
        head = trees.copy(original, slot);
        slot.addBytes(-trees.head(original).bytes());
        RemovedTrees removed = new RemovedTrees(slot.heap());
        removed.add(original);
        while (removed.step()) {
            assertThat(removed.isEmpty()).isFalse();
        }
        check();
    }

    /** Compares the whole value. */
    abstract void compare();

    /** Checks that the run has tested what it should. */
    abstract void end();

    /** A copy of the plain collection. */
    abstract Object copy();

    /** An empty collection for {@link #collect}. */
    abstract Object empty();

    /** Adds the elements of a leaf that a snapshot has read to a collection. */
    abstract void collect(Object into, long leaf, long elements);

    /** As {@link #collect}, for a leaf of the tree below. */
    void collectBelow(Object into, long leaf, long elements) {
        throw new AssertionError("a snapshot reads no tree below this one");
    }

    // -- bytes

    static String numberedName(int number) {
        String digits = Integer.toString(number);
        return "@" + "0".repeat(NUMBER_DIGITS - digits.length()) + digits;
    }

    /** Spreads names evenly, but keeps the order of those that begin with a {@link #numberedName}. */
    static long usualHash(MemorySegment bytes, long offset, int length) {
        long hash = 0;
        if (length > NUMBER_DIGITS && bytes.get(Layouts.BYTE, offset) == '@') {
            for (int i = 1; i <= NUMBER_DIGITS; i++) {
                hash = hash * 10 + bytes.get(Layouts.BYTE, offset + i) - '0';
            }
            return hash << 44 | hash;
        }
        for (int i = 0; i < length; i++) {
            hash = hash * 31 + bytes.get(Layouts.BYTE, offset + i);
            hash = (hash ^ hash >>> 32) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        return hash;
    }

    /** Copies an argument to native memory, where it stays until the next two were copied. */
    final MemorySegment bytes(String text) {
        next = 1 - next;
        MemorySegment.copy(text.getBytes(StandardCharsets.ISO_8859_1), 0, arguments[next], Layouts.BYTE, 0, text.length());
        return arguments[next];
    }

    static String text(MemorySegment memory, long offset, long length) {
        return new String(
                memory.asSlice(offset, length).toArray(Layouts.BYTE), StandardCharsets.ISO_8859_1);
    }

    /** Mostly short, sometimes longer than what a leaf holds. */
    String value() {
        int length = switch (random.nextInt(50)) {
            case 0 -> 200 + random.nextInt(200);
            case 1 -> 253 + random.nextInt(4);
            default -> random.nextInt(20);
        };
        return String.valueOf((char) ('a' + random.nextInt(26))).repeat(length);
    }

    /** One of so many names, a few of them long. */
    String name(int names) {
        int number = random.nextInt(names);
        return number % 50 == 0 ? "n".repeat(number % 500 + 1) + number : Integer.toString(number);
    }
}
