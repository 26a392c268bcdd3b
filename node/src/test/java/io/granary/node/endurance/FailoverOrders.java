package io.granary.node.endurance;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** {@code CLUSTER FAILOVER} goes on after its step has ended. Meanwhile the cluster looks whole, but a shard may refuse writes. */
final class FailoverOrders {

    /** An order is void after five seconds on the clock of its node. Then the other nodes have to hear of that. */
    private static final long NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5600);

    private FailoverOrders() {}

    /** Waits until all orders of a simulated play have succeeded or are void. */
    static void awaitEnd() {
        Map<Host, Long> openSinceNanos = new HashMap<>();
        for (Line line : Simulation.lines()) {
            if (line.text().contains("failover user request accepted")) {
                openSinceNanos.put(line.host(), line.nanos());
            } else if (line.text().contains("Failover election won")) {
                openSinceNanos.remove(line.host());
            }
        }
        openSinceNanos.values().stream().max(Long::compare)
                .ifPresent(nanos -> Pause.ms(Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos + NANOS_MAX - Simulation.nowNanos()))));
    }
}
