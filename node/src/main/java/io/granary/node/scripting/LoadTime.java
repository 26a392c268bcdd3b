package io.granary.node.scripting;

import java.util.concurrent.TimeUnit;

/** How long the code of a library may run while it is loaded. */
enum LoadTime {

    /** FUNCTION LOAD has the limit of Redis. */
    NEW(TimeUnit.MILLISECONDS.toNanos(500)),

    /** A library of FUNCTION RESTORE was loaded before, perhaps on a much faster machine, but must not stall the node either. */
    RESTORED(TimeUnit.SECONDS.toNanos(5)),

    /** A library that a primary has loaded must not fail on its replicas, or when a file is read. */
    UNLIMITED(Long.MAX_VALUE);

    private final long nanos;

    LoadTime(long nanos) {
        this.nanos = nanos;
    }

    boolean isExceededAfter(long elapsedNanos) {
        return elapsedNanos > nanos;
    }
}
