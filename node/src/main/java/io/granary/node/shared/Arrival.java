package io.granary.node.shared;

import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedNodes.Standing;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Lets the clients of a new node wait until it has the users, functions and settings of its cluster. The wait begins when the node hears
 * that its cluster has other ones, and has an end in any case. One thread uses this.
 */
final class Arrival {

    /** How long a node looks for the present document before it serves clients with what it has. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** What a node logs that serves clients without the present document. */
    static final String IN_VAIN =
            "This node has not got the present users, functions and settings yet: it serves clients with those that it knows";

    private final SharedState state;
    private final NodeCondition condition;
    private final Clock clock;
    private final NodeLog log;
    private boolean begun;
    private long beganNanos;

    Arrival(SharedState state, NodeCondition condition, Clock clock, NodeLog log) {
        this.state = state;
        this.condition = condition;
        this.clock = clock;
        this.log = log;
    }

    /**
     * Looks whether clients have to wait.
     *
     * @param standing of the document that the node has applied
     */
    void look(Standing standing) {
        if (!state.isNew()) {
            return;
        }
        if (!begun) {
            begun = true;
            beganNanos = clock.nanos();
        }
        boolean late = clock.nanos() - beganNanos >= PATIENCE_NANOS;
        boolean different = standing == Standing.DIFFERENT;
        if (late && different) {
            log.warning(IN_VAIN);
        }
        if (late || standing == Standing.SAME) {
            end();
        } else {
            condition.restrictions().set(Restriction.JOINING, different);
        }
    }

    /** Lets clients wait no longer. */
    void end() {
        if (state.isNew()) {
            begun = false;
            state.settled();
            condition.restrictions().set(Restriction.JOINING, false);
        }
    }
}
