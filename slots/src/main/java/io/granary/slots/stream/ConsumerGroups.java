package io.granary.slots.stream;

import io.granary.slots.tree.KeyedTree;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of one stream.
 *
 * <p><b>One tree contains all groups.</b> This tree belongs to the tree of the stream's entries, so that snapshots, copies and
 * deletions include it. Each group and each consumer has a number that is unique in the stream; 0 is the stream itself. The
 * keys are:
 *
 * <pre>
 * number      kind      ID                      bytes
 * 0           NAMES     hash, group             -
 * group       FACTS     0                       last ID 16 | entries read 8 | earliest delivery 8 | name
 * group       NAMES     hash, consumer          -
 * group       PENDING   ID of the entry         consumer 4 | time of delivery 8 | number of deliveries 1 or 8
 * consumer    FACTS     0                       seen 8 | active 8 | name
 * consumer    PENDING   ID of the entry         -
 * </pre>
 *
 * <p>So a pending entry takes about 35 bytes, and the tree itself counts the pending entries of a group or a consumer. The
 * caller holds the slot's lock, and has told the store that the value will change.
 */
public final class ConsumerGroups {

    private final NumberedNames names;
    private final PendingEntries pending;

    ConsumerGroups(KeyedTree tree) {
        this.names = new NumberedNames(tree);
        this.pending = new PendingEntries(tree);
    }

    /** The pending entries of all groups. The same object shows one entry after another. */
    public PendingEntries pending() {
        return pending;
    }

    public long count() {
        return names.count(NumberedNames.STREAM);
    }

    public @Nullable ConsumerGroup find(MemorySegment name, long offset, int length) {
        int number = names.find(NumberedNames.STREAM, ConsumerGroup.FACTS_BYTES, name, offset, length);
        return number == NumberedNames.NONE ? null : new ConsumerGroup(names, pending, number, names.factsFound());
    }

    /** All groups, sorted by name. */
    public List<ConsumerGroup> all() {
        List<ConsumerGroup> groups = new ArrayList<>();
        names.sorted(NumberedNames.STREAM, ConsumerGroup.FACTS_BYTES)
                .forEach(name -> groups.add(new ConsumerGroup(names, pending, name.number(), name.offset() - ConsumerGroup.FACTS_BYTES)));
        return groups;
    }

    /** Adds a group. It must not exist yet. */
    public ConsumerGroup create(MemorySegment name, long offset, int length, StreamId lastId, long entriesRead) {
        int number = names.add(NumberedNames.STREAM, ConsumerGroup.FACTS_BYTES, name, offset, length);
        ConsumerGroup group = new ConsumerGroup(names, pending, number);
        group.read(lastId, entriesRead);
        return group;
    }

    /** Removes a group with its consumers and pending entries. */
    public void remove(ConsumerGroup group) {
        List<Consumer> owners = group.owners();
        owners.forEach(owner -> names.prepareRemoval(group.number(), owner.number(), Consumer.FACTS_BYTES));
        names.prepareRemoval(NumberedNames.STREAM, group.number(), ConsumerGroup.FACTS_BYTES);
        pending.removeAll(group.number(), owners);
        owners.forEach(owner -> names.remove(group.number(), owner.number(), Consumer.FACTS_BYTES));
        names.remove(NumberedNames.STREAM, group.number(), ConsumerGroup.FACTS_BYTES);
    }

    /** Whether any group has not yet read or not yet acknowledged an entry. */
    public boolean refersTo(StreamId entry) {
        return all().stream().anyMatch(
                group -> entry.isAfter(group.lastId()) || pending.find(group.number(), entry.ms(), entry.sequence()));
    }

    /** Removes an entry from the pending entries of all groups. Returns the number of groups for which it was pending. */
    int forget(StreamId entry, @Nullable OlderEffects older) {
        int forgotten = 0;
        for (ConsumerGroup group : all()) {
            if (pending.remove(group.number(), entry.ms(), entry.sequence())) {
                forgotten++;
                if (older != null) {
                    older.acknowledged(group, entry);
                }
            }
        }
        return forgotten;
    }
}
