package io.granary.node.kit;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Clients that use counters and locks while their slots move, and never update their slot table. They send each request to the first owner,
 * and follow its redirects. Each key belongs to one client, so each request has exactly one right reply.
 */
public final class StaleClients extends ClientThreads {

    private static final int PIPELINE = 20;
    private static final int REDIRECTS_MAX = 10;
    private static final int FIRST_VALUE = 100;
    private static final String INCREMENT = "return redis.call('INCR', KEYS[1])";

    private final List<Client> clients = new ArrayList<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final AtomicLong replies = new AtomicLong();
    private final AtomicLong asked = new AtomicLong();

    private StaleClients() {}

    /**
     * Writes the keys, and starts the clients.
     *
     * @param port of the node that owns the keys now
     * @param pauseNanos between two pipelines of a client
     */
    public static StaleClients start(int port, List<String> keys, int count, long pauseNanos, long seed) {
        StaleClients load = new StaleClients();
        SplittableRandom random = new SplittableRandom(seed);
        for (int number = 0; number < count; number++) {
            List<Key> own = IntStream.iterate(number, i -> i < keys.size(), i -> i + count)
                    .mapToObj(i -> new Key(keys.get(i), random.nextBoolean())).toList();
            Client client = load.new Client(port, own, random.split());
            client.call(own.stream().map(key -> new Call("OK", "SET", key.name, Long.toString(key.value))).toList());
            load.clients.add(client);
        }
        load.clients.forEach(client -> load.startThread("stale-client", () -> client.run(pauseNanos)));
        return load;
    }

    /** How many replies were checked. */
    public long replies() {
        return replies.get();
    }

    /** How often the clients have followed ASK. */
    public long asked() {
        return asked.get();
    }

    /** The wrong replies so far. The clients stop at the first one. */
    public List<String> faults() {
        return List.copyOf(faults);
    }

    /** Stops the clients, and reads each key. Returns all wrong replies. */
    public List<String> finish() {
        stop();
        if (faults.isEmpty()) {
            clients.forEach(client -> client.call(client.keys.stream().map(Key::read).toList()));
        }
        clients.forEach(Client::disconnect);
        return faults();
    }

    /** Requests for one key, and the right reply to the last of them. */
    private record Call(String expected, List<List<String>> requests) {

        Call(String expected, String... request) {
            this(expected, List.of(List.of(request)));
        }

        Call asking() {
            return new Call(expected, Stream.concat(Stream.of(List.of("ASKING")), requests.stream()).toList());
        }
    }

    /** A counter, or a lock whose value is a fencing token. Each method returns a call, and assumes that it runs. */
    private static final class Key {

        private static final String NIL = "nil";

        private final String name;
        private final boolean lock;
        private long value = FIRST_VALUE;
        private boolean exists = true;

        Key(String name, boolean lock) {
            this.name = name;
            this.lock = lock;
        }

        Call read() {
            return new Call(exists ? Long.toString(value) : NIL, "GET", name);
        }

        Call next(RandomGenerator random) {
            int choice = random.nextInt(6);
            return choice == 0 ? read() : lock ? nextOfLock(choice == 1) : nextOfCounter(choice);
        }

        private Call nextOfCounter(int choice) {
            String expected = Long.toString(++value);
            return switch (choice) {
                case 1 -> new Call(expected, "EVAL", INCREMENT, "1", name);
                case 2, 3 -> new Call(expected, List.of(List.of("MULTI"), List.of("INCR", name), List.of("EXEC")));
                default -> new Call(expected, "INCR", name);
            };
        }

        private Call nextOfLock(boolean releases) {
            if (!exists) {
                exists = true;
                return new Call("OK", "SET", name, Long.toString(++value), "NX");
            }
            exists = !releases;
            return releases ? new Call("1", "DEL", name) : new Call(NIL, "SET", name, "rival", "NX");
        }
    }

    private final class Client {

        private final int firstPort;
        private final List<Key> keys;
        private final RandomGenerator random;
        private final Map<Integer, Connection> connections = new HashMap<>();

        Client(int firstPort, List<Key> keys, RandomGenerator random) {
            this.firstPort = firstPort;
            this.keys = keys;
            this.random = random;
        }

        void run(long pauseNanos) {
            try {
                while (!isStopped() && faults.isEmpty()) {
                    call(random.ints(PIPELINE, 0, keys.size()).distinct().mapToObj(i -> keys.get(i).next(random)).toList());
                    LockSupport.parkNanos(pauseNanos);
                }
            } catch (RuntimeException | AssertionError failure) {
                faults.add("a client has failed: " + failure);
            }
        }

        /** The calls must have different keys, because redirects change their order. */
        void call(List<Call> calls) {
            for (int from = 0; from < calls.size(); from += PIPELINE) {
                call(firstPort, calls.subList(from, Math.min(calls.size(), from + PIPELINE)), false, 0);
            }
        }

        private void call(int port, List<Call> calls, boolean asking, int redirects) {
            List<Call> sent = asking ? calls.stream().map(Call::asking).toList() : calls;
            List<Frame> frames = connectionTo(port).askAll(sent.stream().flatMap(call -> call.requests().stream())
                    .map(words -> ClusterConnection.request(words.toArray(String[]::new))).toList());
            Map<String, List<Call>> redirected = new TreeMap<>();
            int next = 0;
            for (int i = 0; i < calls.size(); i++) {
                Call call = calls.get(i);
                List<Frame> own = frames.subList(next, next + sent.get(i).requests().size());
                next += own.size();
                String reply = text(own.stream().filter(Frame::isError).findFirst().orElse(own.getLast()));
                if ((reply.startsWith("ASK ") || reply.startsWith("MOVED ")) && redirects < REDIRECTS_MAX) {
                    redirected.computeIfAbsent(reply, _ -> new ArrayList<>()).add(call);
                } else if (reply.equals(call.expected())) {
                    replies.incrementAndGet();
                } else {
                    faults.add("port " + port + " answers " + call.requests() + " with " + reply + " instead of " + call.expected());
                }
            }
            redirected.forEach((redirect, again) -> {
                boolean ask = redirect.startsWith("ASK ");
                asked.addAndGet(ask ? again.size() : 0);
                call(ClusterConnection.portOf(redirect), again, ask, redirects + 1);
            });
        }

        private static String text(Frame reply) {
            return reply instanceof Frame.Null ? Key.NIL : reply instanceof Frame.Array ? text(reply.items().getFirst()) : reply.text();
        }

        private Connection connectionTo(int port) {
            return connections.computeIfAbsent(port, _ -> {
                try {
                    return Connection.to(port);
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
        }

        void disconnect() {
            connections.values().forEach(Connection::close);
        }
    }
}
