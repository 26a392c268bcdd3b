package io.granary.tools.trial;

import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.WriteHistory;
import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * A job queue at the standalone server of a cluster, as frameworks without cluster support use it. Each client has a list of addresses, and
 * after a lost connection it tries the next one. A worker moves a job to a list of its own, and finishes it in a transaction. After a lost
 * connection, it looks whether the job is still in its list.
 */
final class StandaloneJobs extends ClientThreads {

    private static final int PRODUCERS = 3;
    private static final int WORKERS = 6;
    static final int DATABASE = 2;
    private static final int REPLY_MS_MAX = 30_000;
    private static final long AGAIN_NANOS = 10_000_000;
    private static final int END_SECONDS = 30;

    private final List<Address> addresses;
    private final List<Thread> producers = new ArrayList<>();
    private final WriteHistory<String> added = new WriteHistory<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicInteger finished = new AtomicInteger();
    private final Queue<String> faults = new ConcurrentLinkedQueue<>();
    private final AtomicInteger lostConnections = new AtomicInteger();
    /** What has happened so far, for the message of a failure. */
    private final Queue<String> events = new ConcurrentLinkedQueue<>();
    private final long begunNanos = System.nanoTime();
    private volatile int kills;
    private volatile boolean adds = true;

    private interface Step {
        void take(Connection connection) throws IOException;
    }

    /** Starts the clients. Each begins at another address. A producer pauses for so long after each job. */
    StandaloneJobs(List<Address> addresses, long paceNanos) {
        this.addresses = addresses;
        IntStream.range(0, PRODUCERS).forEach(i -> producers.add(
                startThread("producer " + i, () -> repeat(i, () -> adds && !isStopped(), connection -> add(connection, paceNanos)))));
        IntStream.range(0, WORKERS).forEach(
                i -> startThread("worker " + i, () -> repeat(i, () -> !isStopped(), connection -> work(connection, "taken by " + i))));
    }

    private void repeat(int firstAddress, BooleanSupplier running, Step step) {
        int killsAtLastLoss = 0;
        for (int turn = firstAddress; running.getAsBoolean(); turn++) {
            Address address = addresses.get(turn % addresses.size());
            String client = Thread.currentThread().getName() + " at " + address;
            boolean connected = false;
            try (Connection connection = Connection.open(address, REPLY_MS_MAX)) {
                connected = true;
                connection.call("SELECT", DATABASE);
                while (running.getAsBoolean()) {
                    step.take(connection);
                }
            } catch (ErrorReply error) {
                faults.add(client + ": " + error.getMessage());
            } catch (IOException failure) {
                if (connected) {
                    note(client + " has lost its connection after job " + numbers + ": " + failure.getMessage());
                    lostConnections.incrementAndGet();
                    int now = kills;
                    if (now == killsAtLastLoss) {
                        faults.add(client + " has lost one connection too many after " + now + " kills");
                    }
                    killsAtLastLoss = now;
                }
            }
            LockSupport.parkNanos(AGAIN_NANOS);
        }
    }

    private void add(Connection connection, long paceNanos) throws IOException {
        String job = Integer.toString(numbers.incrementAndGet());
        added.send(job);
        connection.call("LPUSH", "jobs", job);
        added.acknowledge(job);
        LockSupport.parkNanos(paceNanos);
    }

    private void work(Connection connection, String mine) throws IOException {
        Frame job = connection.call("LINDEX", mine, 0) instanceof Frame.Bulk left ? left : connection.call("BRPOPLPUSH", "jobs", mine, 1);
        if (job instanceof Frame.Bulk) {
            Object[][] transaction = {{"MULTI"}, {"LREM", mine, 1, job.text()}, {"HINCRBY", "runs", job.text(), 1}, {"EXEC"}};
            connection.callAll(List.of(transaction)).stream().filter(Frame::isError)
                    .forEach(error -> faults.add("job " + job.text() + ", " + mine + ": " + error.text()));
            finished.incrementAndGet();
        }
    }

    /** Notes an event for the message of a failure. */
    void note(String event) {
        events.add((System.nanoTime() - begunNanos) / 1_000_000 + " ms: " + event);
    }

    /** A node is about to end, so each client may lose its connection once. */
    void killing(Object node) {
        note("kill " + node);
        kills = kills + 1;
    }

    /** The number of jobs that workers have finished. */
    int finished() {
        return finished.get();
    }

    /**
     * Adds no more jobs, and waits until the queue is empty. Returns what is wrong: errors, clients that have lost more than one connection
     * by a kill, and acknowledged jobs that have not run exactly once. A job whose LPUSH was not acknowledged may be missing.
     */
    List<String> finish() throws IOException {
        adds = false;
        TrialCluster.require(Deadline.inSeconds(END_SECONDS).await(() -> producers.stream().noneMatch(Thread::isAlive)), "producers hang");
        try (Connection client = connectToAny()) {
            client.call("SELECT", DATABASE);
            if (!Deadline.inSeconds(END_SECONDS).await(() -> client.text("EXISTS", "jobs").equals("0"))) {
                faults.add("the queue does not become empty");
            }
            stop();
            List<String> runs = new ArrayList<>();
            List<Frame> pairs = client.call("HGETALL", "runs").items();
            for (int i = 0; i < pairs.size(); i += 2) {
                runs.addAll(Collections.nCopies(Integer.parseInt(pairs.get(i + 1).text()), pairs.get(i).text()));
            }
            faults.addAll(added.checkExactlyOnce(runs));
            return List.copyOf(faults);
        }
    }

    /** One of the nodes may not run. */
    private Connection connectToAny() throws IOException {
        IOException last = new IOException("no address");
        for (Address address : addresses) {
            try {
                return Connection.open(address, REPLY_MS_MAX);
            } catch (IOException refused) {
                last = refused;
            }
        }
        throw last;
    }

    int lostConnections() {
        return lostConnections.get();
    }

    /** What has happened, line by line. */
    String report() {
        return String.join("\n", events) + "\n" + this;
    }

    @Override
    public String toString() {
        return finished + " jobs, " + lostConnections + " lost connections of " + (PRODUCERS + WORKERS) + " clients";
    }
}
