package io.granary.tools.trial;

import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.Writer;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Workers that take jobs from sixteen queues with scripts, as job frameworks do, and a {@link Writer} that adds jobs.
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

    private final Queue<Integer> begun = new ConcurrentLinkedQueue<>();

    QueueWorkers(TrialCluster cluster, long seed) {
        for (int i = 1; i <= WORKERS; i++) {
            Random random = new Random(seed + i);
            startThread("worker" + i, () -> work(connect(cluster), random));
        }
    }

    static Writer startProducer(TrialCluster cluster) {
        return new Writer(PACE_NANOS, job -> List.of("EVAL", ADD, 1, key(job % QUEUES, "waiting"), job)).waitingForReplica(1, WAIT_MS)
                .start(connect(cluster));
    }

    private static ClusterConnection<Address> connect(TrialCluster cluster) {
        return TrialCluster.client(cluster.addresses(), Access.within(REPLY_TIMEOUT_MS));
    }

    /** The key of a queue, which lies in the same slot as its other keys. */
    private static String key(int queue, String name) {
        return "{queue" + queue + "}:" + name;
    }

    private void work(ClusterConnection<Address> client, Random random) {
        String name = Thread.currentThread().getName();
        while (!isStopped()) {
            int queue = random.nextInt(QUEUES);
            String taken = key(queue, "taken");
            String tries = key(queue, "tries");
            Frame job = insist(client, taken, "EVAL", TAKE, "3", key(queue, "waiting"), taken, tries, name);
            if (job instanceof Frame.Bulk bulk) {
                begun.add(Integer.valueOf(bulk.text()));
                insist(client, taken, "EVAL", FINISH, "2", taken, tries, name);
            }
        }
        client.close();
    }

    /** Repeats a request until a replica has what it has written. Returns null if the workers stop before that. */
    private @Nullable Frame insist(ClusterConnection<Address> client, String key, String... request) {
        while (!isStopped()) {
            try {
                Frame reply = client.call(key, request);
                if (!reply.isError() && client.isReplicated(WAIT_MS)) {
                    return reply;
                }
            } catch (IOException _) {
                // the next attempt goes to another node
            }
            LockSupport.parkNanos(PACE_NANOS);
        }
        return null;
    }

    /** The jobs that workers have begun, with repetitions. */
    List<Integer> begun() {
        return List.copyOf(begun);
    }
}
