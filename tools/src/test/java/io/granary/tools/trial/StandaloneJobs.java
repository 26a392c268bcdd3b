package io.granary.tools.trial;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * A job queue at the standalone server of a cluster, as frameworks without cluster support use it. Each client has a list of addresses, and
 * after a lost connection it tries the next one. A worker moves a job to a list of its own, and finishes it in a transaction. After a lost
 * connection, it looks whether the job is still in its list.
 */
final class StandaloneJobs implements AutoCloseable {

    private static final int PRODUCERS = 3;
    private static final int WORKERS = 6;
    private static final int DATABASE = 2;
    private static final int REPLY_MS_MAX = 30_000;
    private static final long AGAIN_NANOS = 10_000_000;
    private static final int END_SECONDS = 30;

    private final List<Address> addresses;
    private final List<Thread> producers = new ArrayList<>();
    private final List<Thread> workers = new ArrayList<>();
    private final Set<String> added = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> finished = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> errors = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<Loss> losses = new ConcurrentLinkedQueue<>();
    /** What has happened so far, for the message of a failure. */
    private final ConcurrentLinkedQueue<String> events = new ConcurrentLinkedQueue<>();
    /** What the clients know of each job. */
    private final Map<String, Queue<String>> histories = new ConcurrentHashMap<>();
    private final AtomicLong longestNanos = new AtomicLong();
    private final long begunNanos = System.nanoTime();
    private volatile int kills;
    private volatile boolean adds = true;
    private volatile boolean works = true;

    /** A client has lost its connection after so many kills. */
    private record Loss(String client, int kills) {}

    private StandaloneJobs(List<Address> addresses) {
        this.addresses = addresses;
    }

    /** Starts the clients. Each begins at another address. A producer pauses for so long after each job. */
    static StandaloneJobs start(List<Address> addresses, long paceNanos) {
        StandaloneJobs jobs = new StandaloneJobs(addresses);
        for (int i = 0; i < PRODUCERS; i++) {
            int number = i;
            jobs.producers.add(Thread.ofPlatform().daemon().start(() -> jobs.add(number, paceNanos)));
        }
        for (int i = 0; i < WORKERS; i++) {
            int number = i;
            jobs.workers.add(Thread.ofPlatform().daemon().start(() -> jobs.work(number)));
        }
        return jobs;
    }

    /** A client's connection. After a loss, the client connects to the next address. */
    private final class Client implements AutoCloseable {

        private final String name;
        private int next;
        private Address address;
        private Connection connection;

        Client(String name, int first) {
            this.name = name;
            next = first;
        }

        /** Returns null if the connection was lost, so that the client does not know whether the requests have run. */
        List<Frame> ask(Object[]... requests) {
            long began = System.nanoTime();
            try {
                if (connection == null) {
                    address = addresses.get(next++ % addresses.size());
                    connection = Connection.open(address, REPLY_MS_MAX);
                    connection.call("SELECT", DATABASE);
                }
                List<Frame> replies = connection.callAll(List.of(requests));
                replies.stream().filter(Frame::isError).forEach(reply -> errors.add(about(reply.text(), requests)));
                longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
                return replies;
            } catch (ErrorReply reply) {
                errors.add(about(reply.getMessage(), requests));
            } catch (IOException failure) {
                if (connection != null) {
                    losses.add(new Loss(name, kills));
                    note(about("lost: " + failure.getMessage(), requests));
                }
            }
            close();
            LockSupport.parkNanos(AGAIN_NANOS);
            return null;
        }

        private String about(String event, Object[]... requests) {
            return name + " at " + address + ", " + requests[0][0] + ": " + event;
        }

        @Override
        public void close() {
            try {
                if (connection != null) {
                    connection.close();
                }
            } catch (IOException _) {
                // it was lost
            }
            connection = null;
        }
    }

    private static Object[] request(Object... words) {
        return words;
    }

    /** Notes an event for the message of a failure. */
    void note(String event) {
        events.add(millis() + " ms: " + event);
    }

    private long millis() {
        return (System.nanoTime() - begunNanos) / 1_000_000;
    }

    private void note(String job, String event) {
        histories.computeIfAbsent(job, _ -> new ConcurrentLinkedQueue<>()).add(millis() + " ms: " + event);
    }

    /** A node is about to end, so each client may lose its connection once. */
    void killing(Object node) {
        note("kill " + node);
        kills = kills + 1;
    }

    private void add(int number, long paceNanos) {
        try (Client client = new Client("producer " + number, number)) {
            for (int i = 0; adds; i++) {
                String job = number + "-" + i;
                boolean acknowledged = client.ask(request("LPUSH", "jobs", job)) != null;
                if (acknowledged) {
                    added.add(job);
                }
                note(job, acknowledged ? "added" : "perhaps added");
                LockSupport.parkNanos(paceNanos);
            }
        }
    }

    private void work(int number) {
        String mine = "taken by " + number;
        try (Client client = new Client("worker " + number, number)) {
            while (works) {
                List<Frame> found = client.ask(request("LINDEX", mine, 0));
                if (found != null && !(found.getFirst() instanceof Frame.Bulk)) {
                    found = client.ask(request("BRPOPLPUSH", "jobs", mine, 1));
                }
                if (found != null && found.getFirst() instanceof Frame.Bulk job) {
                    run(client, mine, job.text());
                }
            }
        }
    }

    private void run(Client client, String mine, String job) {
        List<Frame> replies = client.ask(
                request("MULTI"), request("LREM", mine, 1, job), request("HINCRBY", "runs", job, 1), request("EXEC"));
        if (replies != null) {
            finished.merge(job, 1, Integer::sum);
        }
        note(job, mine + ", " + (replies == null ? "perhaps run" : "run: " + replies.getLast()));
    }

    /** The number of jobs that workers have finished. */
    int finished() {
        return finished.size();
    }

    /**
     * Adds no more jobs, and waits until the queue is empty. Returns what is wrong: errors, clients that have lost more than one connection
     * by a kill, and acknowledged jobs that have not run exactly once. A job whose LPUSH was not acknowledged may be missing.
     */
    List<String> finish() throws IOException {
        adds = false;
        end(producers);
        try (Connection client = connectToAny()) {
            client.call("SELECT", DATABASE);
            List<String> faults = new ArrayList<>();
            if (!Deadline.inSeconds(END_SECONDS).await(() -> client.text("EXISTS", "jobs").equals("0"))) {
                faults.add("the queue does not become empty");
            }
            works = false;
            end(workers);
            faults.addAll(errors);
            losses.stream().collect(Collectors.groupingBy(loss -> loss, Collectors.counting())).forEach((loss, times) -> {
                if (times > 1 || loss.kills == 0) {
                    faults.add(loss.client + " has lost " + times + " connections after " + loss.kills + " kills");
                }
            });
            Map<String, String> runs = new HashMap<>();
            List<Frame> pairs = client.call("HGETALL", "runs").items();
            for (int i = 0; i < pairs.size(); i += 2) {
                runs.put(pairs.get(i).text(), pairs.get(i + 1).text());
            }
            for (String job : added) {
                if (!"1".equals(runs.get(job))) {
                    faults.add(job + " was added and has run " + runs.getOrDefault(job, "0") + " times: " + histories.get(job));
                }
            }
            runs.forEach((job, times) -> {
                if (!added.contains(job) && !times.equals("1")) {
                    faults.add(job + " has run " + times + " times: " + histories.get(job));
                }
            });
            return faults;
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

    private static void end(List<Thread> threads) {
        for (Thread thread : threads) {
            try {
                thread.join(REPLY_MS_MAX);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    int lostConnections() {
        return losses.size();
    }

    /** What has happened, line by line. */
    String report() {
        return String.join("\n", events) + "\n" + this;
    }

    @Override
    public String toString() {
        return finished.size() + " jobs, " + lostConnections() + " lost connections of " + (PRODUCERS + WORKERS) + " clients, longest wait "
                + longestNanos.get() / 1_000_000 + " ms";
    }

    @Override
    public void close() {
        adds = false;
        works = false;
        end(producers);
        end(workers);
    }
}
