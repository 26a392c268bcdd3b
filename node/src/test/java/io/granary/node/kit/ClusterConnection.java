package io.granary.node.kit;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The cluster client of the tests: it keeps connections to the nodes, learns the owners of slots, and follows MOVED and ASK. It never
 * repeats a request that may have run. Only one thread may use it, but another thread may close it.
 *
 * @param <N> the address of a node, such as its port
 */
public final class ClusterConnection<N> implements AutoCloseable {

    /** Stands in {@link #errors} for a call without a reply. */
    public static final String NO_REPLY = "no reply";

    private static final Set<String> REDIRECTIONS = Set.of("MOVED", "ASK");
    private static final int REDIRECTIONS_MAX = 8;
    private static final long PAUSE_NANOS = 10_000_000;

    private final List<N> nodes;
    private final Function<String, N> parser;
    private final Connector<N> connector;
    private final IntFunction<List<String>> greeting;
    private final Map<Place<N>, Connection> connections = Collections.synchronizedMap(new HashMap<>());
    private final Map<Integer, N> owners = new HashMap<>();
    /** Selects the node for a slot without a known owner. */
    private int next;
    /** The node that has got the last call. */
    private @Nullable N last;
    private boolean mayHaveRun;
    private final Map<String, Integer> errors = new ConcurrentHashMap<>();
    private int route;
    private long sentNanos;
    private volatile boolean closed;

    private record Place<N>(N node, int database) {}

    /** Opens a connection to a node. */
    public interface Connector<N> {
        Connection connect(N node) throws IOException;
    }

    /**
     * Connects to no node yet.
     *
     * @param nodes may change later
     * @param parser returns the node that the text of a redirection names
     * @param greeting the first request of a connection for a database, such as AUTH or SELECT; empty for none
     */
    public ClusterConnection(List<N> nodes, Function<String, N> parser, Connector<N> connector, IntFunction<List<String>> greeting) {
        this.nodes = nodes;
        this.parser = parser;
        this.connector = connector;
        this.greeting = greeting;
    }

    /** A client that waits for replies without a limit. */
    public static ClusterConnection<Integer> to(EmbeddedCluster cluster) {
        return to(cluster.nodes().stream().map(EmbeddedNode::port).toList(), port -> Connection.raw(port).timeoutMs(0));
    }

    public static ClusterConnection<Integer> to(Integer... ports) {
        return to(List.of(ports), Connection::raw);
    }

    public static ClusterConnection<Integer> to(List<Integer> ports, Connector<Integer> connector, String... greeting) {
        return new ClusterConnection<>(ports, ClusterConnection::portOf, connector, _ -> List.of(greeting));
    }

    /** The port that a redirection names. */
    public static int portOf(String redirection) {
        return Integer.parseInt(redirection.substring(redirection.lastIndexOf(':') + 1));
    }

    public static int slotOf(String key) {
        return Slot.of(key.getBytes(StandardCharsets.ISO_8859_1));
    }

    public static List<byte[]> request(String... words) {
        return Arrays.stream(words).map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList();
    }

    /**
     * Asks the node that serves the key, and asks again only after a redirection. The reply may be an error, or one redirection too many.
     */
    public Frame call(String key, String... words) throws IOException {
        int slot = slotOf(key);
        turnTo(owners.containsKey(slot) ? owners.get(slot) : node(next));
        Frame reply = askLast(false, words);
        for (int i = 0; i < REDIRECTIONS_MAX && reply instanceof ErrorFrame error && REDIRECTIONS.contains(error.code()); i++) {
            turnTo(parser.apply(error.text()));
            boolean asking = error.code().equals("ASK");
            if (!asking) {
                owners.put(slot, last);
            }
            reply = askLast(asking, words);
        }
        return reply;
    }

    private void turnTo(N node) {
        route += node.equals(last) ? 0 : 1;
        last = node;
    }

    private Frame askLast(boolean asking, String... words) throws IOException {
        mayHaveRun = false;
        try {
            Connection connection = connect(last, 0);
            if (asking && connection.ask("ASKING") instanceof ErrorFrame refusal) {
                return refusal;
            }
            mayHaveRun = true;
            sentNanos = System.nanoTime();
            Frame reply = connection.ask(words);
            mayHaveRun = !reply.isError() || reply.text().startsWith("UNCONFIRMED");
            if (reply.isError()) {
                errors.merge(reply.text(), 1, Integer::sum);
            }
            return reply;
        } catch (IOException | UncheckedIOException failure) {
            errors.merge(NO_REPLY, 1, Integer::sum);
            leaveLast();
            throw new IOException("no reply from " + last, failure);
        }
    }

    /** As {@link #call}, but tries other nodes while the request has not run. Returns null if its result is uncertain, or after closing. */
    public @Nullable Frame callUntilServed(String key, String... words) {
        while (!closed) {
            try {
                Frame reply = call(key, words);
                if (!reply.isError()) {
                    return reply;
                }
                leaveLast();
            } catch (IOException _) {
                // the next attempt goes to another node
            }
            if (mayHaveRun) {
                break;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return null;
    }

    /** Whether a replica confirms the last call in time. This call must have succeeded. */
    public boolean isReplicated(int waitMs) {
        try {
            // WAIT gets an error if the node has become a replica.
            return connect(last, 0).ask("WAIT", "1", Integer.toString(waitMs)) instanceof Frame.IntegerFrame(long replicas) && replicas > 0;
        } catch (IOException | UncheckedIOException _) {
            leaveLast();
            return false;
        }
    }

    /** False if the last call has certainly changed nothing: it was refused, or has reached no node. */
    public boolean mayHaveRun() {
        return mayHaveRun;
    }

    /** How often calls have met each error, redirections included. Any thread may read it. */
    Map<String, Integer> errors() {
        return errors;
    }

    public N lastNode() {
        return Objects.requireNonNull(last);
    }

    /** When the last call was sent to {@link #lastNode}. */
    long sentNanos() {
        return sentNanos;
    }

    /** A number that stays the same while consecutive calls use one connection. */
    int route() {
        return route;
    }

    public void leaveLast() {
        forget(last, 0);
        route++;
        next++;
    }

    // -- the single steps, for a client with its own rules for further attempts

    public @Nullable N knownOwner(int slot) {
        return owners.get(slot);
    }

    /** The owner of a slot. If the client knows none, it assumes the next node in turn. */
    public N owner(int slot) {
        return owners.computeIfAbsent(slot, _ -> node(next++));
    }

    /** Notes the new owner of a slot if the refusal is MOVED, and returns true. Otherwise forgets the owner. */
    public boolean follow(int slot, String refusal) {
        return owners.compute(slot, (_, _) -> refusal.startsWith("MOVED ") ? parser.apply(refusal) : null) != null;
    }

    /** Sends a pipeline to a node, and returns the replies. After a {@link ConnectException}, the node has not got the requests. */
    public List<Frame> send(N node, int database, List<List<byte[]>> requests) throws IOException {
        try {
            return connect(node, database).askAll(requests);
        } catch (UncheckedIOException failure) {
            forget(node, database);
            throw failure.getCause();
        }
    }

    private Connection connect(N node, int database) throws ConnectException {
        Place<N> place = new Place<>(node, database);
        if (!connections.containsKey(place)) {
            try {
                connections.put(place, connector.connect(node));
                String[] first = greeting.apply(database).toArray(String[]::new);
                // Another thread may have closed the client before the new connection was in the map.
                if (closed || (first.length > 0 && connections.get(place).ask(first).isError())) {
                    throw new IOException(closed ? "the client is closed" : first[0] + " is refused");
                }
            } catch (IOException | RuntimeException failure) {
                disconnect(place);
                throw new ConnectException(node + " cannot be reached: " + failure);
            }
        }
        return connections.get(place);
    }

    private N node(int turn) {
        List<N> now = List.copyOf(nodes);
        return now.get(turn % now.size());
    }

    /** Closes a connection. As drivers do, the client then asks again for the owners of all slots of this node. */
    private void forget(N node, int database) {
        owners.values().removeIf(node::equals);
        disconnect(new Place<>(node, database));
    }

    private void disconnect(Place<N> place) {
        Connection broken = connections.remove(place);
        if (broken != null) {
            broken.close();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        List.copyOf(connections.values()).forEach(Connection::close);
    }
}
