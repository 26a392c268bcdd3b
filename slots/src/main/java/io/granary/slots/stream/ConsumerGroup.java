package io.granary.slots.stream;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A consumer group, as a command reads and changes it: its position in the stream, and its consumers. */
public final class ConsumerGroup {
    /** The number of entries read is unknown and cannot be derived. */
    public static final long UNKNOWN = -1;

    static final int FACTS_BYTES = 32;

    private static final int LAST_SEQUENCE = 8;
    private static final int ENTRIES_READ = 16;
    private static final int DELIVERED_SINCE = 24;

    private final NumberedNames names;
    private final PendingEntries pending;
    private final int number;
    private StreamId lastId;
    private long entriesRead;
    private long deliveredSinceMs;

    ConsumerGroup(NumberedNames names, PendingEntries pending, int number) {
        this(names, pending, number, names.facts(number));
    }

    /** @param facts the address of the group's facts */
    ConsumerGroup(NumberedNames names, PendingEntries pending, int number, long facts) {
        this.names = names;
        this.pending = pending;
        this.number = number;
        MemorySegment memory = names.memory();
        this.lastId = new StreamId(getLong(memory, facts), getLong(memory, facts + LAST_SEQUENCE));
        this.entriesRead = getLong(memory, facts + ENTRIES_READ);
        this.deliveredSinceMs = getLong(memory, facts + DELIVERED_SINCE);
    }

    /** The number that identifies the group's pending entries. */
    public int number() {
        return number;
    }

    public NumberedNames.Name name() {
        return names.name(number, FACTS_BYTES);
    }

    /** The ID of the last entry that the group has delivered. */
    public StreamId lastId() {
        return lastId;
    }

    /** The number of entries from the beginning of the stream up to {@link #lastId}, or {@link #UNKNOWN}. */
    public long entriesRead() {
        return entriesRead;
    }

    /** Sets the group's position in the stream. */
    public void read(StreamId newLastId, long newEntriesRead) {
        long facts = names.factsToChange(number);
        MemorySegment memory = names.memory();
        setLong(memory, facts, newLastId.ms());
        setLong(memory, facts + LAST_SEQUENCE, newLastId.sequence());
        setLong(memory, facts + ENTRIES_READ, newEntriesRead);
        lastId = newLastId;
        entriesRead = newEntriesRead;
    }

    /** The pending entries of all groups. The same object shows one entry after another. */
    public PendingEntries pending() {
        return pending;
    }

    /** A lower limit for the delivery times of the pending entries. Because of this limit, most commands need not look at all of them. */
    long deliveredSinceMs() {
        return deliveredSinceMs;
    }

    void deliveredSinceMs(long atMs) {
        if (atMs != deliveredSinceMs) {
            setLong(names.memory(), names.factsToChange(number) + DELIVERED_SINCE, atMs);
            deliveredSinceMs = atMs;
        }
    }

    // -- consumers

    /** The number of consumers, with the list of released entries. */
    private long ownerCount() {
        return names.count(number);
    }

    public long consumerCount() {
        return ownerCount() - (releaseList() == null ? 0 : 1);
    }

    /** The number of entries that were delivered but not acknowledged. */
    public long pendingCount() {
        return pending.count(number);
    }

    public @Nullable Consumer consumer(MemorySegment name, long offset, int length) {
        int found = names.find(number, Consumer.FACTS_BYTES, name, offset, length);
        return found == NumberedNames.NONE ? null : new Consumer(names, pending, found, names.factsFound());
    }

    /** The consumer with this number, which comes from a pending entry. */
    public Consumer consumer(int withNumber) {
        return new Consumer(names, pending, withNumber);
    }

    /** A consumer in a list. It is valid until the next change. */
    record Listed(Consumer consumer, NumberedNames.Name name, long pendingCount) {}

    /** All consumers, sorted by name. */
    List<Listed> consumers() {
        return list(names.numbers(number), 0);
    }

    /** The consumers that have pending entries, sorted by name. In a large group, most others may be idle. */
    List<Listed> consumersWithPending() {
        if (pendingCount() >= ownerCount()) {
            return list(names.numbers(number), 1);
        }
        IntStream.Builder owners = IntStream.builder();
        pending.forEach(number, () -> owners.add(pending.consumer()));
        return list(owners.build().toArray(), 1);
    }

    private List<Listed> list(int[] numbers, long pendingMin) {
        List<Listed> listed = new ArrayList<>();
        names.visit(numbers, Consumer.FACTS_BYTES, (name, entries) -> {
            Consumer consumer = new Consumer(names, pending, name.number(), name.offset() - Consumer.FACTS_BYTES);
            if (entries >= pendingMin && !consumer.isReleaseList()) {
                listed.add(new Listed(consumer, name, entries));
            }
        });
        listed.sort((one, other) -> one.name().compareTo(other.name()));
        return listed;
    }

    /** As {@link #consumers}, with the list of released entries. Each pending entry has one owner. */
    List<Consumer> owners() {
        List<Consumer> consumers = new ArrayList<>();
        names.sorted(number, Consumer.FACTS_BYTES)
                .forEach(name -> consumers.add(new Consumer(names, pending, name.number(), name.offset() - Consumer.FACTS_BYTES)));
        return consumers;
    }

    /** Adds a consumer. It must not exist yet. */
    public Consumer createConsumer(MemorySegment name, long offset, int length, long seenMs) {
        Consumer consumer = new Consumer(names, pending, names.add(number, Consumer.FACTS_BYTES, name, offset, length));
        consumer.times(seenMs, Consumer.NEVER);
        return consumer;
    }

    // -- released entries

    /** The number of pending entries that XNACK has released, and that no consumer has claimed since. */
    long releasedCount() {
        Consumer list = releaseList();
        return list == null ? 0 : list.pendingCount();
    }

    private @Nullable Consumer releaseList() {
        Consumer unnamed = consumer(names.memory(), 0, 0);
        return unnamed != null && unnamed.isReleaseList() ? unnamed : null;
    }

    /**
     * Takes a pending entry from its consumer, so that each consumer can claim it at once, or makes an entry pending. Afterwards,
     * {@link #pending} shows it.
     *
     * <p>Released entries belong to a consumer with an empty name that was never seen. Their delivery times are the numbers from 1
     * on in the order of their release, and its active time is the last number. So their order is known, they have been idle for
     * long enough for each claim, and older versions and Redis 7.4 can store and replicate them.
     */
    void release(StreamId id, long deliveries) {
        Consumer list = consumer(names.memory(), 0, 0);
        if (list == null) {
            list = createConsumer(names.memory(), 0, 0, 0);
        }
        long last = list.isReleaseList() ? Math.max(0, list.activeMs()) : 0;
        pending.put(number, id.ms(), id.sequence(), list.number(), last + 1, deliveries);
        if (list.isReleaseList()) {
            list.times(0, last + 1);
        }
        deliveredSinceMs(0);
    }

    /** Removes a consumer with its pending entries. */
    public void remove(Consumer consumer) {
        names.prepareRemoval(number, consumer.number(), Consumer.FACTS_BYTES);
        pending.removeAll(number, consumer.number());
        names.remove(number, consumer.number(), Consumer.FACTS_BYTES);
    }
}
