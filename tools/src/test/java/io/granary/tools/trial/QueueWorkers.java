package io.granary.tools.trial;

import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.ClusterConnection;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Workers that take jobs from sixteen queues with scripts, as job frameworks do, and a client that adds jobs.
 *
 * <p>A job counts as added when a replica has it. A worker begins with a job when a replica knows that the worker has taken it. If
 * that is not certain, the worker asks again and gets the same job. Each script writes in any case, so that WAIT waits for it.
 */
final class QueueWorkers extends ClientThreads {

    private static final int QUEUES = 16;
    private static final int WORKERS = 4;
    private static final long PACE_NANOS = 500_000;
    private static final int REPLY_TIMEOUT_MS = 2000;
    private static final int WAIT_MS = 100;

    private static final String ADD = "return redis.call('LPUSH', KEYS[1], ARGV[1])";
    private static final String TAKE = """
            redis.call('INCR', KEYS[3])
            local job = redis.call('HGET', KEYS[2], ARGV[1])
            if not job then
                job = redis.call('RPOP', KEYS[1])
                if job then redis.call('HSET', KEYS[2], ARGV[1], job) end
            end
            return job""";
    private static final String FINISH = """
            redis.call('INCR', KEYS[2])
            return redis.call('HDEL', KEYS[1], ARGV[1])""";

    private final List<Address> nodes;
    private final Set<String> added = ConcurrentHashMap.newKeySet();
    private final Map<String, String> workerOfJob = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> repeated = new ConcurrentLinkedQueue<>();
    private volatile boolean adds = true;

    private QueueWorkers(TrialCluster cluster) {
        nodes = cluster.nodes().stream().map(TrialNode::address).toList();
    }

    static QueueWorkers start(TrialCluster cluster, long seed) {
        QueueWorkers workers = new QueueWorkers(cluster);
        workers.run("adder", new Random(seed), workers::add);
        for (int i = 1; i <= WORKERS; i++) {
            workers.run("worker" + i, new Random(seed + i), workers::work);
        }
        return workers;
    }

    @FunctionalInterface
    private interface Task {
        void run(ClusterConnection<Address> client, Random random);
    }

    private void run(String name, Random random, Task task) {
        startThread(name, () -> {
            try (ClusterConnection<Address> client = TrialCluster.client(nodes, Access.within(REPLY_TIMEOUT_MS))) {
                task.run(client, random);
            }
        });
    }

    /** The key of a queue, which lies in the same slot as its other keys. */
    private static String key(int queue, String name) {
        return "{queue" + queue + "}:" + name;
    }

    private void add(ClusterConnection<Address> client, Random random) {
        for (int i = 0; adds && !isStopped(); i++) {
            String waiting = key(random.nextInt(QUEUES), "waiting");
            String job = "job" + i;
            if (write(client, waiting, "EVAL", ADD, "1", waiting, job) != null) {
                added.add(job);
            }
            LockSupport.parkNanos(PACE_NANOS);
        }
    }

    private void work(ClusterConnection<Address> client, Random random) {
        String name = Thread.currentThread().getName();
        while (!isStopped()) {
            int queue = random.nextInt(QUEUES);
            String taken = key(queue, "taken");
            String tries = key(queue, "tries");
            Frame job = insist(client, taken, "EVAL", TAKE, "3", key(queue, "waiting"), taken, tries, name);
            if (job instanceof Frame.Bulk bulk) {
                String before = workerOfJob.putIfAbsent(bulk.text(), name);
                if (before != null) {
                    repeated.add(bulk.text() + " by " + before + " and " + name);
                }
                insist(client, taken, "EVAL", FINISH, "2", taken, tries, name);
            }
        }
    }

    /** Sends a write once. Returns its reply, or null if it was refused, or if no replica is known to have it. */
    private static @Nullable Frame write(ClusterConnection<Address> client, String key, String... request) {
        try {
            Frame reply = client.call(key, request);
            return !reply.isError() && client.isReplicated(WAIT_MS) ? reply : null;
        } catch (IOException _) {
            return null;
        }
    }

    /** Repeats a request until a replica has what it has written. */
    private Frame insist(ClusterConnection<Address> client, String key, String... request) {
        Frame reply = write(client, key, request);
        while (reply == null && !isStopped()) {
            LockSupport.parkNanos(PACE_NANOS);
            reply = write(client, key, request);
        }
        return reply;
    }

    /** How many jobs workers have begun with. */
    int begun() {
        return workerOfJob.size();
    }

    void addNoMore() {
        adds = false;
    }

    /** The jobs that a replica has had and no worker has begun with. */
    Set<String> waiting() {
        return added.stream().filter(job -> !workerOfJob.containsKey(job)).collect(Collectors.toSet());
    }

    /** The jobs that were begun with twice, and by which workers. */
    List<String> repeated() {
        return List.copyOf(repeated);
    }
}
