package io.granary.node.replication.replicas;

import io.granary.node.condition.NodeCondition;
import java.util.function.Supplier;

/** Counts the replicas that are in sync, and refuses writes if there are too few: {@code min-replicas-to-write}. */
final class GoodReplicas {

    private final Supplier<? extends ReplicaProgress[]> replicas;
    private final ReplicaSettings settings;
    private final NodeCondition condition;
    private volatile int count;
    private volatile boolean lacksQuorum;

    GoodReplicas(Supplier<? extends ReplicaProgress[]> replicas, ReplicaSettings settings, NodeCondition condition) {
        this.replicas = replicas;
        this.settings = settings;
        this.condition = condition;
        settings.onGoodChange(this::recount);
        recount();
    }

    /** Counts the replicas again, then allows or refuses writes. */
    void recount() {
        int near = 0;
        for (ReplicaProgress each : replicas.get()) {
            if (each.isOnline() && each.lagSeconds() <= settings.goodLagSeconds()) {
                near++;
            }
        }
        count = near;
        condition.lacksReplicas(near < settings.goodWanted() || lacksQuorum);
    }

    /**
     * Sets whether writes are refused because they would wait in vain for {@code cluster-write-quorum}. Returns whether this is a
     * change.
     */
    boolean lacksQuorum(boolean on) {
        boolean news = lacksQuorum != on;
        lacksQuorum = on;
        if (news) {
            recount();
        }
        return news;
    }

    boolean lacksQuorum() {
        return lacksQuorum;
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
