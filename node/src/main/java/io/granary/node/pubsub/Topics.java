package io.granary.node.pubsub;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.roster.CellRing;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.NameTable;
import io.granary.slots.roster.TableMemory;
import java.util.List;

/**
 * The topics of one kind as publishers see them: how many subscribers each has, and on which event loops. Stored
 * off-heap, and guarded by the lock of {@link PubSub}.
 */
final class Topics {

    /** A bit for each event loop with subscribers. */
    private static final int LOOPS = NameTable.FIELDS;
    private static final int SUBSCRIBERS = LOOPS + Long.BYTES;
    private static final CellRing OF_EVENTS = new CellRing(SUBSCRIBERS + Long.BYTES);

    /** All event loops from this number on share a bit, which is never cleared. They ignore messages without subscribers. */
    private static final int SHARED_BIT = Long.SIZE - 1;
    private static final int HASH_GROUPS = 1 << 14;

    private final TopicKind kind;
    private final TableMemory memory;
    private final NameTable table;
    /** The first of the topics that can match keyspace events. */
    private long firstOfEvents;
    /** A counting filter: the number of topics for each group of hashes. Empty until the first subscription. */
    private int[] groupSizes = {};
    /** Written after {@link #groupSizes}, which it publishes. */
    private volatile int size;

    Topics(TopicKind kind, TableMemory memory) {
        this.kind = kind;
        this.memory = memory;
        table = new NameTable(memory, OF_EVENTS.offset() + CellRing.BYTES);
    }

    /** The number of topics. It needs no lock. */
    int size() {
        return size;
    }

    /** False if a topic certainly has no subscribers. It needs no lock, and is useful up to some ten thousand topics. */
    boolean mayHave(Name name) {
        return size > 0 && groupSizes[group(name)] > 0;
    }

    private static int group(Name name) {
        return name.hashCode() & (HASH_GROUPS - 1);
    }

    int subscribers(Name name) {
        long cell = table.find(name);
        return cell == NONE ? 0 : memory.getInt(cell + SUBSCRIBERS);
    }

    /** Counts a new subscriber. Returns whether the node's interest in keyspace events has changed. */
    boolean join(Name name, int loop) {
        if (groupSizes.length == 0) {
            groupSizes = new int[HASH_GROUPS];
        }
        long cell = table.findOrAdd(name);
        groupSizes[group(name)] += table.size() - size;
        size = table.size();
        memory.setLong(cell + LOOPS, memory.getLong(cell + LOOPS) | bit(loop));
        boolean ofEvents = memory.addInt(cell + SUBSCRIBERS, 1) == 1 && EventInterest.isOf(kind, name.bytes());
        if (ofEvents) {
            firstOfEvents = OF_EVENTS.add(memory, firstOfEvents, cell);
        }
        return ofEvents;
    }

    /** The opposite of {@link #join}, with the same result. */
    boolean leave(Name name, int loop, boolean lastOfLoop) {
        long cell = table.find(name);
        if (lastOfLoop && loop < SHARED_BIT) {
            memory.setLong(cell + LOOPS, memory.getLong(cell + LOOPS) & ~bit(loop));
        }
        if (memory.addInt(cell + SUBSCRIBERS, -1) > 0) {
            return false;
        }
        boolean ofEvents = EventInterest.isOf(kind, name.bytes());
        if (ofEvents) {
            firstOfEvents = OF_EVENTS.remove(memory, firstOfEvents, cell);
        }
        table.remove(cell);
        groupSizes[group(name)]--;
        size = table.size();
        return ofEvents;
    }

    private static long bit(int loop) {
        return 1L << Math.min(loop, SHARED_BIT);
    }

    /** Adds a message to the queue of each event loop that has subscribers. Returns the number of subscribers. */
    int post(Topic topic, Message message, List<DeliveryQueue> queues) {
        long cell = table.find(topic.name());
        if (cell == NONE) {
            return 0;
        }
        long loops = memory.getLong(cell + LOOPS);
        for (int loop = 0; loop < queues.size(); loop++) {
            if ((loops & bit(loop)) != 0) {
                queues.get(loop).add(topic, message);
            }
        }
        return memory.getInt(cell + SUBSCRIBERS);
    }

    /** Adds a few names to a list. See {@link NameTable#scan}. */
    int scan(int cursor, List<Name> names) {
        return table.scan(cursor, cell -> names.add(table.name(cell)));
    }

    /** Appends the topics of keyspace events to the text of an {@link EventInterest}. Returns false if they do not fit. */
    boolean appendEventInterest(StringBuilder text) {
        long cell = firstOfEvents;
        while (cell != NONE && EventInterest.append(text, kind, table.name(cell).bytes())) {
            cell = OF_EVENTS.next(memory, firstOfEvents, cell);
        }
        return cell == NONE;
    }
}
