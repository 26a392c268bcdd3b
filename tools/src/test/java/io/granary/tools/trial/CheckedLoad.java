package io.granary.tools.trial;

import com.google.common.collect.Comparators;
import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.WriteHistory;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Clients that write to their own keys in several ways, follow redirects, and know exactly which values every key may have
 * afterwards. So they detect a lost write, and a write that was executed twice.
 *
 * <p>A write that was neither acknowledged nor refused may have been executed, but only once.
 */
public final class CheckedLoad extends ClientThreads {

    private static final int REPLY_TIMEOUT_MS = 1000;
    private static final Access ACCESS = Access.within(REPLY_TIMEOUT_MS);
    private static final int VERIFY_SECONDS = 30;
    private static final long RETRY_NANOS = 1_000_000;
    private static final long COUNTER_PACE_NANOS = 200_000;
    private static final int FAR_EXPIRY_MS = 1_000_000;
    private static final int NEAR_EXPIRY_MS = 150;
    /** The errors after which a client repeats the same write. */
    private static final Set<String> REPEATED = Set.of("MOVED", "ASK", "TRYAGAIN");

    private final List<Address> nodes;
    private final Access access;
    private final Mode mode;
    /** Unique, so that the clients never use the keys of an earlier load. */
    private final String prefix = "load:" + Long.toString(System.nanoTime(), Character.MAX_RADIX) + ":";
    private final List<Client> clients = new ArrayList<>();
    private final LongAdder done = new LongAdder();
    private volatile boolean watching;

    /** The way in which a client writes to a key. */
    private enum Kind { SET, EXPIRING, PASSING, INCR, APPEND }

    private enum Mode {
        PLAIN(0), CONFIRMED(200), COUNTERS(30);

        /** The timeout of the WAIT after each write; 0 for no WAIT. */
        private final int waitMs;

        Mode(int waitMs) {
            this.waitMs = waitMs;
        }
    }

    /** Starts one client that increments keys of each slot. It repeats no write, so an unavailable slot does not delay the others. */
    static CheckedLoad startCounters(TrialCluster cluster, List<Integer> slots, int keysEach) {
        CheckedLoad load = new CheckedLoad(cluster.addresses(), Access.within(2 * REPLY_TIMEOUT_MS), Mode.COUNTERS);
        load.startClient(slots.stream().map(TrialCluster::tagOf).flatMap(tag -> IntStream.range(0, keysEach)
                .mapToObj(i -> new Key(tag + load.prefix + i, Kind.INCR))).toList(), COUNTER_PACE_NANOS);
        return load;
    }

    /** As {@link #start}, but a write only counts as acknowledged when a replica has it as well. */
    public static CheckedLoad startConfirmed(
            List<Address> nodes, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        return start(new CheckedLoad(nodes, ACCESS, Mode.CONFIRMED), slots, clients, keysEach, paceNanos);
    }

    /**
     * Starts the clients.
     *
     * @param slots selects the slots of the keys
     * @param paceNanos the pause between two writes of a client; 0 for none
     */
    public static CheckedLoad start(List<Address> nodes, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        return start(new CheckedLoad(nodes, ACCESS, Mode.PLAIN), slots, clients, keysEach, paceNanos);
    }

    /** As {@link #start}, with the keys of all slots, for nodes with a password. The list of nodes may change meanwhile. */
    public static CheckedLoad start(List<Address> nodes, String password, int clients, int keysEach, long paceNanos) {
        Access access = new Access(null, password, REPLY_TIMEOUT_MS);
        return start(new CheckedLoad(nodes, access, Mode.PLAIN), _ -> true, clients, keysEach, paceNanos);
    }

    private static CheckedLoad start(CheckedLoad load, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        int number = 0;
        for (int i = 0; i < clients; i++) {
            List<Key> keys = new ArrayList<>();
            while (keys.size() < keysEach) {
                String name = load.prefix + number++;
                if (slots.test(Slot.of(name.getBytes(StandardCharsets.US_ASCII)))) {
                    keys.add(new Key(name, Kind.values()[keys.size() % Kind.values().length]));
                }
            }
            load.startClient(keys, paceNanos);
        }
        return load;
    }

    private CheckedLoad(List<Address> nodes, Access access, Mode mode) {
        this.nodes = nodes;
        this.access = access;
        this.mode = mode;
    }

    private void startClient(List<Key> keys, long paceNanos) {
        clients.add(new Client(keys, paceNanos));
        startThread("checked load", clients.getLast()::run);
    }

    /** A key that one client writes, and the known results of the attempts to write it. */
    private static final class Key {

        private final String name;
        private final Kind kind;
        private final WriteHistory<Integer> history = new WriteHistory<>();
        /** The attempts that a replica has confirmed, and the highest value of a counter after one of them. */
        private final BitSet replicated = new BitSet();
        private long replicatedCount;
        private int attempts;

        Key(String name, Kind kind) {
            this.name = name;
            this.kind = kind;
        }

        String[] request(String attempt) {
            return switch (kind) {
                case SET -> new String[] {"SET", name, attempt};
                case EXPIRING -> new String[] {"SET", name, attempt, "PX", Integer.toString(FAR_EXPIRY_MS)};
                case PASSING -> new String[] {"SET", name, attempt, "PX", Integer.toString(NEAR_EXPIRY_MS)};
                case INCR -> new String[] {"INCR", name};
                case APPEND -> new String[] {"APPEND", name, attempt + ","};
            };
        }

        /** What is wrong with the value of the key. */
        List<String> faults(@Nullable String text, long ttlMs, boolean allKept) {
            WriteHistory<Integer> writes = history.requiring(ack -> allKept || replicated.get(ack.write()));
            List<Integer> held = text == null ? List.of() : Stream.of(text.split(",")).map(Integer::valueOf).toList();
            int count = held.isEmpty() ? 0 : held.getFirst();
            List<String> violations = switch (kind) {
                case SET, EXPIRING -> writes.checkRegister(text == null ? null : Integer.valueOf(text));
                case PASSING -> List.of();
                case INCR -> writes.checkCounter(count);
                case APPEND -> writes.checkList(held);
            };
            boolean right = violations.isEmpty() && switch (kind) {
                case SET -> text == null || ttlMs == -1;
                case EXPIRING -> text == null || ttlMs > 0;
                case PASSING -> text == null;
                case INCR -> held.size() <= 1 && count >= replicatedCount;
                case APPEND -> Comparators.isInStrictOrder(held, Comparator.naturalOrder());
            };
            return right ? List.of() : List.of(name + " (" + kind + ") holds " + text + " with ttl " + ttlMs + ": " + violations);
        }
    }

    private final class Client {

        private final List<Key> keys;
        private final long paceNanos;
        private final ClusterConnection<Address> cluster = TrialCluster.client(nodes, access);
        private volatile long longestNanos;
        /** The start of the first attempt after the last acknowledged write; 0 if there was none. */
        private long triedSinceNanos;

        Client(List<Key> keys, long paceNanos) {
            this.keys = keys;
            this.paceNanos = paceNanos;
        }

        private void run() {
            for (int i = 0; !isStopped(); i++) {
                write(keys.get(i % keys.size()));
                if (paceNanos > 0) {
                    LockSupport.parkNanos(paceNanos);
                }
            }
            cluster.close();
        }

        private synchronized void write(Key key) {
            int attempt = ++key.attempts;
            if (triedSinceNanos == 0) {
                triedSinceNanos = System.nanoTime();
            }
            boolean watched = watching;
            do {
                try {
                    Frame reply = cluster.call(key.name, key.request(Integer.toString(attempt)));
                    if (reply instanceof ErrorFrame refusal) {
                        LockSupport.parkNanos(RETRY_NANOS);
                        if (mode != Mode.COUNTERS && REPEATED.contains(refusal.code())) {
                            continue;
                        }
                        break;
                    }
                    key.history.acknowledge(attempt);
                    if (mode.waitMs > 0 && cluster.isReplicated(mode.waitMs)) {
                        key.replicated.set(attempt);
                        key.replicatedCount = key.kind == Kind.INCR ? Math.max(key.replicatedCount, Long.parseLong(reply.text())) : 0;
                    } else if (mode == Mode.CONFIRMED) {
                        return;
                    }
                    done.increment();
                    longestNanos = watched ? Math.max(longestNanos, System.nanoTime() - triedSinceNanos) : longestNanos;
                    triedSinceNanos = 0;
                    return;
                } catch (IOException _) {
                    LockSupport.parkNanos(RETRY_NANOS);
                    break;
                }
            } while (!isStopped());
            if (cluster.mayHaveRun()) {
                key.history.uncertain(attempt);
            }
        }
    }

    /** The number of acknowledged writes so far. */
    public long count() {
        return done.sum();
    }

    /** Starts or stops recording how long writes take. */
    public void watch(boolean on) {
        if (on) {
            clients.forEach(client -> client.longestNanos = 0);
        }
        watching = on;
    }

    /**
     * The longest time in ms that a client has waited for an acknowledged write while durations were recorded, redirects and failed
     * attempts included.
     */
    public double longestMs() {
        return clients.stream().mapToLong(client -> client.longestNanos).max().orElse(0) / 1e6;
    }

    /** How often the clients have followed ASK. To be called after {@link #stop}. */
    int asked() {
        return clients.stream().mapToInt(client -> client.cluster.asked()).sum();
    }

    /** Takes a step between two writes of the client of {@link #startCounters}. */
    void pauseFor(Deadline.Step step) throws IOException {
        synchronized (clients.getFirst()) {
            step.take();
        }
    }

    /**
     * As {@link #faults()}, for {@link #startCounters}. The owner of each key must serve it at the first attempt.
     *
     * @param allKept whether each acknowledged increment must survive, also if no replica has confirmed it
     */
    List<String> counterFaults(TrialCluster cluster, boolean allKept) throws IOException {
        List<String> faults = new ArrayList<>();
        for (Key key : clients.getFirst().keys) {
            faults.addAll(key.faults(RedisTools.get(cluster, key.name), -1, allKept));
        }
        return faults;
    }

    /**
     * The wrong values of keys, to be called after {@link #stop}. The result is empty if every acknowledged write was executed
     * exactly once.
     */
    public List<String> faults() throws IOException {
        LockSupport.parkNanos(NEAR_EXPIRY_MS * 1_000_000L * 2);
        List<String> faults = new ArrayList<>();
        try (ClusterConnection<Address> reader = TrialCluster.client(nodes, access.waiting(REPLY_TIMEOUT_MS * 5))) {
            for (Client client : clients) {
                for (Key key : client.keys) {
                    faults.addAll(faults(key, reader));
                }
            }
        }
        return faults;
    }

    private List<String> faults(Key key, ClusterConnection<Address> reader) throws IOException {
        Deadline deadline = Deadline.inSeconds(VERIFY_SECONDS);
        while (true) {
            try {
                Frame value = reader.call(key.name, "GET", key.name);
                Frame ttl = value.isError() ? value : reader.call(key.name, "PTTL", key.name);
                if (ttl.isError()) {
                    throw new IOException(ttl.text());
                }
                return key.faults(value instanceof Frame.Null ? null : value.text(), Long.parseLong(ttl.text()), mode != Mode.CONFIRMED);
            } catch (IOException failure) {
                if (deadline.passed()) {
                    throw failure;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
