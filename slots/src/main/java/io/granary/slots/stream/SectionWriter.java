package io.granary.slots.stream;

import io.granary.slots.command.PartSource;
import io.granary.slots.packed.ListpackBuilder;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Packs the data of a stream in addition to its entries. These {@link StreamSection}s follow the nodes. Each part contains a
 * few hundred of them.
 */
final class SectionWriter implements PartSource {

    private static final int PART_ELEMENTS = 1_000;

    private final StreamValue stream;
    private final StreamId firstId;
    private final ConsumerGroups groups;
    private final PendingEntries pending;
    private final IdempotentIds idempotentIds;
    private Iterator<NumberedNames.Name> producersLeft = Collections.emptyIterator();

    /** The kind of the next section. */
    private StreamSection next = StreamSection.FACTS;

    private Iterator<ConsumerGroup> groupsLeft = Collections.emptyIterator();
    private Iterator<Consumer> consumersLeft = Collections.emptyIterator();
    private @Nullable ConsumerGroup group;
    private @Nullable Consumer consumer;

    /** Whether the group or the consumer has another pending entry, which the cursor shows. */
    private int consumerCount;
    private boolean hasEntry;

    /** @param stream the present stream, or the stream in its state at the start of a snapshot that has not passed any of its cells */
    SectionWriter(StreamValue stream) {
        this.stream = stream;
        this.firstId = stream.tree().readUnlocked(stream::firstId);
        this.groups = stream.consumerGroups();
        this.pending = groups.pending();
        this.idempotentIds = new IdempotentIds(stream);
    }

    @Override
    public boolean next(ListpackBuilder into) {
        if (group != null) {
            name(StreamSection.IN_GROUP, group.name(), into);
        }
        if (consumer != null) {
            name(StreamSection.IN_CONSUMER, consumer.name(), into);
        }
        boolean more = true;
        long begun = into.count();
        while (more && into.count() < PART_ELEMENTS) {
            more = section(into);
        }
        return into.count() > begun;
    }

    /** Packs the next section of its kind, if any, or several pending entries. Returns false after the last section. */
    private boolean section(ListpackBuilder into) {
        switch (next) {
            case FACTS -> facts(into);
            case GROUP -> {
                group = groupsLeft.hasNext() ? groupsLeft.next() : null;
                if (group == null) {
                    next = StreamSection.IDEMPOTENCE;
                } else {
                    group(group, into);
                }
            }
            case PENDING -> pending(into);
            case CONSUMER -> {
                consumer = consumersLeft.hasNext() ? consumersLeft.next() : null;
                if (consumer == null) {
                    next = StreamSection.GROUP;
                } else {
                    consumer(consumer, into);
                }
            }
            case OWNED -> owned(into);
            case IDEMPOTENCE -> {
                return idempotence(into);
            }
            case PRODUCER -> {
                return producer(into);
            }
            default -> throw new IllegalStateException("no section of its own: " + next);
        }
        return true;
    }

    private void facts(ListpackBuilder into) {
        into.add(StreamSection.FACTS.ordinal());
        into.add(stream.length());
        id(stream.lastId(), into);
        id(firstId, into);
        id(stream.maxDeletedId(), into);
        into.add(stream.entriesAdded());
        into.add(groups.count());
        groupsLeft = groups.all().iterator();
        next = StreamSection.GROUP;
    }

    private void group(ConsumerGroup of, ListpackBuilder into) {
        name(StreamSection.GROUP, of.name(), into);
        id(of.lastId(), into);
        into.add(of.entriesRead());
        // other servers would show an empty list of released entries as a consumer
        List<Consumer> consumers = of.owners().stream().filter(each -> !each.isReleaseList() || each.pendingCount() > 0).toList();
        consumerCount = consumers.size();
        // while a stream is still arriving, some entries have no consumer yet; they are left out below
        into.add(consumers.stream().mapToLong(Consumer::pendingCount).sum());
        consumersLeft = consumers.iterator();
        hasEntry = pending.seek(of.number(), 0, 0);
        next = StreamSection.PENDING;
    }

    private void pending(ListpackBuilder into) {
        if (hasEntry) {
            hasEntry = pending.walk(() -> {
                into.add(StreamSection.PENDING.ordinal());
                id(pending.id(), into);
                into.add(pending.deliveredMs());
                into.add(pending.deliveries());
                return into.count() < PART_ELEMENTS;
            });
        } else if (group != null) {
            into.add(StreamSection.CONSUMERS.ordinal());
            into.add(consumerCount);
            next = StreamSection.CONSUMER;
        }
    }

    private void consumer(Consumer of, ListpackBuilder into) {
        name(StreamSection.CONSUMER, of.name(), into);
        into.add(of.seenMs());
        into.add(of.activeMs());
        into.add(of.pendingCount());
        hasEntry = group != null && pending.seek(group.number(), of.number(), 0, 0);
        next = StreamSection.OWNED;
    }

    private void owned(ListpackBuilder into) {
        if (hasEntry) {
            hasEntry = pending.walk(() -> {
                into.add(StreamSection.OWNED.ordinal());
                id(pending.id(), into);
                return into.count() < PART_ELEMENTS;
            });
        } else {
            next = StreamSection.CONSUMER;
        }
    }

    private boolean idempotence(ListpackBuilder into) {
        if (!idempotentIds.arePresent()) {
            return false;
        }
        List<NumberedNames.Name> producers = idempotentIds.producers();
        into.add(StreamSection.IDEMPOTENCE.ordinal());
        into.add(idempotentIds.seconds());
        into.add(idempotentIds.maximum());
        into.add(producers.size());
        producersLeft = producers.iterator();
        next = StreamSection.PRODUCER;
        return true;
    }

    /** Packs a producer with its idempotent IDs, whose number is limited. */
    private boolean producer(ListpackBuilder into) {
        if (!producersLeft.hasNext()) {
            return false;
        }
        NumberedNames.Name producer = producersLeft.next();
        name(StreamSection.PRODUCER, producer, into);
        into.add(idempotentIds.count(producer.number()));
        idempotentIds.forEach(producer.number(), (bytes, offset, length, entry) -> {
            into.add(StreamSection.IDEMPOTENT_ID.ordinal());
            into.add(bytes, offset, length);
            id(entry, into);
        });
        return true;
    }

    private static void name(StreamSection section, NumberedNames.Name name, ListpackBuilder into) {
        into.add(section.ordinal());
        into.add(name.memory(), name.offset(), name.length());
    }

    private static void id(StreamId id, ListpackBuilder into) {
        into.add(id.ms());
        into.add(id.sequence());
    }
}
