package io.granary.node.config;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The values of {@code cluster-promise}, the weakest first. */
public enum Promise {

    /** Each node has the directives that its operator gave it. */
    OFF,
    /**
     * The step before {@link #ON}: only primaries have a quorum. A replica with a quorum is not elected before its primary counts it. So a
     * shard would stay down if its replica got the quorum first, and its primary failed.
     */
    PREPARING,
    /** A quorum, linearizable reads, and the exclusion of silent replicas. */
    ON,
    /** The same with the quorum {@code zones}. */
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
}
