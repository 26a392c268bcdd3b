package io.granary.slots.stream;

import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.KeyedTree;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * The names of groups and consumers, and the facts about each of them. Each name has a number, which all other data use to
 * refer to it. The numbers are unique in a stream, and 0 is the stream itself. {@link ConsumerGroups} describes the format.
 */
final class NumberedNames {
    static final int NONE = 0;

    /** The owner of the group names. */
    static final int STREAM = 0;

    private static final int FACTS = 0;
    private static final int NAMES = 1;

    /** So many steps to the next entry cost about as much as counting by two searches. */
    private static final int STEPS_MAX = 32;

    private final KeyedTree tree;
    private final MemorySegment memory;

    NumberedNames(KeyedTree tree) {
        this.tree = tree;
        this.memory = tree.memory();
    }

    MemorySegment memory() {
        return memory;
    }

    /** A name at its place in memory. It is valid until the next change. */
    public record Name(int number, MemorySegment memory, long offset, int length) implements Comparable<Name> {

        @Override
        public int compareTo(Name other) {
            return Layouts.compare(memory, offset, length, other.memory, other.offset, other.length);
        }
    }

    /**
     * The number of an owner's name, or {@link #NONE} if the name does not exist. Afterwards, {@link #factsFound} returns the
     * address of its facts.
     */
    int find(int owner, int factsBytes, MemorySegment name, long offset, int length) {
        long hash = tree.hash(name, offset, length);
        for (boolean more = seekName(owner, hash, 0); more; more = nextName(owner, hash)) {
            int number = (int) tree.sequence();
            long facts = facts(number);
            if (tree.length() - factsBytes == length && Layouts.equal(memory, facts + factsBytes, name, offset, length)) {
                return number;
            }
            seekName(owner, hash, number);
        }
        return NONE;
    }

    /** The address of the facts for the name that was found last. It is valid until the next search. */
    long factsFound() {
        return tree.offset();
    }

    private boolean seekName(int owner, long hash, int number) {
        return tree.seek(owner, NAMES, hash, number & 0xFFFFFFFFL) && isName(owner, hash);
    }

    private boolean nextName(int owner, long hash) {
        return tree.next() && isName(owner, hash);
    }

    private boolean isName(int owner, long hash) {
        return tree.first() == owner && tree.second() == NAMES && tree.ms() == hash;
    }

    /** Adds a name, which the owner must not have yet. Its facts are filled with 0. Returns its number. */
    int add(int owner, int factsBytes, MemorySegment name, long offset, int length) {
        int number = freeNumber();
        long facts = tree.makeRoom(number, FACTS, 0, 0, factsBytes + length);
        for (int i = 0; i < factsBytes; i += Long.BYTES) {
            setLong(memory, facts + i, 0);
        }
        Segments.copy(name, offset, memory, facts + factsBytes, length);
        try {
            tree.makeRoom(owner, NAMES, tree.hash(name, offset, length), number & 0xFFFFFFFFL, 0);
        } catch (MemoryExhaustedException e) {
            removeFacts(number);
            throw e;
        }
        return number;
    }

    private int freeNumber() {
        int last = tree.seekBefore(-1, -1, -1, -1) ? tree.first() : STREAM;
        int number = last + 1;
        while (number == STREAM || (last == -1 && tree.find(number, FACTS, 0, 0))) {
            number++;
        }
        return number;
    }

    /** The address of the facts for a number. It is valid until the next change. */
    long facts(int number) {
        if (!tree.find(number, FACTS, 0, 0)) {
            throw new IllegalStateException("there is no group or consumer " + number);
        }
        return tree.offset();
    }

    /** As {@link #facts}, for facts that the caller will change in place. */
    long factsToChange(int number) {
        facts(number);
        return tree.change();
    }

    /** The name for a number. */
    Name name(int number, int factsBytes) {
        long facts = facts(number);
        return new Name(number, memory, facts + factsBytes, tree.length() - factsBytes);
    }

    /** The number of an owner's names. */
    long count(int owner) {
        return tree.countBefore(owner, NAMES + 1, 0, 0) - tree.countBefore(owner, NAMES, 0, 0);
    }

    /** All names of an owner, in the order in which Redis lists them. */
    List<Name> sorted(int owner, int factsBytes) {
        List<Name> names = new ArrayList<>();
        int[] numbers = numbers(owner);
        for (int number : numbers) {
            names.add(name(number, factsBytes));
        }
        names.sort(null);
        return names;
    }

    /**
     * Visits the names of some numbers once each, with the count of the further entries of the number. The numbers of a group's consumers
     * mostly follow each other, so this is one walk through the tree. The visitor must not use the tree.
     */
    void visit(int[] numbers, int factsBytes, ObjLongConsumer<Name> visitor) {
        Arrays.sort(numbers);
        boolean more = false;
        for (int i = 0; i < numbers.length; i++) {
            int number = numbers[i];
            if (i > 0 && number == numbers[i - 1]) {
                continue;
            }
            long facts = more && tree.first() == number ? tree.offset() : facts(number);
            Name name = new Name(number, memory, facts + factsBytes, tree.length() - factsBytes);
            long entries = 0;
            for (more = tree.next(); more && tree.first() == number && entries < STEPS_MAX; more = tree.next()) {
                entries++;
            }
            if (entries == STEPS_MAX) {
                entries = tree.countBefore(number, -1, 0, 0) - tree.countBefore(number, NAMES, 0, 0);
                more = false;
            }
            visitor.accept(name, entries);
        }
    }

    /** The numbers of an owner's names. */
    int[] numbers(int owner) {
        int[] numbers = new int[Math.toIntExact(count(owner))];
        boolean more = tree.seek(owner, NAMES, 0, 0);
        for (int i = 0; i < numbers.length && more; i++) {
            numbers[i] = (int) tree.sequence();
            more = tree.next();
        }
        return numbers;
    }

    /** The number of the name that follows another in the tree. After the last one comes the first. */
    int next(int owner, int factsBytes, int number) {
        Name name = name(number, factsBytes);
        long hash = tree.hash(name.memory, name.offset, name.length);
        boolean more = tree.seek(owner, NAMES, hash, (number & 0xFFFFFFFFL) + 1) && tree.first() == owner && tree.second() == NAMES;
        return more || tree.seek(owner, NAMES, 0, 0) ? (int) tree.sequence() : number;
    }

    /** Makes sure that there is memory for the removal of a name. */
    void prepareRemoval(int owner, int number, int factsBytes) {
        Name name = name(number, factsBytes);
        if (tree.find(owner, NAMES, tree.hash(name.memory, name.offset, name.length), number & 0xFFFFFFFFL)) {
            tree.change();
        }
        facts(number);
        tree.change();
    }

    /** Removes a name, but not the data that refer to it. */
    void remove(int owner, int number, int factsBytes) {
        Name name = name(number, factsBytes);
        if (tree.find(owner, NAMES, tree.hash(name.memory, name.offset, name.length), number & 0xFFFFFFFFL)) {
            tree.remove();
        }
        removeFacts(number);
    }

    private void removeFacts(int number) {
        facts(number);
        tree.remove();
    }
}
