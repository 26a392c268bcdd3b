package io.granary.tools.trial;

import io.granary.node.kit.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The simulated network between the nodes of a trial. Each port of a node has a {@link TcpProxy}, whose port the node
 * announces as its own. Rules decide which nodes cannot reach each other. Clients of the tests always get through.
 *
 * <p>A proxy learns from the first bytes which node has connected: a frame of the cluster bus begins with the name of its
 * sender, and a replica tells its primary the port on which it listens. Each rule holds for one direction of the traffic, on
 * connections that either node has opened. So a cut can be one-way.
 */
public final class Network implements Cables, AutoCloseable {

    /** What happens to the bytes from one node to another during a partition. */
    private enum Fate {
        /** The bytes are lost, but the connection stays open. It is closed when the network heals. */
        DROP,
        /** The bytes arrive when the network heals, as on a TCP connection that survives a partition. */
        HOLD
    }

    /** A client, or a connection whose node is not known yet. */
    static final int STRANGER = -1;
    /** The number of bytes at the beginning of a connection that are searched for the node that has opened it. */
    private static final int HEAD_BYTES = 2048;
    private static final List<Pattern> MARKS = List.of(
            Pattern.compile("^RCmb.{36}(.{40})", Pattern.DOTALL), Pattern.compile("listening-port\r\n\\$\\d+\r\n(\\d+)\r\n"));

    private record Direction(int from, int to) {}

    private final List<TcpProxy> proxies = new ArrayList<>();
    private final Map<String, Integer> nodes = new ConcurrentHashMap<>();
    private final Map<Direction, Fate> fates = new ConcurrentHashMap<>();

    /** Opens a proxy in front of a port. Returns the port that the node must announce. */
    int open(int node, int port) {
        proxies.add(new TcpProxy(port, () -> new Rules(node)));
        return proxies.getLast().port();
    }

    /**
     * Registers the mark by which connections of this node are recognized: its name on the bus, or the port that it tells its
     * primary.
     */
    void introduce(int node, String mark) {
        nodes.put(mark, node);
    }

    @Override
    public void cut(Collection<Integer> from, Collection<Integer> to) {
        rule(from, to, Fate.DROP);
    }

    @Override
    public void hold(Collection<Integer> from, Collection<Integer> to) {
        rule(from, to, Fate.HOLD);
    }

    private synchronized void rule(Collection<Integer> from, Collection<Integer> to, Fate fate) {
        for (int sender : from) {
            for (int receiver : to) {
                fates.put(new Direction(sender, receiver), fate);
            }
        }
    }

    @Override
    public void heal() {
        synchronized (this) {
            fates.clear();
            notifyAll();
        }
        proxies.forEach(TcpProxy::disconnectLossy);
    }

    /** Whether an open connection has lost bytes. */
    boolean hasLostBytes() {
        return proxies.stream().anyMatch(TcpProxy::hasLostBytes);
    }

    private synchronized void awaitHealing(Direction direction) throws InterruptedException {
        while (fates.containsKey(direction)) {
            wait();
        }
    }

    /** Applies the rules to one connection to a node. */
    private final class Rules implements TcpProxy.Filter {
        private final int node;
        private final StringBuilder head = new StringBuilder();
        private volatile int client = STRANGER;

        Rules(int node) {
            this.node = node;
        }

        @Override
        public boolean passes(boolean toServer, byte[] bytes, int length) throws InterruptedException {
            if (toServer && length > 0 && client == STRANGER && head.length() < HEAD_BYTES) {
                head.append(new String(bytes, 0, Math.min(length, HEAD_BYTES), StandardCharsets.ISO_8859_1));
                MARKS.stream().map(mark -> mark.matcher(head)).filter(Matcher::find)
                        .forEach(mark -> client = nodes.getOrDefault(mark.group(1), STRANGER));
            }
            Direction direction = toServer ? new Direction(client, node) : new Direction(node, client);
            Fate fate = fates.get(direction);
            // a cut also hides the end of a stream
            if (fate == Fate.HOLD || length < 0) {
                awaitHealing(direction);
            }
            return fate != Fate.DROP;
        }
    }

    @Override
    public void close() {
        proxies.forEach(TcpProxy::close);
        heal();
    }
}
