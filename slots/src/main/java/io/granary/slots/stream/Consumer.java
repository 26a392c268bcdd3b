package io.granary.slots.stream;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import java.lang.foreign.MemorySegment;

/** A consumer of a group as a command reads and changes it. Times are unix time in milliseconds. */
public final class Consumer {
    /** The active time of a consumer that has never received an entry. */
    public static final long NEVER = -1;

    static final int FACTS_BYTES = 16;

    private static final int ACTIVE = 8;

    private final NumberedNames names;
    private final PendingEntries pending;
    private final int number;
    private long seenMs;
    private long activeMs;

    Consumer(NumberedNames names, PendingEntries pending, int number) {
        this(names, pending, number, names.facts(number));
    }

    /** @param facts the address of the consumer's facts */
    Consumer(NumberedNames names, PendingEntries pending, int number, long facts) {
        this.names = names;
        this.pending = pending;
        this.number = number;
        this.seenMs = getLong(names.memory(), facts);
        this.activeMs = getLong(names.memory(), facts + ACTIVE);
    }

    /**
     * Whether this is no consumer of a client, but the list of the entries that XNACK has released. {@link ConsumerGroup#release}
     * explains it.
     */
    boolean isReleaseList() {
        return seenMs == 0;
    }

    /** The number that identifies the consumer's pending entries. */
    public int number() {
        return number;
    }

    public NumberedNames.Name name() {
        return names.name(number, FACTS_BYTES);
    }

    /** The time of the consumer's last command. */
    public long seenMs() {
        return seenMs;
    }

    /** The time when the consumer last received an entry, or {@link #NEVER}. */
    public long activeMs() {
        return activeMs;
    }

    public void times(long newSeenMs, long newActiveMs) {
        if (newSeenMs != seenMs || newActiveMs != activeMs) {
            long facts = names.factsToChange(number);
            MemorySegment memory = names.memory();
            setLong(memory, facts, newSeenMs);
            setLong(memory, facts + ACTIVE, newActiveMs);
            seenMs = newSeenMs;
            activeMs = newActiveMs;
        }
    }

    /** The number of entries that the consumer has received but not acknowledged. */
    public long pendingCount() {
        return pending.count(number);
    }
}
