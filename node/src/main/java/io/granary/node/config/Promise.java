package io.granary.node.config;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The values of {@code cluster-promise}, the weakest first. */
public enum Promise {

    /** Asynchronous replication, as in Redis. */
    OFF,
    /**
     * The step before {@link #ON}: only primaries have a quorum. A replica with a quorum is not elected before its primary counts it. So a
     * shard would stay down if its replica got the quorum first, and its primary failed.
     */
    PREPARING,
    /** Strong consistency: a write quorum from which unresponsive replicas are excluded, and linearizable reads. */
    ON,
    /** The same, and each write needs a replica in another availability zone. */
    ZONES;

    public static final String DIRECTIVE = "cluster-promise";

    /** The position with this name, in any case. */
    public static Optional<Promise> of(String word) {
        return Arrays.stream(values()).filter(promise -> promise.word().equalsIgnoreCase(word)).findFirst();
    }

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public boolean isLinearizable() {
        return compareTo(ON) >= 0;
    }

    public Promise atLeast(Promise other) {
        return compareTo(other) >= 0 ? this : other;
    }

    /** What is in force at a node with this role: {@link #OFF}, {@link #ON} or {@link #ZONES}. */
    Promise inRole(boolean primary) {
        return this != PREPARING ? this : primary ? ON : OFF;
    }
}
