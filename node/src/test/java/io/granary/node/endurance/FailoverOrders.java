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
    private static final String FORCED = "Forced failover user request accepted";

    private FailoverOrders() {}

    /** Waits until all orders of a simulated play have succeeded or are void. */
    static void awaitEnd() {
        Pause.ms(openMs("failover user request accepted"));
    }

    /** Waits until no order with FORCE is open, also none that comes meanwhile. */
    static void awaitEndOfForced() {
        for (long ms = openMs(FORCED); ms > 0; ms = openMs(FORCED)) {
            Pause.ms(ms);
        }
    }

    /** How long the orders with this line in the log may still be open. */
    private static long openMs(String accepted) {
        Map<Host, Long> openSinceNanos = new HashMap<>();
        for (Line line : Simulation.lines()) {
            if (line.text().contains(accepted)) {
                openSinceNanos.put(line.host(), line.nanos());
            } else if (line.text().contains("Failover election won")) {
                openSinceNanos.remove(line.host());
            }
        }
        return openSinceNanos.values().stream().max(Long::compare)
                .map(nanos -> Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos + NANOS_MAX - Simulation.nowNanos()))).orElse(0L);
    }
}
