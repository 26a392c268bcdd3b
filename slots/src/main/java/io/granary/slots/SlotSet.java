package io.granary.slots;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * An immutable set of slots, one bit each. The set stores only the words from the first to the last one that is not empty: a node
 * of a large cluster holds thousands of sets, each with a few neighbouring slots, and most bus messages contain one.
 *
 * <p>To collect slots one by one, use a {@link BitSet}.
 */
public final class SlotSet {

    /** The length of a set in a message of the cluster bus. */
    public static final int BYTES = Slot.COUNT / Byte.SIZE;

    private static final int WORDS = Slot.COUNT / Long.SIZE;

    public static final SlotSet EMPTY = new SlotSet(new long[0], 0);

    public static final SlotSet ALL = range(0, Slot.COUNT - 1);

    /** Slot {@code s} is bit {@code s & 63} of word {@code (s >> 6) - first}. Neither the first word nor the last is 0. */
    private final long[] words;

    /** The index of the first stored word among the words of all slots; 0 if the set is empty. */
    private final int first;

    private final int size;

    private SlotSet(long[] words, int first) {
        this.words = words;
        this.first = first;
        int count = 0;
        for (long word : words) {
            count += Long.bitCount(word);
        }
        this.size = count;
    }

    /**
     * Creates a set without the empty words at both ends. {@code first} is the index of the first given word among the words of
     * all slots.
     */
    private static SlotSet trimmed(long[] words, int first) {
        int start = 0;
        int end = words.length;
        while (end > 0 && words[end - 1] == 0) {
            end--;
        }
        while (start < end && words[start] == 0) {
            start++;
        }
        return start == end ? EMPTY : new SlotSet(Arrays.copyOfRange(words, start, end), first + start);
    }

    public static SlotSet of(int slot) {
        return new SlotSet(new long[] {1L << slot}, slot >> 6);
    }

    public static SlotSet of(int... slots) {
        return of(IntStream.of(slots));
    }

    public static SlotSet of(IntStream slots) {
        long[] all = new long[WORDS];
        slots.forEach(slot -> all[slot >> 6] |= 1L << slot);
        return trimmed(all, 0);
    }

    public static SlotSet of(List<SlotRange> ranges) {
        BitSet slots = new BitSet(Slot.COUNT);
        ranges.forEach(range -> slots.set(range.first(), range.last() + 1));
        return of(slots);
    }

    /** The set of all slots whose bits are set. No bit after that of the last slot may be set. */
    public static SlotSet of(BitSet bits) {
        return trimmed(bits.toLongArray(), 0);
    }

    /** All slots from {@code first} to {@code last}, both included. */
    public static SlotSet range(int first, int last) {
        return of(IntStream.rangeClosed(first, last));
    }

    /**
     * Reads what {@link #toString} writes for a set with slots.
     *
     * @throws IllegalArgumentException if the text is invalid
     */
    public static SlotSet parse(String text) {
        return of(Arrays.stream(text.split(" ")).map(SlotRange::parse).toList());
    }

    /** Reads what {@link #write} has written, at an absolute offset. */
    public static SlotSet read(ByteBuffer in, int offset) {
        long[] all = new long[WORDS];
        in.slice(offset, BYTES).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer().get(all);
        return trimmed(all, 0);
    }

    /**
     * Writes {@link #BYTES} bytes at an absolute offset, as the cluster bus has them: slot {@code s} is bit {@code s & 7} of
     * byte {@code s / 8}.
     */
    public void write(ByteBuffer out, int offset) {
        out.slice(offset, BYTES).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer().put(toWords());
    }

    /** The word for slots from {@code 64 * index}. */
    private long word(int index) {
        int at = index - first;
        return at >= 0 && at < words.length ? words[at] : 0;
    }

    private int end() {
        return first + words.length;
    }

    public boolean contains(int slot) {
        return (word(slot >> 6) & 1L << slot) != 0;
    }

    public boolean containsAll(SlotSet other) {
        for (int i = other.first; i < other.end(); i++) {
            if ((other.word(i) & ~word(i)) != 0) {
                return false;
            }
        }
        return true;
    }

    public boolean intersects(SlotSet other) {
        for (int i = Math.max(first, other.first); i < Math.min(end(), other.end()); i++) {
            if ((word(i) & other.word(i)) != 0) {
                return true;
            }
        }
        return false;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    public int size() {
        return size;
    }

    /** The first slot of the set from {@code from} on; -1 if there is none. */
    public int next(int from) {
        int slot = Math.max(from, first * Long.SIZE);
        while (slot < end() * Long.SIZE) {
            long rest = word(slot >> 6) >>> slot;
            if (rest != 0) {
                return slot + Long.numberOfTrailingZeros(rest);
            }
            slot = (slot | 63) + 1;
        }
        return -1;
    }

    /** The first slot from {@code from} on that is not in the set. If there is none, the number after the last slot. */
    private int nextAbsent(int from) {
        int slot = from;
        while (slot < end() * Long.SIZE) {
            long rest = ~word(slot >> 6) >>> slot;
            if (rest != 0) {
                return slot + Long.numberOfTrailingZeros(rest);
            }
            slot = (slot | 63) + 1;
        }
        return slot;
    }

    /** Visits the slots in ascending order. */
    public void forEach(IntConsumer visitor) {
        for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
            visitor.accept(slot);
        }
    }

    /** Receives ranges of neighbouring slots. */
    @FunctionalInterface
    public interface RangeConsumer {

        /** {@code end} is the slot behind the last. */
        void accept(int first, int end);
    }

    /** Visits the ranges of the set in ascending order. Neighbouring slots are always in the same range. */
    public void forEachRange(RangeConsumer visitor) {
        for (int start = next(0); start >= 0; ) {
            int end = nextAbsent(start);
            visitor.accept(start, end);
            start = next(end);
        }
    }

    /** The ranges of the set in ascending order. Neighbouring slots are always in the same range. */
    public List<SlotRange> ranges() {
        List<SlotRange> ranges = new ArrayList<>();
        forEachRange((start, end) -> ranges.add(new SlotRange(start, end - 1)));
        return ranges;
    }

    /** The slots that are in this set or in the other one. */
    public SlotSet plus(SlotSet other) {
        if (containsAll(other)) {
            return this;
        }
        long[] all = toWords();
        for (int i = other.first; i < other.end(); i++) {
            all[i] |= other.word(i);
        }
        return trimmed(all, 0);
    }

    /** The slots that are in this set, but not in the other one. */
    public SlotSet minus(SlotSet other) {
        if (!intersects(other)) {
            return this;
        }
        long[] rest = toWords();
        for (int i = other.first; i < other.end(); i++) {
            rest[i] &= ~other.word(i);
        }
        return trimmed(rest, 0);
    }

    /** The slots that are in both sets. */
    public SlotSet and(SlotSet other) {
        if (!intersects(other)) {
            return EMPTY;
        }
        int start = Math.max(first, other.first);
        long[] shared = new long[Math.min(end(), other.end()) - start];
        for (int i = 0; i < shared.length; i++) {
            shared[i] = word(start + i) & other.word(start + i);
        }
        return trimmed(shared, start);
    }

    /** The slots that meet a condition. */
    public SlotSet filter(IntPredicate condition) {
        long[] left = new long[words.length];
        forEach(slot -> left[(slot >> 6) - first] |= condition.test(slot) ? 1L << slot : 0);
        return trimmed(left, first);
    }

    /**
     * A copy of the words of all slots, which the caller may change. Slot {@code s} is bit {@code s & 63} of word {@code s >> 6}.
     */
    public long[] toWords() {
        long[] all = new long[WORDS];
        System.arraycopy(words, 0, all, first, words.length);
        return all;
    }

    public BitSet toBitSet() {
        return BitSet.valueOf(toWords());
    }

    public int[] toArray() {
        int[] slots = new int[size];
        int at = 0;
        for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
            slots[at++] = slot;
        }
        return slots;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SlotSet that && first == that.first && Arrays.equals(words, that.words);
    }

    @Override
    public int hashCode() {
        return 31 * first + Arrays.hashCode(words);
    }

    /** The set in the format of CLUSTER NODES and nodes.conf: {@code 0-5460 7000}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        forEachRange((start, end) -> {
            text.append(text.isEmpty() ? "" : " ").append(start);
            if (end - 1 > start) {
                text.append('-').append(end - 1);
            }
        });
        return text.toString();
    }
}
