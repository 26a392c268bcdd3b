package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.kit.WriteHistory;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The producer and the workers of a job queue at the standalone port, and the oracle: each accepted job is finished, and no client gets an
 * error. One queue always has a backlog, and the workers of the other one are blocked. As in Sidekiq, a client closes its connection after
 * a read timeout, and connects again.
 */
final class JobQueue {

    static final int WORKERS = 6;

    private static final int BACKLOG = 60;
    private static final int READ_TIMEOUT_MS = 2000;
    private static final int RECONNECT_MS = 100;
    private static final int CALM_JOB_MS = 400;
    /** The time after which the jobs of a silent forwarding node are back in their queues, and have run. */
    private static final int REDELIVERY_MS = 5000;
    private static final Pattern JOB = Pattern.compile("job-\\d+");

    private final DurableCluster cluster;
    private final IntSupplier port;
    private final WriteHistory<String> accepted = new WriteHistory<>();
    private final Set<String> finished = ConcurrentHashMap.newKeySet();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final AtomicInteger runs = new AtomicInteger();
    private final AtomicInteger backlog = new AtomicInteger();
    private final AtomicInteger rushedRuns = new AtomicInteger();
    private final List<Thread> clients = new ArrayList<>();
    private int jobs;
    private volatile boolean producing = true;
    private volatile boolean over;

    /** @param port chooses the port for a new connection */
    JobQueue(DurableCluster cluster, IntSupplier port) {
        this.cluster = cluster;
        this.port = port;
        start(this::produce);
        for (int i = 0; i < WORKERS; i++) {
            String queue = i % 3 == 0 ? "idle" : "busy";
            boolean pipelined = i == 1;
            start(client -> work(client, queue, pipelined));
        }
    }

    private void start(Consumer<Connection> step) {
        clients.add(Thread.startVirtualThread(() -> {
            while (!over) {
                try (Connection client = Connection.raw(port.getAsInt()).timeoutMs(READ_TIMEOUT_MS)) {
                    isError(client.cli("CLIENT", "SETNAME", "jobs"));
                    while (!over) {
                        step.accept(client);
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(rushedRuns.get() > 0 ? 1 : CALM_JOB_MS));
                    }
                } catch (UncheckedIOException _) {
                    Pause.ms(RECONNECT_MS);
                }
            }
        }));
    }

    private void produce(Connection client) {
        if (producing) {
            backlog.set(push(client, "busy", Math.max(1, BACKLOG - backlog.get())));
            push(client, "idle", 1);
        }
    }

    /** Returns the length of the queue. */
    private int push(Connection client, String queue, int count) {
        List<String> batch = Stream.generate(() -> "job-" + ++jobs).limit(count).toList();
        String reply = client.cli(Stream.concat(Stream.of("LPUSH", queue), batch.stream()).toArray(String[]::new));
        if (isError(reply)) {
            return 0;
        }
        batch.forEach(accepted::acknowledge);
        return Integer.parseInt(reply.substring("(integer) ".length()));
    }

    private void work(Connection client, String queue, boolean pipelined) {
        client.send(pipelined ? "INCR before\r\nRPOP " + queue + "\r\nINCR after\r\n" : "BRPOP " + queue + " 1\r\n");
        for (int i = 0; i < (pipelined ? 3 : 1); i++) {
            String reply = client.reply();
            Matcher job = JOB.matcher(reply);
            if (!isError(reply) && job.find()) {
                finished.add(job.group());
                runs.incrementAndGet();
                rushedRuns.decrementAndGet();
            }
        }
    }

    private boolean isError(String reply) {
        return reply.startsWith("(error)") && errors.add(reply);
    }

    /** Lets the clients work without a break for some jobs, and returns in the middle of them. A slow pace otherwise saves CPU time. */
    void rush() {
        rushedRuns.set(2 * BACKLOG);
        clients.forEach(LockSupport::unpark);
        int wanted = runs.get() + WORKERS + ThreadLocalRandom.current().nextInt(WORKERS);
        cluster.await("the workers finish jobs", () -> runs.get() >= wanted);
    }

    /** Lets the workers empty the queues, and checks the oracle. Returns the number of repeated runs. */
    int finish() {
        producing = false;
        rushedRuns.set(2 * BACKLOG);
        cluster.await("the queues are empty", () -> OneRequest.tryAsk(port.getAsInt(), "EXISTS", "busy", "idle").equals("0"));
        rushedRuns.set(0);
        Pause.ms(REDELIVERY_MS);
        over = true;
        cluster.await("the clients end", () -> clients.stream().noneMatch(Thread::isAlive));
        assertThat(errors).as("errors, which end a worker of Celery").isEmpty();
        assertThat(accepted.count()).isGreaterThan(BACKLOG);
        assertThat(accepted.lost(finished::contains)).as("lost jobs").isEmpty();
        return runs.get() - finished.size();
    }
}
