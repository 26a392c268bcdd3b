package io.granary.node.kit;

import io.granary.node.kit.WriteHistory.Ack;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Background clients that send numbered writes, follow redirections, and record each outcome in a {@link WriteHistory}. They never repeat a
 * write, and try the next node after a timeout or a lost connection. Set the options before {@link #start}.
 */
public final class Writer extends ClientThreads {
    private static final long FAILURE_PAUSE_NANOS = 1_000_000;

    private final IntFunction<List<?>> requests;
    private final long paceNanos;
    private final AtomicInteger numbers = new AtomicInteger();
    private final WriteHistory<Integer> history = new WriteHistory<>();
    private final Set<Integer> replicated = ConcurrentHashMap.newKeySet();
    private final List<ClusterConnection<?>> clients = new CopyOnWriteArrayList<>();
    private Predicate<String> leavesNode = _ -> false;
    private int writesPerWait;
    private int waitMs;

    /**
     * Starts no client yet.
     *
     * @param paceNanos the pause of a client after each write
     * @param requests a pure function from the number of a write, counted from 0, to its words
     */
    public Writer(long paceNanos, IntFunction<List<?>> requests) {
        this.paceNanos = paceNanos;
        this.requests = requests;
    }

    /** Sends WAIT after every so many writes, unless the timeout is 0. */
    public Writer waitingForReplica(int writes, int timeoutMs) {
        writesPerWait = writes;
        waitMs = timeoutMs;
        return this;
    }

    /** Also tries the next node after these error replies. */
    public Writer leavingNodeAfter(Predicate<String> errors) {
        leavesNode = errors;
        return this;
    }

    /** Starts a further client. It holds the monitor of the connection during each write, and closes the connection in the end. */
    public Writer start(ClusterConnection<?> client) {
        clients.add(client);
        startThread("writer", () -> run(client));
        return this;
    }

    private void run(ClusterConnection<?> client) {
        // WAIT covers only the writes of its own connection, so they are grouped by route
        Map<Integer, List<Integer>> unreplicated = new HashMap<>();
        try (client) {
            while (!isStopped()) {
                long triedNanos = System.nanoTime();
                while (!isStopped() && !write(client, triedNanos, unreplicated)) {
                    LockSupport.parkNanos(paceNanos + FAILURE_PAUSE_NANOS);
                }
                LockSupport.parkNanos(paceNanos);
            }
        }
    }

    /** Returns whether the write was acknowledged. */
    private boolean write(ClusterConnection<?> client, long triedNanos, Map<Integer, List<Integer>> unreplicated) {
        synchronized (client) {
            int number = numbers.getAndIncrement();
            history.send(number);
            try {
                Frame reply = client.call(key(number), requests.apply(number).stream().map(String::valueOf).toArray(String[]::new));
                if (!reply.isError()) {
                    long now = System.nanoTime();
                    history.add(number, new Ack<>(number, client.lastNode(), reply.text(), triedNanos, client.sentNanos(), now));
                    awaitReplica(client, number, unreplicated);
                    return true;
                } else if (leavesNode.test(reply.text())) {
                    client.leaveLast();
                }
            } catch (IOException _) {
                // the next write goes to another node
            }
            if (!client.mayHaveRun()) {
                history.refuse(number);
            }
            return false;
        }
    }

    private void awaitReplica(ClusterConnection<?> client, int number, Map<Integer, List<Integer>> unreplicated) {
        if (waitMs > 0) {
            unreplicated.computeIfAbsent(client.route(), _ -> new ArrayList<>()).add(number);
            if (number % writesPerWait == 0 && client.isReplicated(waitMs)) {
                replicated.addAll(unreplicated.remove(client.route()));
            }
        }
    }

    /** The first key of a write. */
    public String key(int number) {
        List<?> words = requests.apply(number);
        return words.get(words.getFirst().equals("EVAL") ? 3 : 1).toString();
    }

    public WriteHistory<Integer> history() {
        return history;
    }

    /** A snapshot of the history in which only the writes that WAIT has confirmed must survive. */
    public WriteHistory<Integer> replicated() {
        return history.requiring(ack -> replicated.contains(ack.write()));
    }

    /** The number of acknowledged writes. */
    public int count() {
        return history.count();
    }

    /** The number of writes that WAIT has confirmed. */
    public int confirmed() {
        return replicated.size();
    }

    /** A condition that holds after more than so many further acknowledgements. */
    public Callable<Boolean> advancesBy(int writes) {
        int before = count();
        return () -> count() > before + writes;
    }

    /** Each error reply and redirection so far, and {@link ClusterConnection#NO_REPLY} for each write without a reply. */
    public Stream<String> errors() {
        return clients.stream().flatMap(client -> client.errors().entrySet().stream())
                .flatMap(error -> Stream.generate(error::getKey).limit(error.getValue()));
    }

    public int errors(String code) {
        return (int) errors().filter(error -> error.startsWith(code)).count();
    }

    /** The longest wait for an acknowledgement that arrived after this {@link System#nanoTime}. It includes failed writes, but not WAIT. */
    public double longestStallMs(long sinceNanos) {
        return history.acks().stream().filter(ack -> ack.nanos() - sinceNanos >= 0)
                .mapToLong(ack -> ack.nanos() - ack.triedNanos()).max().orElse(0) / 1e6;
    }

    /** The numbers in a reply to LRANGE. */
    public static List<Integer> numbers(Frame list) {
        return list.items().stream().map(item -> Integer.valueOf(item.text())).toList();
    }
}
