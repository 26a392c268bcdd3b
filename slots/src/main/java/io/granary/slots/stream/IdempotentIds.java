package io.granary.slots.stream;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.KeyedTree;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The producers of one stream, with the idempotent IDs of their latest entries: XADD with IDMP. A producer that repeats an entry
 * after a lost reply gets the ID of the first one.
 *
 * <p>The data lie in the tree of the {@link ConsumerGroups}. A producer is a numbered name. Its keys are:
 *
 * <pre>
 * number      kind       ID                     bytes
 * 0           SETTINGS   0                      seconds 8 | maximum 8 | added 8 | duplicates 8
 * producer    ORDER      order                  hash 8
 * producer    IDS        hash, order            entry 16 | idempotent ID
 * </pre>
 *
 * <p>A producer keeps a limited number of idempotent IDs, each for a limited time after the time in the ID of its entry. It loses
 * old ones when it adds an entry. Each addition also examines the next producer, so producers that have ended are forgotten.
 *
 * <p>The numbers of added IDs and of duplicates are statistics of this node. They are neither saved nor replicated.
 */
final class IdempotentIds {
    static final long DEFAULT_SECONDS = 100;
    static final long DEFAULT_MAXIMUM = 100;

    private static final int FACTS_BYTES = Long.BYTES;
    private static final int ORDER = 3;
    private static final int IDS = 4;
    private static final int SETTINGS = 5;

    /** The owner of the producers' names. It is greater than the numbers that groups and consumers get before there are producers. */
    private static final int PRODUCERS = Integer.MAX_VALUE;

    private static final int ADDED_AT = 2 * Long.BYTES;
    private static final int DUPLICATES_AT = 3 * Long.BYTES;
    private static final int ENTRY_BYTES = 2 * Long.BYTES;
    private static final long MS_PER_SECOND = 1000;

    private final StreamValue stream;
    private final KeyedTree tree;
    private final MemorySegment memory;
    private final NumberedNames names;

    IdempotentIds(StreamValue stream) {
        this.stream = stream;
        this.tree = stream.groups();
        this.memory = tree.memory();
        this.names = new NumberedNames(tree);
    }

    // -- settings

    /** Whether the stream has producers, or had some, or has settings for them. */
    boolean arePresent() {
        return tree.find(NumberedNames.STREAM, SETTINGS, 0, 0);
    }

    /** How long an idempotent ID is kept. */
    long seconds() {
        return arePresent() ? getLong(memory, tree.offset()) : DEFAULT_SECONDS;
    }

    /** How many idempotent IDs a producer has at most. */
    long maximum() {
        return arePresent() ? getLong(memory, tree.offset() + Long.BYTES) : DEFAULT_MAXIMUM;
    }

    /** Changes the settings. If they differ from the present ones, all idempotent IDs are forgotten. Returns whether they differ. */
    boolean configure(long seconds, long maximum) {
        boolean differ = seconds != seconds() || maximum != maximum();
        if (differ) {
            producers().forEach(this::remove);
        }
        if (differ || !arePresent()) {
            write(seconds, maximum, added(), duplicates());
        }
        return differ;
    }

    private void write(long seconds, long maximum, long added, long duplicates) {
        long at = tree.makeRoom(NumberedNames.STREAM, SETTINGS, 0, 0, DUPLICATES_AT + Long.BYTES);
        setLong(memory, at, seconds);
        setLong(memory, at + Long.BYTES, maximum);
        setLong(memory, at + ADDED_AT, added);
        setLong(memory, at + DUPLICATES_AT, duplicates);
        stream.tree().idempotent();
    }

    /** How many idempotent IDs this node has added or loaded. */
    long added() {
        return arePresent() ? getLong(memory, tree.offset() + ADDED_AT) : 0;
    }

    /** How many repeated entries this node has recognized. */
    long duplicates() {
        return arePresent() ? getLong(memory, tree.offset() + DUPLICATES_AT) : 0;
    }

    void countDuplicate() {
        write(seconds(), maximum(), added(), duplicates() + 1);
    }

    // -- producers

    List<NumberedNames.Name> producers() {
        return names.sorted(PRODUCERS, FACTS_BYTES);
    }

    private void remove(NumberedNames.Name producer) {
        while (removeOldest(producer.number())) {
            // until none is left
        }
        names.remove(PRODUCERS, producer.number(), FACTS_BYTES);
    }

    /** The number of idempotent IDs of a producer. */
    long count(int producer) {
        return tree.countBefore(producer, ORDER + 1, 0, 0) - tree.countBefore(producer, ORDER, 0, 0);
    }

    /** As {@link #count}, without the IDs that are too old but have not been removed yet. */
    long countValid(int producer, long nowMs) {
        long valid = count(producer);
        for (long order = 0; seekOrder(producer, order); order++) {
            order = tree.ms();
            if (!isFoundOld(producer, nowMs)) {
                break;
            }
            valid--;
        }
        return valid;
    }

    // -- idempotent IDs

    /** Receives the idempotent IDs of a producer. The bytes are valid until the stream changes. */
    interface Visitor {
        void visit(MemorySegment bytes, long offset, int length, StreamId entry);
    }

    /** Visits the idempotent IDs of a producer, the oldest first. */
    void forEach(int producer, Visitor visitor) {
        for (boolean more = seekOrder(producer, 0); more; ) {
            long order = tree.ms();
            if (!tree.find(producer, IDS, getLong(memory, tree.offset()), order)) {
                throw new IllegalStateException("an idempotent ID is missing");
            }
            visitor.visit(memory, tree.offset() + ENTRY_BYTES, tree.length() - ENTRY_BYTES, entry());
            more = seekOrder(producer, order + 1);
        }
    }

    private boolean seekOrder(int producer, long from) {
        return tree.seek(producer, ORDER, from, 0) && tree.first() == producer && tree.second() == ORDER;
    }

    private StreamId entry() {
        return new StreamId(getLong(memory, tree.offset()), getLong(memory, tree.offset() + Long.BYTES));
    }

    /** The entry with an idempotent ID, or null if the producer has not used the ID, or too long ago. */
    @Nullable StreamId find(MemorySegment producer, long offset, int length, MemorySegment id, long idOffset, int idLength, long nowMs) {
        int number = names.find(PRODUCERS, FACTS_BYTES, producer, offset, length);
        if (number == NumberedNames.NONE || !find(number, id, idOffset, idLength)) {
            return null;
        }
        StreamId entry = entry();
        return isOld(entry, nowMs) ? null : entry;
    }

    private boolean isOld(StreamId entry, long nowMs) {
        return entry.ms() + seconds() * MS_PER_SECOND < nowMs;
    }

    private boolean find(int producer, MemorySegment id, long offset, int length) {
        long hash = tree.hash(id, offset, length);
        boolean more = tree.seek(producer, IDS, hash, 0);
        while (more && tree.first() == producer && tree.second() == IDS && tree.ms() == hash) {
            if (tree.length() - ENTRY_BYTES == length && Layouts.equal(memory, tree.offset() + ENTRY_BYTES, id, offset, length)) {
                return true;
            }
            more = tree.next();
        }
        return false;
    }

    /** Keeps the idempotent ID of an entry. The producer forgets what is too old, or too much. */
    void add(
            MemorySegment producer, long offset, int length, MemorySegment id, long idOffset, int idLength, StreamId entry,
            long nowMs) {
        write(seconds(), maximum(), added() + 1, duplicates());
        int number = names.find(PRODUCERS, FACTS_BYTES, producer, offset, length);
        if (number == NumberedNames.NONE) {
            number = names.add(PRODUCERS, FACTS_BYTES, producer, offset, length);
        }
        if (find(number, id, idOffset, idLength)) {
            removeFound(number);
        }
        long order = getLong(memory, names.factsToChange(number));
        setLong(memory, names.factsToChange(number), order + 1);
        long hash = tree.hash(id, idOffset, idLength);
        long at = tree.makeRoom(number, IDS, hash, order, ENTRY_BYTES + idLength);
        setLong(memory, at, entry.ms());
        setLong(memory, at + Long.BYTES, entry.sequence());
        Segments.copy(id, idOffset, memory, at + ENTRY_BYTES, idLength);
        try {
            setLong(memory, tree.makeRoom(number, ORDER, order, 0, Long.BYTES), hash);
        } catch (MemoryExhaustedException full) {
            if (tree.find(number, IDS, hash, order)) {
                tree.remove();
            }
            throw full;
        }
        while (count(number) > maximum()) {
            removeOldest(number);
        }
        forgetOld(number, nowMs);
        forgetNext(number, nowMs);
    }

    private void removeFound(int producer) {
        long order = tree.sequence();
        tree.remove();
        if (tree.find(producer, ORDER, order, 0)) {
            tree.remove();
        }
    }

    private boolean removeOldest(int producer) {
        if (!seekOrder(producer, 0)) {
            return false;
        }
        long order = tree.ms();
        long hash = getLong(memory, tree.offset());
        tree.remove();
        if (tree.find(producer, IDS, hash, order)) {
            tree.remove();
        }
        return true;
    }

    private void forgetOld(int producer, long nowMs) {
        while (seekOrder(producer, 0) && isFoundOld(producer, nowMs)) {
            removeOldest(producer);
        }
    }

    /** Whether the ID that {@link #seekOrder} has found is too old. */
    private boolean isFoundOld(int producer, long nowMs) {
        return tree.find(producer, IDS, getLong(memory, tree.offset()), tree.ms()) && isOld(entry(), nowMs);
    }

    /** Examines the producer whose name follows in the tree, and removes it if it has no idempotent IDs any more. */
    private void forgetNext(int producer, long nowMs) {
        int next = names.next(PRODUCERS, FACTS_BYTES, producer);
        if (next != producer) {
            forgetOld(next, nowMs);
            if (count(next) == 0) {
                names.remove(PRODUCERS, next, FACTS_BYTES);
            }
        }
    }
}
