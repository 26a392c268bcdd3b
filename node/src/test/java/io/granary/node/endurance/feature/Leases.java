package io.granary.node.endurance.feature;

import io.granary.gossip.Output;
import io.granary.node.simulation.Decision;
import io.granary.node.simulation.Simulation;
import java.util.HashMap;
import java.util.Map;

/** Until when each node of a simulated play may have answered with a lease. In doubt, this class assumes that it has had one. */
final class Leases {

    private static final long ROUNDING_MS = 2;

    private final Map<String, Lease> ofHosts = new HashMap<>();

    private static final class Lease {
        /** The latest end of all leases so far. */
        long endNanos;
        /** Whether the node needs no promises, or is a replica. A replica may still confirm what its successor has got. */
        boolean unlimited = true;
        boolean paused;
        /** Whether the node was unlimited or paused before its last decision, which it may not have carried out yet. */
        boolean wasExempt;
    }

    /** Call this before the nodes start. */
    Leases() {
        Simulation.watch(this::note);
    }

    private void note(Decision decision) {
        Lease lease = ofHosts.computeIfAbsent(decision.host().name(), _ -> new Lease());
        if (lease.wasExempt) {
            lease.endNanos = Math.max(lease.endNanos, Simulation.nowNanos());
        }
        lease.wasExempt = lease.unlimited || lease.paused;
        for (Output output : decision.outputs()) {
            if (output instanceof Output.Lease(long untilMs)) {
                lease.unlimited = untilMs == Long.MAX_VALUE || untilMs == Long.MIN_VALUE;
                if (!lease.unlimited && untilMs > decision.nowMs()) {
                    lease.endNanos = Math.max(lease.endNanos, decision.nanosAt(untilMs + ROUNDING_MS));
                }
            } else if (output instanceof Output.PauseWrites || output instanceof Output.ResumeWrites) {
                lease.paused = output instanceof Output.PauseWrites;
            }
        }
    }

    /** Whether the node has had a lease at any moment from this time of the play on. */
    boolean hadOneSince(int port, long nanos) {
        Lease lease = ofHosts.get(Integer.toString(port));
        return lease.unlimited || lease.paused || lease.wasExempt || lease.endNanos >= nanos;
    }
}
