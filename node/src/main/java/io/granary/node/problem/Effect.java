package io.granary.node.problem;

import java.util.Locale;

/** What clients suffer from a problem, the worst first. Programs depend on the labels. */
public enum Effect {
    /** Reads and writes of the problem's slots get an error, or wait. */
    NO_SERVICE,
    /** Writes to the problem's slots get an error, or wait. Reads work. */
    NO_WRITES,
    /** Clients are served. But a part of the node does not work, or will fail at the next connection, restart or failover. */
    AT_RISK,
    /** The node works. The operator should know of the problem. */
    NONE;

    /** The name for programs: {@code no-writes}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
