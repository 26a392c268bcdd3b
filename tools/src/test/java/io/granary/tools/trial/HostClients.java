package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.history.Action;
import io.granary.node.endurance.history.Linearizability;
import io.granary.node.endurance.history.Operation;
import io.granary.node.endurance.history.Operation.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Clients of nodes on {@link TestHosts}, and their history. They use Unix sockets, so they also reach a node that is cut off. */
final class HostClients implements AutoCloseable {

    private static final int REST_MS = 20;
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(90);

    private final List<String> keys;
    private final Queue<Operation> history = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicLong writes = new AtomicLong();
    private final List<Future<?>> clients = new ArrayList<>();
    private volatile boolean over;

    /** @param keys a key of each shard */
    HostClients(List<String> keys) {
        this.keys = keys;
    }

    /** Writes and reads each key at a node, whatever its role. The node must keep the connections open while {@code runs} holds. */
    void workAt(Path socket, BooleanSupplier runs) {
        keys.forEach(key -> clients.add(threads.submit(() -> {
            try (UnixClient client = new UnixClient(socket)) {
                while (!over) {
                    write(client, key);
                    read(client, key);
                    Thread.sleep(REST_MS);
                }
            } catch (IOException failure) {
                if (runs.getAsBoolean()) {
                    throw failure;
                }
            }
            return null;
        })));
    }

    /** After a SET, the next write would hide a loss. */
    private void write(UnixClient client, String key) throws IOException {
        long startMs = nowMs();
        String reply = "no reply";
        try {
            reply = client.ask("INCR " + key);
        } finally {
            if (!reply.matches("-(MOVED|TRYAGAIN|CLUSTERDOWN|NOREPLICAS|LOADING) .*")) {
                boolean done = reply.startsWith(":");
                Action increment = new Action.Append("write " + writes.incrementAndGet(), done ? Long.parseLong(reply.substring(1)) : 0);
                note(key, increment, done ? Outcome.DONE : Outcome.UNKNOWN, startMs, reply);
            }
        }
    }

    private void read(UnixClient client, String key) throws IOException {
        long startMs = nowMs();
        String reply = client.ask("GET " + key);
        if (!reply.startsWith("-")) {
            note(key, new Action.ReadLength(reply.isEmpty() ? 0 : Long.parseLong(reply)), Outcome.DONE, startMs, reply);
        }
    }

    /** The end is rounded up, so that the operation lies between its two times. */
    private void note(String key, Action action, Outcome outcome, long startMs, String reply) {
        history.add(new Operation(key, action, outcome, startMs, nowMs() + 1, action + " " + reply));
    }

    /** Returns for each key when a write was first acknowledged after a time. */
    List<Long> awaitWrites(long afterMs) {
        return await().atMost(WRITE_TIMEOUT).until(() -> keys.stream().flatMap(key -> history.stream()
                .filter(each -> each.key().equals(key) && each.action() instanceof Action.Append && each.outcome() == Outcome.DONE)
                .map(Operation::end).filter(endMs -> endMs > afterMs).sorted().limit(1)).toList(), ends -> ends.size() == keys.size());
    }

    /** Stops the clients after a further write to each key. */
    void requireLinearizableHistory() throws InterruptedException, ExecutionException {
        awaitWrites(nowMs());
        over = true;
        for (Future<?> client : clients) {
            client.get();
        }
        System.out.println(history.size() + " operations");
        assertThat(Linearizability.anomalies(history)).isEmpty();
    }

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
