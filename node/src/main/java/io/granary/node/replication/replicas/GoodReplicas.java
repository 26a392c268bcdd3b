package io.granary.node.replication.replicas;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.system.Clock;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Counts the replicas that are in sync, and refuses writes if there are too few: {@code min-replicas-to-write}. Just after a failover,
 * writes wait instead, because the other nodes of the shard are about to connect. With a write quorum, standalone clients also wait while
 * the shard has enough replicas, but some are down.
 */
final class GoodReplicas {

    private static final long EXPECTED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Supplier<? extends ReplicaProgress[]> replicas;
    private final ReplicaSettings settings;
    private final NodeCondition condition;
    private final Clock clock;
    @GuardedBy("this")
    private long expectedUntilNanos;
    @GuardedBy("this")
    private long quorumReplicas;
    private volatile int count;

    GoodReplicas(Supplier<? extends ReplicaProgress[]> replicas, ReplicaSettings settings, NodeCondition condition, Clock clock) {
        this.replicas = replicas;
        this.settings = settings;
        this.condition = condition;
        this.clock = clock;
        expectedUntilNanos = clock.nanos();
        settings.onGoodChange(this::recount);
        recount();
    }

    /** Begins or ends the time in which missing replicas are expected. */
    synchronized void expect(boolean on) {
        expectedUntilNanos = clock.nanos() + (on ? EXPECTED_NANOS : 0);
        recount();
    }

    /** Sets the number of replicas, connected or not, in the shard of this primary; 0 without a write quorum. */
    synchronized void quorumReplicas(long replicasInShard) {
        if (quorumReplicas != replicasInShard) {
            quorumReplicas = replicasInShard;
            recount();
        }
    }

    /** Counts the replicas again, then allows, delays or refuses writes. Called at least once a second. */
    synchronized void recount() {
        int near = 0;
        for (ReplicaProgress each : replicas.get()) {
            if (each.isOnline() && each.lagSeconds() <= settings.goodLagSeconds()) {
                near++;
            }
        }
        count = near;
        boolean few = near < settings.goodWanted();
        boolean expected = few && clock.nanos() - expectedUntilNanos < 0;
        boolean absent = few && !expected && settings.goodWanted() <= quorumReplicas;
        condition.restrictions().set(Map.of(Restriction.REPLICAS_EXPECTED, expected, Restriction.ABSENT_REPLICAS, absent,
                Restriction.FEW_REPLICAS, few && !expected && !absent));
    }

    int count() {
        return count;
    }

    boolean matter() {
        return wanted() > 0;
    }

    /** How many replicas must be in sync. */
    long wanted() {
        return settings.goodWanted();
    }
}
