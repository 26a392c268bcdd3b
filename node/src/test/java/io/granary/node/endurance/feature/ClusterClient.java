package io.granary.node.endurance.feature;

import static io.granary.node.kit.ClusterConnection.request;

import io.granary.node.kit.ClusterConnection;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client of the plays. As drivers do, it follows MOVED, and sends a request again if the reply says that the request has not run.
 * It returns ASK to the caller. Only one thread uses it.
 */
public final class ClusterClient implements AutoCloseable {

    /** The beginnings of errors that drivers and applications answer with another attempt. */
    private static final List<String> NOT_DONE = List.of(
            "CLUSTERDOWN", "TRYAGAIN", "LOADING", "MASTERDOWN", "NOREPLICAS", "READONLY", "MISCONF", "UNBLOCKED",
            "ERR Script attempted to execute a command while the cluster is down",
            "OOM command not allowed when used memory > 'memory-limit'");
    /** Stands before such an error if EXEC itself gets it. */
    private static final String REFUSED_EXEC = "EXECABORT Transaction discarded because of: ";

    /** The beginning of the error for a request that has run, but whose changes may be lost. */
    private static final String UNCONFIRMED = "UNCONFIRMED";

    private static final Pattern MOMENT = Pattern.compile("slot (\\d+): ");

    private final List<Integer> ports;
    private final Set<Integer> used;
    private final long patienceMs;
    private final BooleanSupplier over;
    private final ClusterConnection<Integer> cluster;
    private int firstDatabase;

    /** A request has run, but the node cannot promise that its changes last. */
    public static final class UnconfirmedException extends IOException {

        private static final long serialVersionUID = 1;

        UnconfirmedException(String error) {
            super(error);
        }
    }

    /**
     * Connects to no node yet.
     *
     * @param ports the nodes of the cluster
     * @param used gets the slots of all keys
     * @param patienceMs how long a request may be refused
     * @param over whether the client should give up
     */
    public ClusterClient(List<Integer> ports, Set<Integer> used, long patienceMs, BooleanSupplier over) {
        this.ports = ports;
        this.used = used;
        this.patienceMs = patienceMs;
        this.over = over;
        cluster = new ClusterConnection<>(ports, ClusterConnection::portOf, Connection::to,
                database -> firstDatabase + database > 0 ? List.of("SELECT", Integer.toString(firstDatabase + database)) : List.of());
    }

    /** Lets the numbers of databases in all later calls count from this one. Returns this client. */
    public ClusterClient in(int database) {
        firstDatabase = database;
        return this;
    }

    /** The ports of all nodes, for clients that use only one of them. */
    public List<Integer> ports() {
        return ports;
    }

    /** The port of any node. */
    int anyPort() {
        return ports.get(ThreadLocalRandom.current().nextInt(ports.size()));
    }

    /** Asks this node, whatever it answers. */
    Frame askNode(int port, String... words) throws IOException {
        return askPort(port, 0, words);
    }

    /** Asks the server at a port, whatever it answers. There is one connection for each database. */
    Frame askPort(int port, int database, String... words) throws IOException {
        return send(port, database, List.of(request(words))).getFirst();
    }

    /** Says that other clients use the slot of this key. */
    public void useSlotOf(String key) {
        use(slotOf(key));
    }

    static int slotOf(String key) {
        return ClusterConnection.slotOf(key);
    }

    /** Says that other clients use this slot. */
    void use(int slot) {
        used.add(slot);
    }

    /** The slots that the clients of all features have used so far. */
    List<Integer> usedSlots() {
        return List.copyOf(used);
    }

    /** The port of the node that has just answered a request for this key. */
    int lastOwnerOf(String key) {
        return Objects.requireNonNull(cluster.knownOwner(slotOf(key)));
    }

    /**
     * Notes a moment that no node logs: a change begins, or a reply has told its end. In a simulation, a waiting step may then hit the
     * shard of the slot.
     */
    static void noteMoment(int slot, String text) {
        Simulation.note("slot " + slot + ": " + text);
    }

    /** The slot in a line of {@link #noteMoment}; nothing for other lines. */
    public static OptionalInt slotOfMoment(String line) {
        Matcher moment = MOMENT.matcher(line);
        return moment.lookingAt() ? OptionalInt.of(Integer.parseInt(moment.group(1))) : OptionalInt.empty();
    }

    /** Asks the primary of the key that is the second word. */
    Frame ask(String... words) throws IOException {
        return ask(0, words);
    }

    Frame ask(int database, String... words) throws IOException {
        return askAll(database, words[1], List.of(request(words))).getFirst();
    }

    /** As {@link #ask}, and follows one ASK. */
    public Frame askFollowingAsk(String... words) throws IOException {
        Frame reply = ask(words);
        return reply.isError() && reply.text().startsWith("ASK ")
                ? send(ClusterConnection.portOf(reply.text()), 0, List.of(request("ASKING"), request(words))).getLast() : reply;
    }

    /** Asks the primary of a key. */
    public Frame askFor(String key, String... words) throws IOException {
        return askAll(0, key, List.of(request(words))).getFirst();
    }

    /** Runs requests on the keys of one slot as a transaction. Returns their replies, which contain no error. */
    List<Frame> transaction(int database, String key, String[]... requests) throws IOException {
        List<Frame> replies = askAll(database, key, asTransaction(List.of(requests)));
        if (replies.getLast() instanceof Frame.Array results && results.items().stream().noneMatch(Frame::isError)) {
            return results.items();
        }
        throw new AssertionError("a transaction has failed: " + replies);
    }

    private static List<List<byte[]>> asTransaction(List<String[]> requests) {
        List<List<byte[]>> all = new ArrayList<>(List.of(request("MULTI")));
        requests.stream().map(ClusterConnection::request).forEach(all::add);
        all.add(request("EXEC"));
        return all;
    }

    /** Watches a string, and returns its value. */
    Frame watch(String key) throws IOException {
        return askAll(0, key, List.of(request("UNWATCH"), request("WATCH", key), request("GET", key))).getLast();
    }

    /** Runs a transaction at the node that watches the key. Returns its replies: none if the key has changed, null after a refusal. */
    List<Frame> transactionIfUnchanged(String key, List<String[]> requests) throws IOException {
        List<Frame> replies = send(lastOwnerOf(key), 0, asTransaction(requests));
        if (replies.getLast() instanceof Frame.Array results) {
            return results.items();
        } else if (replies.getLast() instanceof Frame.Null) {
            return List.of();
        } else if (refusal(replies) != null) {
            return null;
        }
        throw new AssertionError("a transaction has failed: " + replies);
    }

    /**
     * Sends these requests in one pipeline to the primary of the key. Sends all of them again if one was refused without having run, so
     * they must be one request or a transaction.
     */
    private List<Frame> askAll(int database, String key, List<List<byte[]>> requests) throws IOException {
        int slot = slotOf(key);
        use(slot);
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMs);
        int failures = 0;
        while (true) {
            String refusal;
            try {
                List<Frame> replies = send(cluster.owner(slot), database, requests);
                refusal = refusal(replies);
                if (refusal == null) {
                    return replies;
                }
            } catch (ConnectException _) {
                refusal = "no connection";
            }
            if (!cluster.follow(slot, refusal)) {
                Pause.afterAttempt(failures++);
            }
            if (over.getAsBoolean() || System.nanoTime() - end > 0) {
                throw new IOException("no node serves " + key + ": " + refusal);
            }
        }
    }

    /** The first error that says that a request has not run; null if there is none. */
    static String refusal(List<Frame> replies) {
        return replies.stream().filter(Frame::isError).map(Frame::text).map(text -> text.replace(REFUSED_EXEC, ""))
                .filter(text -> text.startsWith("MOVED ") || NOT_DONE.stream().anyMatch(text::startsWith)).findFirst().orElse(null);
    }

    /** The port that an error names if it is a redirection; otherwise 0. */
    static int movedTo(String error) {
        return error.startsWith("MOVED ") ? ClusterConnection.portOf(error) : 0;
    }

    static boolean isUnconfirmed(Frame reply) {
        return reply.isError() && reply.text().startsWith(UNCONFIRMED);
    }

    private List<Frame> send(int port, int database, List<List<byte[]>> requests) throws IOException {
        List<Frame> replies = cluster.send(port, database, requests);
        if (isUnconfirmed(replies.getLast())) {
            throw new UnconfirmedException(replies.getLast().text());
        }
        return replies;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
