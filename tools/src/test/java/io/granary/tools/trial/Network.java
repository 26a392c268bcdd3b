package io.granary.tools.trial;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The simulated network between the nodes of a trial. Each port of a node has a proxy port, called a gate, which the node
 * announces as its own. Rules decide which nodes cannot reach each other. Clients of the tests always get through.
 *
 * <p>A gate learns from the first bytes which node has connected: a frame of the cluster bus begins with the name of its
 * sender, and a replica tells its primary the port on which it listens. Each rule holds for one direction of the traffic, on
 * connections that either node has opened. So a cut can be one-way.
 */
public final class Network implements Cables, AutoCloseable {

    /** What happens to the bytes from one node to another. */
    enum Fate {
        /** The bytes arrive. */
        PASS,
        /** The bytes are lost, but the connection stays open. It is closed when the network heals. */
        DROP,
        /** The bytes arrive when the network heals, as on a TCP connection that survives a partition. */
        HOLD
    }

    /** A client, or a connection whose node is not known yet. */
    static final int STRANGER = -1;

    private record Direction(int from, int to) {}

    private final List<Gate> gates = new ArrayList<>();
    private final Map<String, Integer> nodes = new ConcurrentHashMap<>();
    private final Map<Direction, Fate> fates = new ConcurrentHashMap<>();
    private final Set<ProxiedConnection> passages = ConcurrentHashMap.newKeySet();
    private boolean closed;

    /** Opens a gate in front of a port. Returns the port that the node must announce. */
    int open(int node, int port) throws IOException {
        Gate gate = new Gate(this, node, port);
        gates.add(gate);
        return gate.port();
    }

    /**
     * Registers the mark by which connections of this node are recognized: its name on the bus, or the port that it tells its
     * primary.
     */
    void introduce(int node, String mark) {
        nodes.put(mark, node);
    }

    int nodeOf(String mark) {
        return nodes.getOrDefault(mark, STRANGER);
    }

    // ---- rules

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
        passages.stream().filter(ProxiedConnection::hasHole).forEach(ProxiedConnection::close);
    }

    /** Whether an open connection has lost bytes. */
    boolean hasLostBytes() {
        return passages.stream().anyMatch(ProxiedConnection::hasHole);
    }

    Fate fate(int from, int to) {
        return fates.getOrDefault(new Direction(from, to), Fate.PASS);
    }

    /** Waits until bytes may pass in this direction. Returns false if the network was closed meanwhile. */
    synchronized boolean awaitPassage(int from, int to) throws InterruptedException {
        while (!closed && fate(from, to) != Fate.PASS) {
            wait();
        }
        return !closed;
    }

    // ---- connections

    /** Adds a connection. If the network has just been closed, the connection is closed as well. */
    void entered(ProxiedConnection passage) {
        passages.add(passage);
        if (isClosed()) {
            passage.close();
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    void left(ProxiedConnection passage) {
        passages.remove(passage);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        gates.forEach(Gate::close);
        passages.forEach(ProxiedConnection::close);
    }
}
