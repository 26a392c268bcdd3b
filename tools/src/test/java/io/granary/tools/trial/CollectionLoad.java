package io.granary.tools.trial;

import io.granary.node.kit.ClientThreads;
import io.granary.node.kit.ClusterConnection;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.tier.Tier;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that change values of all types at random and go where the cluster sends them. Each of them repeats the same commands
 * for the same seed. They know nothing of what the values hold.
 */
final class CollectionLoad extends ClientThreads {

    private static final int REPLY_TIMEOUT_MS = 2000;
    private static final long RETRY_NANOS = 5_000_000;
    /** Clients without a pause take both cores from nodes that start, so only soak has them. */
    private static final long PACE_NANOS = Tier.size(10_000_000, 0);

    /** What a node may answer while a shard changes its primary or a slot its owner. */
    private static final Set<String> PASSING = Set.of(
            "MOVED", "ASK", "CLUSTERDOWN", "TRYAGAIN", "LOADING", "READONLY", "MASTERDOWN", "NOREPLICAS");

    /**
     * What a command is told that was sent twice, since its first reply was lost, and one that has run, but whose changes may be lost.
     * Neither is sent again.
     */
    private static final Set<String> DONE = Set.of("BUSYGROUP", "UNCONFIRMED");

    private final Queue<String> refusals = new ConcurrentLinkedQueue<>();
    private final LongAdder done = new LongAdder();

    private CollectionLoad() {}

    static CollectionLoad start(List<Address> nodes, int clients, long seed) {
        CollectionLoad load = new CollectionLoad();
        for (int i = 0; i < clients; i++) {
            RandomChanges changes = new RandomChanges(seed + i);
            load.startThread("collection load " + i, () -> load.change(nodes, changes));
        }
        return load;
    }

    /** How many commands were answered. */
    long count() {
        return done.sum();
    }

    /** Errors that no command should have met. */
    Queue<String> refusals() {
        return refusals;
    }

    private void change(List<Address> nodes, RandomChanges changes) {
        try (ClusterConnection<Address> client = TrialCluster.client(nodes, Access.within(REPLY_TIMEOUT_MS))) {
            while (!isStopped()) {
                String[] request = changes.next();
                while (!send(client, request) && !isStopped()) {
                    LockSupport.parkNanos(RETRY_NANOS);
                }
                LockSupport.parkNanos(PACE_NANOS);
            }
        }
    }

    /** Returns whether the command was answered, or must not be sent again. */
    private boolean send(ClusterConnection<Address> client, String[] request) {
        try {
            if (!(client.call(request[1], request) instanceof ErrorFrame refusal)) {
                done.increment();
                return true;
            }
            if (!PASSING.contains(refusal.code()) && !DONE.contains(refusal.code())) {
                refusals.add(request[0] + " " + request[1] + ": " + refusal.text());
            }
            return !PASSING.contains(refusal.code());
        } catch (IOException _) {
            return false;
        }
    }
}
