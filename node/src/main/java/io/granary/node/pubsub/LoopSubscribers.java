package io.granary.node.pubsub;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.Slot;
import io.granary.slots.roster.CellRing;
import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of the clients of one event loop, stored off-heap. Only this event loop uses them. A subscription is
 * the address of a {@link Roster} entry. It is also in a list of its client, and for a shard channel in one of its slot.
 */
final class LoopSubscribers {

    private static final int KINDS = TopicKind.values().length;
    private static final CellRing OF_CLIENT = new CellRing(Roster.FIELDS);
    private static final CellRing OF_SLOT = new CellRing(OF_CLIENT.offset() + CellRing.BYTES);

    private final TableMemory memory;
    private final Roster[] rosters = new Roster[KINDS];
    /** The clients with subscriptions, by their numbers in the rosters. */
    private @Nullable Subscriber[] clients = new Subscriber[1];
    private final BitSet usedNumbers = new BitSet();
    /** Empty until a client subscribes to a shard channel. */
    private long[] firstOfSlot = {};

    LoopSubscribers(TableMemory memory) {
        this.memory = memory;
        Arrays.setAll(rosters, _ -> new Roster(memory));
    }

    private Roster roster(TopicKind kind) {
        return rosters[kind.ordinal()];
    }

    /** The subscribers of a topic, in the order in which they have subscribed. */
    List<Subscriber> of(Topic topic) {
        Roster roster = roster(topic.kind());
        List<Subscriber> subscribers = new ArrayList<>();
        for (long each = roster.first(topic.name()); each != NONE; each = roster.next(each)) {
            subscribers.add(subscriber(topic.kind(), each));
        }
        return subscribers;
    }

    /** Whether {@link #of} would return these subscribers. */
    boolean are(List<Subscriber> expected, Topic topic) {
        Roster roster = roster(topic.kind());
        long each = roster.first(topic.name());
        for (Subscriber subscriber : expected) {
            if (each == NONE || subscriber(topic.kind(), each) != subscriber) {
                return false;
            }
            each = roster.next(each);
        }
        return each == NONE;
    }

    Subscriber subscriber(TopicKind kind, long subscription) {
        return Objects.requireNonNull(clients[(int) roster(kind).client(subscription)]);
    }

    Topic topic(TopicKind kind, long subscription) {
        return new Topic(kind, roster(kind).name(subscription));
    }

    /** Whether no other client of this event loop has subscribed to the same topic. */
    boolean isAlone(TopicKind kind, long subscription) {
        return roster(kind).isAlone(subscription);
    }

    /** A subscription to a shard channel of this slot, or {@link TableMemory#NONE}. */
    long firstOfSlot(int slot) {
        return firstOfSlot.length == 0 ? NONE : firstOfSlot[slot];
    }

    private static int slot(Topic shardChannel) {
        byte[] name = shardChannel.name().bytes();
        return Slot.of(MemorySegment.ofArray(name), 0, name.length);
    }

    /** The subscriptions of one client. */
    final class OfClient {

        private final long[] first = new long[KINDS];
        private final int[] counts = new int[KINDS];
        private int total;
        /** Valid while the client has subscriptions. */
        private int number;

        int count(TopicKind kind) {
            return counts[kind.ordinal()];
        }

        /** The oldest subscription, or {@link TableMemory#NONE}. */
        long first(TopicKind kind) {
            return first[kind.ordinal()];
        }

        /** The subscription to a topic, or {@link TableMemory#NONE}. */
        long find(Topic topic) {
            return total == 0 ? NONE : roster(topic.kind()).find(topic.name(), number);
        }

        Stream<byte[]> names(TopicKind kind) {
            return LongStream.iterate(first(kind), each -> each != NONE, each -> OF_CLIENT.next(memory, first(kind), each))
                    .mapToObj(each -> roster(kind).name(each).bytes());
        }

        /** Adds a new subscription. If there is no memory, it throws and changes nothing. */
        void add(Topic topic, Subscriber client) {
            TopicKind kind = topic.kind();
            boolean sharded = kind == TopicKind.SHARD_CHANNEL;
            if (total == 0) {
                number = usedNumbers.nextClearBit(0);
            }
            long added = roster(kind).add(topic.name(), number, (sharded ? OF_SLOT : OF_CLIENT).offset() + CellRing.BYTES);
            first[kind.ordinal()] = OF_CLIENT.add(memory, first(kind), added);
            counts[kind.ordinal()]++;
            if (total++ == 0) {
                assignNumber(client);
            }
            if (sharded) {
                if (firstOfSlot.length == 0) {
                    firstOfSlot = new long[Slot.COUNT];
                }
                int slot = slot(topic);
                firstOfSlot[slot] = OF_SLOT.add(memory, firstOfSlot[slot], added);
            }
        }

        void remove(Topic topic, long subscription) {
            TopicKind kind = topic.kind();
            if (kind == TopicKind.SHARD_CHANNEL) {
                int slot = slot(topic);
                firstOfSlot[slot] = OF_SLOT.remove(memory, firstOfSlot[slot], subscription);
            }
            first[kind.ordinal()] = OF_CLIENT.remove(memory, first(kind), subscription);
            counts[kind.ordinal()]--;
            roster(kind).remove(subscription);
            memory.free(subscription);
            if (--total == 0) {
                assignNumber(null);
            }
        }

        private void assignNumber(@Nullable Subscriber client) {
            if (number == clients.length) {
                clients = Arrays.copyOf(clients, 2 * number);
            }
            clients[number] = client;
            usedNumbers.set(number, client != null);
        }
    }
}
