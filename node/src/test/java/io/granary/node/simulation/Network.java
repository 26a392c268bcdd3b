package io.granary.node.simulation;

import java.net.BindException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The ports of a play, and the properties of its links, which the seed chooses. */
final class Network {

    private static final int FIRST_UNUSED_PORT = 7001;
    private static final int FIRST_EPHEMERAL_PORT = 32_768;
    private static final int EPHEMERAL_PORTS = 28_000;
    private static final long LATENCY_NANOS_MIN = 20_000;
    private static final int WINDOW_BYTES_MIN = 16 * 1024;
    private static final int WRITES_PER_SPLIT = 10;
    private static final long RETRANSMISSION_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private final Scheduler scheduler;
    private final RandomGenerator random;
    private final Host outside;
    private final long latencyNanos;
    private final int windowBytes;
    /** The last listener of each host on a port. It may be closed. */
    private final Map<Integer, List<TcpListener>> listeners = new HashMap<>();
    private int nextUnusedPort = FIRST_UNUSED_PORT;
    private int connections;

    Network(Scheduler scheduler, RandomGenerator random, Host outside) {
        this.scheduler = scheduler;
        this.random = random;
        this.outside = outside;
        latencyNanos = LATENCY_NANOS_MIN << random.nextInt(6);
        windowBytes = WINDOW_BYTES_MIN << random.nextInt(6);
    }

    Scheduler scheduler() {
        return scheduler;
    }

    /** The host of the test and its clients. */
    Host outside() {
        return outside;
    }

    // ---- ports ----

    int unusedPorts(int count) {
        nextUnusedPort += count;
        return nextUnusedPort - count;
    }

    int ephemeralPort() {
        return FIRST_EPHEMERAL_PORT + connections++ % EPHEMERAL_PORTS;
    }

    /** Returns the port. Several hosts may listen on the same port, and then share its clients. */
    int bind(TcpListener listener, int wanted) throws BindException {
        int port = wanted == 0 ? ephemeralPort() : wanted;
        if (listener(listener.host, port) != null || listener.host.isEnding()) {
            throw new BindException("Address already in use");
        }
        List<TcpListener> all = listeners.computeIfAbsent(port, _ -> new ArrayList<>());
        all.removeIf(each -> each.host == listener.host);
        all.add(listener);
        return port;
    }

    /** The host that gets a connection to a port: one that listens on it, or else one that has listened on it. */
    Host hostOf(int port, Host otherwise) {
        List<TcpListener> all = listeners.getOrDefault(port, List.of());
        List<TcpListener> open = all.stream().filter(each -> !each.closed).toList();
        return !open.isEmpty() ? open.get(random.nextInt(open.size())).host : all.isEmpty() ? otherwise : all.getLast().host;
    }

    /** Null if the host does not listen on the port. */
    TcpListener listener(Host host, int port) {
        return listeners.getOrDefault(port, List.of()).stream().filter(each -> each.host == host && !each.closed).findFirst().orElse(null);
    }

    // ---- links ----

    long latencyNanos() {
        return latencyNanos + random.nextLong(latencyNanos);
    }

    long retransmissionNanos() {
        return random.nextLong(RETRANSMISSION_NANOS_MAX / 10, RETRANSMISSION_NANOS_MAX);
    }

    /** Whether a packet is lost on a link that loses this share. */
    boolean loses(double share) {
        return share > 0 && random.nextDouble() < share;
    }

    int windowBytes() {
        return windowBytes;
    }

    /** How many bytes of a write the first packet has. */
    int firstPiece(int bytes) {
        return random.nextInt(WRITES_PER_SPLIT) == 0 ? 1 + (int) (random.nextDouble() * bytes) : bytes;
    }
}
