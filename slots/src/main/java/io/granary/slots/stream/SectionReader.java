package io.granary.slots.stream;

import io.granary.resp.Segments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IdTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Adds the {@link StreamSection}s in a listpack to a stream. It checks every byte of them. */
final class SectionReader {

    private final StreamValue stream;
    private final IdTree tree;
    private final MemorySegment bytes;
    private long at;

    private final PackedElement name = new PackedElement();
    private final ConsumerGroups groups;

    /** The group and the consumer to which the next sections belong. */
    private @Nullable ConsumerGroup group;

    private @Nullable Consumer consumer;

    /** The producer to which the next idempotent IDs belong. */
    private byte @Nullable [] producer;

    /** The ID of the last entry so far that is not deleted. */
    private StreamId lastEntry;

    private SectionReader(StreamValue stream, MemorySegment bytes, long listpack) {
        this.stream = stream;
        this.tree = stream.tree();
        this.bytes = bytes;
        this.at = Listpack.first(listpack);
        this.groups = stream.consumerGroups();
        this.lastEntry = stream.lastEntryId();
    }

    /**
     * Adds the sections of a valid listpack.
     *
     * @throws CommandException if the listpack contains anything else, or sections that cannot follow the earlier ones
     */
    static void add(StreamValue stream, MemorySegment bytes, long listpack) {
        new SectionReader(stream, bytes, listpack).run(null);
    }

    /** As {@link #add}. The buffer gives up the memory of the entries that were added. */
    static void take(StreamValue stream, NativeBytes listpack) {
        new SectionReader(stream, listpack.segment(), 0).run(listpack);
    }

    private void run(@Nullable NativeBytes taken) {
        long kept = at;
        while (!Listpack.isEnd(bytes, at)) {
            long code = integer();
            require(StreamSection.isCode(code));
            switch (StreamSection.of(code)) {
                case NODE -> {
                    node();
                    kept = taken == null ? kept : taken.release(kept, at);
                }
                case FACTS -> facts();
                case GROUP -> group();
                case PENDING -> pending();
                case CONSUMERS -> require(integer() >= 0);
                case CONSUMER -> consumer();
                case OWNED -> owned();
                case IN_GROUP -> group = existing(find());
                case IN_CONSUMER -> consumer = existing(findConsumer());
                case IDEMPOTENCE -> idempotence();
                case PRODUCER -> {
                    producer = name().toArray();
                    require(integer() >= 0);
                }
                case IDEMPOTENT_ID -> idempotentId();
                case IN_PRODUCER -> producer = name().toArray();
            }
        }
    }

    /** Refuses a completely received stream if one of its pending entries has no consumer. */
    static void requireConsumers(StreamValue stream) {
        for (ConsumerGroup group : stream.consumerGroups().all()) {
            long owned = 0;
            for (Consumer consumer : group.owners()) {
                owned += consumer.pendingCount();
            }
            require(owned == group.pendingCount());
        }
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw Errors.BAD_DATA_FORMAT;
        }
    }

    private long integer() {
        require(!Listpack.isEnd(bytes, at) && Listpack.isInteger(bytes, at));
        long value = Listpack.integer(bytes, at);
        at = Listpack.next(bytes, at);
        return value;
    }

    private StreamId id() {
        long ms = integer();
        return new StreamId(ms, integer());
    }

    private void node() {
        StreamId master = id();
        require(!Listpack.isEnd(bytes, at) && !Listpack.isInteger(bytes, at));
        long node = Listpack.stringOffset(bytes, at);
        NodeCheck checked = existing(NodeCheck.of(bytes, node, Listpack.stringLength(bytes, at), master, lastEntry));
        at = Listpack.next(bytes, at);
        lastEntry = checked.lastEntry();
        // a snapshot may begin before the section with the last ID arrives
        stream.lastId(lastEntry);
        long first = Listpack.first(node);
        long entries = Listpack.integer(bytes, first);
        // A node is not stored if all its entries are deleted.
        if (entries > 0) {
            NodeWriter nodes = new NodeWriter(tree);
            nodes.forgetDeletedAfter(master.previous());
            long length = Listpack.end(bytes, node) - first;
            Segments.copy(bytes, first, tree.memory(), tree.addLeaf(master.ms(), master.sequence(), length, entries), length);
            if (!checked.isAscending()) {
                nodes.forgetDeleted();
            }
        }
    }

    private void facts() {
        long length = integer();
        StreamId lastId = id();
        id();
        StreamId maxDeleted = id();
        long added = integer();
        require(integer() >= 0);
        require(length == stream.length() && !lastEntry.isAfter(lastId));
        new NodeWriter(tree).forgetDeletedAfter(lastId);
        stream.lastId(lastId);
        stream.entriesAdded(added);
        stream.maxDeletedId(maxDeleted);
    }

    // -- groups

    private static <T> T existing(@Nullable T found) {
        if (found == null) {
            throw Errors.BAD_DATA_FORMAT;
        }
        return found;
    }

    private PackedElement name() {
        require(!Listpack.isEnd(bytes, at));
        name.read(bytes, at);
        at = Listpack.next(bytes, at);
        return name;
    }

    private @Nullable ConsumerGroup find() {
        name();
        consumer = null;
        return groups.find(name.bytes(), name.offset(), name.length());
    }

    private void group() {
        require(find() == null);
        StreamId lastId = id();
        long read = integer();
        require(integer() >= 0);
        long entriesRead = read == StreamSection.READ_DERIVED ? new ReadProgress(stream).upTo(lastId) : read;
        group = groups.create(name.bytes(), name.offset(), name.length(), lastId, entriesRead);
    }

    private void pending() {
        int number = existing(group).number();
        StreamId id = id();
        long deliveredMs = integer();
        require(groups.pending().add(number, id, deliveredMs, integer()));
    }

    private @Nullable Consumer findConsumer() {
        name();
        return existing(group).consumer(name.bytes(), name.offset(), name.length());
    }

    private void consumer() {
        require(findConsumer() == null);
        long seenMs = integer();
        consumer = existing(group).createConsumer(name.bytes(), name.offset(), name.length(), seenMs);
        consumer.times(seenMs, integer());
        require(integer() >= 0);
    }

    private void owned() {
        StreamId id = id();
        Consumer owner = existing(consumer);
        PendingEntries pending = groups.pending();
        int groupNumber = existing(group).number();
        require(pending.assign(groupNumber, id, owner.number()));
        if (owner.isReleaseList() && pending.deliveredMs() == 0) {
            // Redis writes the entries in the order of their release, but without numbers
            pending.put(groupNumber, id.ms(), id.sequence(), owner.number(), owner.pendingCount(), pending.deliveries());
        }
    }

    private void idempotence() {
        long seconds = integer();
        long maximum = integer();
        require(seconds > 0 && maximum > 0 && integer() >= 0);
        new IdempotentIds(stream).configure(seconds, maximum);
    }

    private void idempotentId() {
        PackedElement id = name();
        byte[] of = existing(producer);
        StreamId entry = id();
        // old ones are removed later, by the next entry of the producer
        new IdempotentIds(stream).add(
                Layouts.nativeCopy(of), 0, of.length, id.bytes(), id.offset(), id.length(), entry, entry.ms());
    }
}
