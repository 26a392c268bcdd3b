package io.granary.tools.trial;

import com.google.common.collect.Comparators;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.WriteHistory;
import io.granary.node.kit.Writer;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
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
public final class CheckedLoad implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 1000;
    private static final Access ACCESS = Access.within(REPLY_TIMEOUT_MS);
    private static final int VERIFY_SECONDS = 30;
    private static final long RETRY_NANOS = 1_000_000;
    private static final long COUNTER_PACE_NANOS = 200_000;
    private static final int FAR_EXPIRY_MS = 1_000_000;
    private static final int NEAR_EXPIRY_MS = 150;

    private final List<Address> nodes;
    private final Access access;
    private final Mode mode;
    /** Unique, so that the clients never use the keys of an earlier load. */
    private final String prefix = "load:" + Long.toString(System.nanoTime(), Character.MAX_RADIX) + ":";
    private final List<Client> clients = new ArrayList<>();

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

    /** Starts one client that increments keys of each slot. */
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
        ClusterConnection<Address> connection = TrialCluster.client(nodes, access);
        Writer writer = new Writer(paceNanos, number -> keys.get(number % keys.size()).request(number)).waitingForReplica(1, mode.waitMs);
        clients.add(new Client(keys, connection, writer.start(connection)));
    }

    private record Key(String name, Kind kind) {

        List<?> request(int number) {
            return switch (kind) {
                case SET -> List.of("SET", name, number);
                case EXPIRING -> List.of("SET", name, number, "PX", FAR_EXPIRY_MS);
                case PASSING -> List.of("SET", name, number, "PX", NEAR_EXPIRY_MS);
                case INCR -> List.of("INCR", name);
                case APPEND -> List.of("APPEND", name, number + ",");
            };
        }

        /** What is wrong with the value of the key. */
        List<String> faults(WriteHistory<Integer> writes, @Nullable String text, long ttlMs) {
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
                case INCR -> held.size() <= 1 && writes.acks().stream().allMatch(ack -> count >= Long.parseLong(ack.reply()));
                case APPEND -> Comparators.isInStrictOrder(held, Comparator.naturalOrder());
            };
            return right ? List.of() : List.of(name + " (" + kind + ") holds " + text + " with ttl " + ttlMs + ": " + violations);
        }
    }

    /** Writes to its keys in turn. */
    private record Client(List<Key> keys, ClusterConnection<Address> connection, Writer writer) {}

    private interface KeyCheck {
        List<String> faults(Key key, WriteHistory<Integer> writes) throws IOException;
    }

    private Stream<Writer> writers() {
        return clients.stream().map(Client::writer);
    }

    /** The number of acknowledged writes so far. */
    public long count() {
        return writers().mapToLong(mode == Mode.CONFIRMED ? Writer::confirmed : Writer::count).sum();
    }

    /** The maximum of {@link Writer#longestStallMs}. */
    public double longestStallMs(long sinceNanos) {
        return writers().mapToDouble(writer -> writer.longestStallMs(sinceNanos)).max().orElse(0);
    }

    /** How often the clients have followed ASK. */
    int asked() {
        return writers().mapToInt(writer -> writer.errors("ASK")).sum();
    }

    public void stop() {
        writers().forEach(Writer::stop);
    }

    @Override
    public void close() {
        stop();
    }

    /** Takes a step between two writes of the client of {@link #startCounters}. */
    void pauseFor(Deadline.Step step) throws IOException {
        synchronized (clients.getFirst().connection) {
            step.take();
        }
    }

    /**
     * As {@link #faults()}, for {@link #startCounters}. The owner of each key must serve it at the first attempt.
     *
     * @param allKept whether each acknowledged increment must survive, also if no replica has confirmed it
     */
    List<String> counterFaults(TrialCluster cluster, boolean allKept) throws IOException {
        return check(allKept, (key, writes) -> key.faults(writes, RedisTools.get(cluster, key.name), -1));
    }

    /**
     * The wrong values of keys, to be called after {@link #stop}. The result is empty if every acknowledged write was executed
     * exactly once.
     */
    public List<String> faults() throws IOException {
        LockSupport.parkNanos(NEAR_EXPIRY_MS * 1_000_000L * 2);
        try (ClusterConnection<Address> reader = TrialCluster.client(nodes, access.waiting(REPLY_TIMEOUT_MS * 5))) {
            return check(mode != Mode.CONFIRMED, (key, writes) -> read(reader, key, writes));
        }
    }

    private List<String> check(boolean allKept, KeyCheck check) throws IOException {
        List<String> faults = new ArrayList<>();
        for (Client client : clients) {
            WriteHistory<Integer> writes = allKept ? client.writer.history() : client.writer.replicated();
            for (Key key : client.keys) {
                int turn = client.keys.indexOf(key);
                faults.addAll(check.faults(key, writes.only(number -> number % client.keys.size() == turn)));
            }
        }
        return faults;
    }

    private static List<String> read(ClusterConnection<Address> reader, Key key, WriteHistory<Integer> writes) throws IOException {
        Deadline deadline = Deadline.inSeconds(VERIFY_SECONDS);
        while (true) {
            try {
                Frame value = reader.call(key.name, "GET", key.name);
                Frame ttl = value.isError() ? value : reader.call(key.name, "PTTL", key.name);
                if (ttl.isError()) {
                    throw new IOException(ttl.text());
                }
                return key.faults(writes, value instanceof Frame.Null ? null : value.text(), Long.parseLong(ttl.text()));
            } catch (IOException failure) {
                if (deadline.passed()) {
                    throw failure;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
