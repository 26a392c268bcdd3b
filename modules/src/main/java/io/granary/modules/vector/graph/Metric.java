package io.granary.modules.vector.graph;

import org.jspecify.annotations.Nullable;

/** What the distance between two vectors is. A lower one is nearer. */
public enum Metric {
    /** 1 - the cosine of the angle: 0 for the same direction, 1 for a right angle, 2 for the opposite. */
    COSINE,
    /** The sum of the squares of the differences. */
    L2,
    /** 1 - the sum of the products. It may be negative. */
    IP;

    private static final Metric[] ALL = values();

    /** The metric with a code; null if there is none. */
    static @Nullable Metric of(int code) {
        return code >= 0 && code < ALL.length ? ALL[code] : null;
    }

    /**
     * The metric that decides which elements are linked. With IP, long vectors would be near to all others, and the short ones would get no
     * links from them.
     */
    Metric ofLinks() {
        return this == IP ? COSINE : this;
    }

    int code() {
        return ordinal();
    }
}
