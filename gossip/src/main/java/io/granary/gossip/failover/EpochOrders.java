package io.granary.gossip.failover;

import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import java.util.ArrayList;
import java.util.List;

/**
 * CLUSTER BUMPEPOCH at a primary with a write quorum. If the primary has been replaced, a greater epoch would bring its old data back. So a
 * majority has to permit the epoch ({@link HigherEpoch}). If none does in time, the reply says that the epoch is still the same.
 */
public final class EpochOrders {
    private static final long TIMEOUT_MS = 2000;

    private record Order(long number, long epoch, long untilMs) {}

    private final ClusterState state;
    private final Epochs epochs;
    private final HigherEpoch higher;
    private final List<Order> waiting = new ArrayList<>();

    public EpochOrders(ClusterState state, Epochs epochs, HigherEpoch higher) {
        this.state = state;
        this.epochs = epochs;
        this.higher = higher;
    }

    public boolean needMajority() {
        return state.settings.replicas().writeQuorum() && state.myself.isPrimary() && state.out.failure() == null && epochs.mayBump();
    }

    public void bump(long number) {
        waiting.add(new Order(number, state.myself.configEpoch(), state.nowMs + TIMEOUT_MS));
        higher.want();
    }

    /** To be called after every input. */
    public void step() {
        long epoch = state.myself.configEpoch();
        while (!waiting.isEmpty() && (epoch > waiting.getFirst().epoch || state.nowMs > waiting.getFirst().untilMs)) {
            Order order = waiting.removeFirst();
            state.out.afterSave(new Output.Answer(order.number, (epoch > order.epoch ? "BUMPED " : "STILL ") + epoch, null));
        }
    }
}
