package io.granary.gossip.failover;

import io.granary.gossip.Output;
import io.granary.gossip.state.ClusterState;
import java.util.ArrayList;
import java.util.List;

/**
 * The pending CLUSTER BUMPEPOCH requests of a primary with a write quorum. If the primary has been replaced, a greater epoch would bring
 * its stale data back, so a majority must approve the epoch ({@link EpochBump}). On a timeout, the reply is STILL.
 */
public final class BumpEpochRequests {
    private static final long TIMEOUT_MS = 2000;

    private record Request(long requestId, long epoch, long deadlineMs) {}

    private final ClusterState state;
    private final Epochs epochs;
    private final EpochBump epochBump;
    private final List<Request> pending = new ArrayList<>();

    public BumpEpochRequests(ClusterState state, Epochs epochs, EpochBump epochBump) {
        this.state = state;
        this.epochs = epochs;
        this.epochBump = epochBump;
    }

    public boolean needMajority() {
        return state.settings.replicas().writeQuorum() && state.myself.isPrimary() && state.out.failure() == null && epochs.mayBump();
    }

    public void bump(long requestId) {
        long deadlineMs = state.nowMs + TIMEOUT_MS + QuorumConfirmation.distanceMs(state);
        pending.add(new Request(requestId, state.myself.configEpoch(), deadlineMs));
        epochBump.request();
    }

    /** Called after every input. */
    public void step() {
        long epoch = state.myself.configEpoch();
        while (!pending.isEmpty() && (epoch > pending.getFirst().epoch || state.nowMs > pending.getFirst().deadlineMs)) {
            Request request = pending.removeFirst();
            state.out.afterSave(new Output.Answer(request.requestId, (epoch > request.epoch ? "BUMPED " : "STILL ") + epoch, null));
        }
    }
}
