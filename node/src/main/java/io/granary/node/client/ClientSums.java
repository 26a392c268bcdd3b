package io.granary.node.client;

import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * The totals of all clients together. Each event loop adds what changes at its clients, so a reader visits no client except the
 * replicas. A request that leaves its client as it was writes nothing here.
 */
public final class ClientSums {

    private static final int BLOCKED = 1;
    private static final int TIMED = 2;
    private static final int SUBSCRIBED = 4;
    private static final int WATCHING = 8;
    private static final int REPLICA = 16;
    private static final int NO_KEY_EVICTION = 32;

    private final LongAdder bufferBytes = new LongAdder();
    /** The buffers of clients that must not cause evictions. The sum above does not include them. */
    private final LongAdder exemptBytes = new LongAdder();
    private final LongAdder blocked = new LongAdder();
    private final LongAdder timed = new LongAdder();
    private final LongAdder subscribers = new LongAdder();
    private final LongAdder watching = new LongAdder();
    private final LongAdder watchedKeys = new LongAdder();
    private final AtomicIntegerArray ofServers = new AtomicIntegerArray(StandaloneDatabases.SERVERS);
    private final Set<ClientSession> replicas = ConcurrentHashMap.newKeySet();
    private final Peak input = new Peak();
    private final Peak output = new Peak();

    /** Memory that the requests and replies of all clients but replicas hold, in bytes. */
    public long bufferBytes() {
        return sum(bufferBytes) + sum(exemptBytes);
    }

    /** The part of the {@link #bufferBytes} for which a cache may evict keys. */
    long evictingBytes() {
        return sum(bufferBytes);
    }

    /** Memory that the requests of replicas and the data on its way to them hold, in bytes, without the blocks of the replication log. */
    public long replicaBufferBytes() {
        long sum = 0;
        for (ClientSession replica : replicas) {
            sum += replica.bufferBytes();
        }
        return sum;
    }

    int replicas() {
        return replicas.size();
    }

    public long blocked() {
        return sum(blocked);
    }

    /** The number of blocked clients with a timeout. */
    public long timed() {
        return sum(timed);
    }

    public long subscribers() {
        return sum(subscribers);
    }

    /** The number of clients that watch a key. */
    public long watching() {
        return sum(watching);
    }

    /** The number of watched keys. A key that several clients watch counts once for each of them. */
    public long watchedKeys() {
        return sum(watchedKeys);
    }

    /** The number of clients of a standalone server. */
    public int ofServer(int server) {
        return ofServers.get(server);
    }

    /** The longest input that has waited at a client in the last seconds, in bytes. */
    public long largestInputBytes() {
        return input.recent();
    }

    /** The longest output that has waited at a client in the last seconds, in bytes. */
    public long largestOutputBytes() {
        return output.recent();
    }

    /** A reader may miss an addition, and see the subtraction that follows it. */
    private static long sum(LongAdder adder) {
        return Math.max(0, adder.sum());
    }

    /** Forgets old peaks, and notices the clients that have read a part of their replies. Called once a second. */
    void review(Iterable<ClientSession> sessions) {
        input.nextPeriod();
        output.nextPeriod();
        for (ClientSession session : sessions) {
            input.note(session.inputBytes());
            long waiting = session.outputBytes();
            output.note(waiting);
            if (waiting > ClientSession.FREE_REPLY_BYTES) {
                session.onLoop(session.contribution()::countOutput);
            }
        }
    }

    /** The highest number of this period and the one before. */
    private static final class Peak {

        private final LongAccumulator current = new LongAccumulator(Math::max, 0);
        private volatile long previous;

        void note(long bytes) {
            current.accumulate(bytes);
        }

        void nextPeriod() {
            previous = current.get();
            current.reset();
        }

        long recent() {
            return Math.max(current.get(), previous);
        }
    }

    /** What one client adds to the sums. Only its event loop writes the values, but any thread may {@link #end} it. */
    final class Contribution {

        private final ClientSession session;
        private boolean counted;
        private int states;
        private int watched;
        private long requestBytes;
        private long replyBytes;
        private boolean awaitsSocket;

        Contribution(ClientSession session) {
            this.session = session;
        }

        synchronized void begin() {
            if (!counted) {
                counted = true;
                addAll(1);
            }
        }

        synchronized void end() {
            if (counted) {
                counted = false;
                addAll(-1);
            }
        }

        private void addAll(int sign) {
            addStates(states, sign);
            watchedKeys.add((long) sign * watched);
            buffers(states).add(sign * (requestBytes + replyBytes));
            if (session.standalone()) {
                ofServers.addAndGet(session.standaloneServer(), sign);
            }
        }

        /** Counts what the client's requests have changed. This comes before their replies, after which another client may ask. */
        void countState() {
            boolean replica = session.follower() != null;
            BlockedClient waiting = session.suspension().blocked();
            int keys = session.profile().watched();
            int now = (waiting == null ? 0 : waiting.isTimed() ? BLOCKED | TIMED : BLOCKED) | (session.subscribed() ? SUBSCRIBED : 0)
                    | (keys > 0 ? WATCHING : 0) | (replica ? REPLICA : 0) | (session.noKeyEviction() ? NO_KEY_EVICTION : 0);
            long bytes = replica ? 0
                    : session.inputCapacity() + session.transaction().bytes() + inMemory(session.withheld().countedBytes());
            if (now != states || keys != watched || bytes != requestBytes) {
                input.note(session.inputBytes());
                change(now, keys, bytes, replyBytes);
            }
        }

        /** Counts and returns the bytes that the socket has not taken. Up to {@code FREE_REPLY_BYTES} do not count. */
        long countOutput() {
            long waiting = session.outputBytes();
            long bytes = waiting > ClientSession.FREE_REPLY_BYTES && session.follower() == null ? waiting : 0;
            long memoryBytes = inMemory(bytes);
            if (memoryBytes != replyBytes) {
                output.note(bytes);
                change(states, watched, requestBytes, memoryBytes);
            }
            if (bytes > 0 && !awaitsSocket && !session.closing()) {
                awaitsSocket = true;
                session.output().whenSent(() -> session.onLoop(this::sent));
            }
            return bytes;
        }

        /** The part of so many unsent bytes that is not spilled. */
        private long inMemory(long bytes) {
            return bytes == 0 ? 0 : Math.max(0, bytes - session.profile().spilledBytes());
        }

        /** The memory of the requests and replies that are counted. */
        long bytes() {
            return requestBytes + replyBytes;
        }

        private void sent() {
            awaitsSocket = false;
            countOutput();
        }

        private synchronized void change(int newStates, int newWatched, long newRequestBytes, long newReplyBytes) {
            if (counted) {
                addStates(newStates & ~states, 1);
                addStates(states & ~newStates, -1);
                add(watchedKeys, (long) newWatched - watched);
                long movedBytes = ((states ^ newStates) & NO_KEY_EVICTION) == 0 ? 0 : bytes();
                add(buffers(states), -movedBytes);
                add(buffers(newStates), newRequestBytes + newReplyBytes - bytes() + movedBytes);
            }
            states = newStates;
            watched = newWatched;
            requestBytes = newRequestBytes;
            replyBytes = newReplyBytes;
        }

        private LongAdder buffers(int ofStates) {
            return (ofStates & NO_KEY_EVICTION) == 0 ? bufferBytes : exemptBytes;
        }

        private void addStates(int which, int sign) {
            add(blocked, (which & BLOCKED) == 0 ? 0 : sign);
            add(timed, (which & TIMED) == 0 ? 0 : sign);
            add(subscribers, (which & SUBSCRIBED) == 0 ? 0 : sign);
            add(watching, (which & WATCHING) == 0 ? 0 : sign);
            if ((which & REPLICA) != 0 && sign > 0) {
                replicas.add(session);
            } else if ((which & REPLICA) != 0) {
                replicas.remove(session);
            }
        }

        private static void add(LongAdder adder, long difference) {
            if (difference != 0) {
                adder.add(difference);
            }
        }
    }
}
