package io.granary.tools.trial;

import io.granary.node.kit.ClusterConnection;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Clients that write to their own keys in several ways, follow redirects, and know exactly which values every key may have
 * afterwards. So they detect a lost write, and a write that was executed twice.
 *
 * <p>A write that was neither acknowledged nor refused may have been executed, but only once.
 */
public final class CheckedLoad implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 1000;
    private static final Access ACCESS = Access.within(REPLY_TIMEOUT_MS);
    private static final int WAIT_MS = 200;
    private static final int JOIN_MS = 10_000;
    private static final int VERIFY_SECONDS = 30;
    private static final long RETRY_NANOS = 1_000_000;
    private static final int FAR_EXPIRY_MS = 1_000_000;
    private static final int NEAR_EXPIRY_MS = 150;
    /** The errors after which a client repeats the same write. */
    private static final Set<String> REPEATED = Set.of("MOVED", "ASK", "TRYAGAIN");

    private final List<Address> nodes;
    private final Access access;
    private final boolean confirmed;
    private final List<Client> clients = new ArrayList<>();
    private final LongAdder done = new LongAdder();
    private volatile boolean ended;
    private volatile boolean watching;

    /** The way in which a client writes to a key. */
    private enum Kind { SET, EXPIRING, PASSING, INCR, APPEND }

    /** As {@link #start}, but a write only counts as acknowledged when a replica has it as well. */
    public static CheckedLoad startConfirmed(
            List<Address> nodes, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        return start(new CheckedLoad(nodes, ACCESS, true), slots, clients, keysEach, paceNanos);
    }

    /**
     * Starts the clients.
     *
     * @param slots selects the slots of the keys
     * @param paceNanos the pause between two writes of a client; 0 for none
     */
    public static CheckedLoad start(List<Address> nodes, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        return start(new CheckedLoad(nodes, ACCESS, false), slots, clients, keysEach, paceNanos);
    }

    /** As {@link #start}, with the keys of all slots, for nodes with a password. The list of nodes may change meanwhile. */
    public static CheckedLoad start(List<Address> nodes, String password, int clients, int keysEach, long paceNanos) {
        Access access = new Access(null, password, REPLY_TIMEOUT_MS);
        return start(new CheckedLoad(nodes, access, false), _ -> true, clients, keysEach, paceNanos);
    }

    private static CheckedLoad start(CheckedLoad load, IntPredicate slots, int clients, int keysEach, long paceNanos) {
        // the prefix is unique, so that the clients never use the keys of an earlier load
        String prefix = "load:" + Long.toString(System.nanoTime(), Character.MAX_RADIX) + ":";
        int number = 0;
        for (int i = 0; i < clients; i++) {
            List<Key> keys = new ArrayList<>();
            while (keys.size() < keysEach) {
                String name = prefix + number++;
                if (slots.test(Slot.of(name.getBytes(StandardCharsets.US_ASCII)))) {
                    keys.add(new Key(name, Kind.values()[keys.size() % Kind.values().length]));
                }
            }
            load.clients.add(load.new Client(keys, paceNanos));
        }
        load.clients.forEach(client -> client.thread.start());
        return load;
    }

    private CheckedLoad(List<Address> nodes, Access access, boolean confirmed) {
        this.nodes = nodes;
        this.access = access;
        this.confirmed = confirmed;
    }

    /** A key that one client writes, and the known results of the attempts to write it. */
    private static final class Key {

        private final String name;
        private final Kind kind;
        private final List<Integer> acknowledged = new ArrayList<>();
        private final List<Integer> uncertain = new ArrayList<>();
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

        /** What is wrong with the value of the key, or null. */
        @Nullable String fault(Frame value, long ttlMs) {
            String text = value instanceof Frame.Null ? null : value.text();
            boolean right = switch (kind) {
                case SET -> isLatest(text) && (text == null || ttlMs == -1);
                case EXPIRING -> isLatest(text) && (text == null || ttlMs > 0);
                case PASSING -> text == null;
                case INCR -> isCount(text);
                case APPEND -> isSequence(text);
            };
            return right ? null : name + " (" + kind + ") holds " + text + " with ttl " + ttlMs + "; acknowledged "
                    + last(acknowledged) + " (" + acknowledged.size() + "), uncertain " + uncertain;
        }

        private static int last(List<Integer> numbers) {
            return numbers.isEmpty() ? 0 : numbers.getLast();
        }

        private boolean isLatest(@Nullable String text) {
            int held = text == null ? 0 : Integer.parseInt(text);
            return held == last(acknowledged) || (held > last(acknowledged) && uncertain.contains(held));
        }

        private boolean isCount(@Nullable String text) {
            int held = text == null ? 0 : Integer.parseInt(text);
            return held >= acknowledged.size() && held <= acknowledged.size() + uncertain.size();
        }

        private boolean isSequence(@Nullable String text) {
            List<Integer> held = new ArrayList<>();
            for (String word : text == null || text.isEmpty() ? new String[0] : text.split(",")) {
                int number = Integer.parseInt(word);
                if (number <= last(held)) {
                    return false;
                }
                held.add(number);
            }
            List<Integer> rest = new ArrayList<>(held);
            rest.removeAll(acknowledged);
            return held.containsAll(acknowledged) && uncertain.containsAll(rest);
        }
    }

    private final class Client {

        private final List<Key> keys;
        private final long paceNanos;
        private final Thread thread = Thread.ofPlatform().daemon().name("checked load").unstarted(this::run);
        private final ClusterConnection<Address> cluster = TrialCluster.client(nodes, access);
        private volatile long longestNanos;
        /** The start of the first attempt after the last acknowledged write; 0 if there was none. */
        private long triedSinceNanos;

        Client(List<Key> keys, long paceNanos) {
            this.keys = keys;
            this.paceNanos = paceNanos;
        }

        private void run() {
            for (int i = 0; !ended; i++) {
                write(keys.get(i % keys.size()));
                if (paceNanos > 0) {
                    LockSupport.parkNanos(paceNanos);
                }
            }
            cluster.close();
        }

        private void write(Key key) {
            int attempt = ++key.attempts;
            if (triedSinceNanos == 0) {
                triedSinceNanos = System.nanoTime();
            }
            boolean watched = watching;
            while (!ended) {
                try {
                    if (cluster.call(key.name, key.request(Integer.toString(attempt))) instanceof ErrorFrame refusal) {
                        LockSupport.parkNanos(RETRY_NANOS);
                        if (REPEATED.contains(refusal.code())) {
                            continue;
                        }
                        break;
                    }
                    if (confirmed && !cluster.isReplicated(WAIT_MS)) {
                        break;
                    }
                    key.acknowledged.add(attempt);
                    done.increment();
                    longestNanos = watched ? Math.max(longestNanos, System.nanoTime() - triedSinceNanos) : longestNanos;
                    triedSinceNanos = 0;
                    return;
                } catch (IOException _) {
                    LockSupport.parkNanos(RETRY_NANOS);
                    break;
                }
            }
            // the write was not acknowledged, but may have been executed
            key.uncertain.add(attempt);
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

    /** Stops writing. */
    public void stop() {
        ended = true;
        try {
            for (Client client : clients) {
                client.thread.join(JOIN_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        stop();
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
                    String fault = fault(key, reader);
                    if (fault != null) {
                        faults.add(fault);
                    }
                }
            }
        }
        return faults;
    }

    private static @Nullable String fault(Key key, ClusterConnection<Address> reader) throws IOException {
        Deadline deadline = Deadline.inSeconds(VERIFY_SECONDS);
        while (true) {
            try {
                Frame value = reader.call(key.name, "GET", key.name);
                Frame ttl = value.isError() ? value : reader.call(key.name, "PTTL", key.name);
                if (ttl.isError()) {
                    throw new IOException(ttl.text());
                }
                return key.fault(value, Long.parseLong(ttl.text()));
            } catch (IOException failure) {
                if (deadline.passed()) {
                    throw failure;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
