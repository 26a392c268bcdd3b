package io.granary.slots.keyspace;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.roster.CellRing;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one store on which clients are blocked, and the order of these clients. Guarded by the slot's lock.
 *
 * <p>BACKGROUND. When a key changes, Redis makes a pass over all its clients (handleClientsBlockedOnKey in blocked.c). A client
 * that runs its command again and finds no data goes to the end of the queue at each of its keys. So an XADD runs the XREADGROUP of
 * thousands of consumers, although only the first one gets the entry.
 *
 * <p>BEHAVIOR. Here the clients of a key stand in one line for each {@link Demand}. A pass takes the first clients of all lines in
 * their order. It leaves a line when the value is of no use to this line, or when a client with terms has found no data. So it visits
 * the clients that it serves, and one more for each line.
 *
 * <p>The order is still that of Redis. A pass over a stream would move all clients of this stream behind the other clients, and would
 * keep the order among them. Instead of moving them, the pass notes its time at the key. The order of two clients is then decided by the
 * latest event that has concerned only one of them: an arrival, or a pass over a key that the other client does not wait for.
 *
 * <p>STORAGE. The heap has a few objects for each client, and none for a key. A line is an entry of a {@link Roster}, with the number of
 * its demand in place of a client. It has a ring of <i>places</i>, which are cells for one client at one key. No line is empty.
 */
final class BlockingKeys {

    /** Of a key: the time of the latest pass in which a client with terms has found no data. */
    private static final int PASSED = 0;
    /** Of a key: the number of places whose wait also ends without a value. */
    private static final int WITHOUT_VALUE = PASSED + Long.BYTES;

    /** The only field of a line. */
    private static final int FIRST_PLACE = Roster.FIELDS;

    // the fields of a place
    private static final CellRing OF_LINE = new CellRing(0);
    /** {@code NONE} after a pass has skipped the place. */
    private static final int LINE = CellRing.BYTES;
    private static final int CLIENT = LINE + Long.BYTES;
    private static final int NEXT_OF_CLIENT = CLIENT + Long.BYTES;

    /** The clients with equal demands. */
    private static final class Group {

        final long number;
        int clients;

        Group(long number) {
            this.number = number;
        }
    }

    private static final class Client {

        final KeyWaiter waiter;
        final Group group;
        final long number;
        long arrived;
        long firstPlace = NONE;

        Client(KeyWaiter waiter, Group group, long arrived) {
            this.waiter = waiter;
            this.group = group;
            this.arrived = arrived;
            number = arrived;
        }
    }

    private final TableMemory memory;
    private final Roster lines;
    private final Map<Demand, Group> groups = new HashMap<>();
    private final Map<Long, Client> byNumber = new HashMap<>();
    private final Map<KeyWaiter, Client> byWaiter = new HashMap<>();
    private int keysWithoutValue;

    /** Counts arrivals and passes. */
    private long time;

    BlockingKeys(TableMemory memory) {
        this.memory = memory;
        lines = new Roster(memory, WITHOUT_VALUE + Long.BYTES);
    }

    /** The number of keys that clients wait for. */
    int keys() {
        return lines.size();
    }

    /** The number of these keys with a client that also stops waiting if the key is removed or gets another type. */
    int keysWithoutValue() {
        return keysWithoutValue;
    }

    /** Puts a new client at the end of its lines. If there is no memory, it throws and changes nothing. */
    void add(KeyWaiter waiter) {
        long arrived = ++time;
        Client client = new Client(waiter, groups.computeIfAbsent(waiter.demand(), _ -> new Group(arrived)), arrived);
        client.group.clients++;
        byNumber.put(client.number, client);
        byWaiter.put(waiter, client);
        try {
            for (byte[] key : waiter.keys()) {
                addPlace(client, memory.name(key));
            }
        } catch (MemoryExhaustedException full) {
            remove(waiter);
            throw full;
        }
    }

    private void addPlace(Client client, Name key) {
        long place = memory.allocate(NEXT_OF_CLIENT + Long.BYTES);
        long line = lines.find(key, client.group.number);
        if (line == NONE) {
            try {
                line = lines.add(key, client.group.number, FIRST_PLACE + Long.BYTES);
            } catch (MemoryExhaustedException full) {
                memory.free(place);
                throw full;
            }
            memory.setLong(line + FIRST_PLACE, NONE);
        }
        memory.setLong(line + FIRST_PLACE, OF_LINE.add(memory, firstPlace(line), place));
        memory.setLong(place + LINE, line);
        memory.setLong(place + CLIENT, client.number);
        memory.setLong(place + NEXT_OF_CLIENT, client.firstPlace);
        client.firstPlace = place;
        if (client.waiter.demand().endsWithoutValue() && memory.addInt(lines.sharedFields(line) + WITHOUT_VALUE, 1) == 1) {
            keysWithoutValue++;
        }
    }

    /** Removes a client, if it still waits. */
    void remove(KeyWaiter waiter) {
        Client client = byWaiter.remove(waiter);
        if (client == null) {
            return;
        }
        byNumber.remove(client.number);
        if (--client.group.clients == 0) {
            groups.remove(waiter.demand());
        }
        while (client.firstPlace != NONE) {
            removeFirstPlace(client);
        }
    }

    private void removeFirstPlace(Client client) {
        long place = client.firstPlace;
        client.firstPlace = memory.getLong(place + NEXT_OF_CLIENT);
        if (memory.getLong(place + LINE) != NONE) {
            leaveLine(client, place);
        }
        memory.free(place);
    }

    private void leaveLine(Client client, long place) {
        long line = memory.getLong(place + LINE);
        memory.setLong(line + FIRST_PLACE, OF_LINE.remove(memory, firstPlace(line), place));
        memory.setLong(place + LINE, NONE);
        if (client.waiter.demand().endsWithoutValue() && memory.addInt(lines.sharedFields(line) + WITHOUT_VALUE, -1) == 0) {
            keysWithoutValue--;
        }
        if (firstPlace(line) == NONE) {
            lines.remove(line);
            memory.free(line);
        }
    }

    private void moveToEnd(Client client) {
        client.arrived = ++time;
        for (long place = client.firstPlace; place != NONE; place = memory.getLong(place + NEXT_OF_CLIENT)) {
            long line = memory.getLong(place + LINE);
            memory.setLong(line + FIRST_PLACE, OF_LINE.add(memory, OF_LINE.remove(memory, firstPlace(line), place), place));
        }
    }

    boolean isEmpty() {
        return byWaiter.isEmpty();
    }

    boolean holds(byte[] key) {
        return lines.first(memory.name(key)) != NONE;
    }

    void forEachKey(Consumer<byte[]> visitor) {
        lines.forEachName(name -> visitor.accept(name.bytes()));
    }

    /** The first client of a key that has this demand; null if there is none. */
    @Nullable KeyWaiter first(byte[] key, Demand demand) {
        Group group = groups.get(demand);
        long line = group == null ? NONE : lines.find(memory.name(key), group.number);
        return line == NONE ? null : head(line).waiter;
    }

    private long firstPlace(long line) {
        return memory.getLong(line + FIRST_PLACE);
    }

    private Client head(long line) {
        return Objects.requireNonNull(byNumber.get(memory.getLong(firstPlace(line) + CLIENT)));
    }

    /**
     * The client that a pass visits next. Skipped clients lose only this place, because thousands of them may have
     * many keys each. The last place of a line stays, so that the numbers of keys do not change.
     */
    private Client nextToVisit(long line) {
        Client head = head(line);
        while (head.waiter.isSkipped() && OF_LINE.next(memory, firstPlace(line), firstPlace(line)) != NONE) {
            leaveLine(head, firstPlace(line));
            head = head(line);
        }
        return head;
    }

    /**
     * Makes a pass over the clients of a key.
     *
     * @param concerns whether the key in its present state concerns a demand
     * @param waitsOn runs the command of a client. Returns true if the client still waits. Otherwise it has removed the client
     */
    void serve(byte[] key, Predicate<Demand> concerns, Predicate<KeyWaiter> waitsOn) {
        Name name = memory.name(key);
        long begun = ++time;
        Queue<Client> heads = new PriorityQueue<>(this::compare);
        for (long line = lines.first(name); line != NONE; line = lines.next(line)) {
            Client head = nextToVisit(line);
            if (concerns.test(head.waiter.demand())) {
                heads.add(head);
            }
        }
        while (!heads.isEmpty()) {
            Client client = heads.remove();
            Demand demand = client.waiter.demand();
            if (!concerns.test(demand)) {
                continue;
            }
            boolean waits = waitsOn.test(client.waiter);
            // The command may have freed the line.
            long line = lines.find(name, client.group.number);
            if (waits && demand.hasTerms()) {
                memory.setLong(lines.sharedFields(line) + PASSED, begun);
                continue;
            }
            if (waits) {
                moveToEnd(client);
            }
            // A client that has gone to the end of its line during the pass gets no second turn.
            if (line != NONE && nextToVisit(line).arrived < begun) {
                heads.add(head(line));
            }
        }
    }

    private int compare(Client one, Client other) {
        return Long.compare(movedBehind(one, other), movedBehind(other, one));
    }

    /** The latest time at which a client has gone to the end of the queue without the other client. */
    private long movedBehind(Client client, Client other) {
        long moved = client.arrived;
        if (!client.waiter.demand().hasTerms()) {
            return moved;
        }
        for (long place = client.firstPlace; place != NONE; place = memory.getLong(place + NEXT_OF_CLIENT)) {
            long line = memory.getLong(place + LINE);
            long passed = line == NONE ? 0 : memory.getLong(lines.sharedFields(line) + PASSED);
            if (passed > moved && lines.find(lines.name(line), other.group.number) == NONE) {
                moved = passed;
            }
        }
        return moved;
    }
}
