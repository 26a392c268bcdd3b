package io.granary.node.replay;

import java.lang.foreign.MemorySegment;

/** What applies the stream of another server, on one event loop. */
public interface AppliedStream {

    /**
     * Applies what is complete between {@code from} and {@code to}. Returns the index of the first byte that is still needed. The next
     * call must begin with that byte, which may have moved to another index.
     */
    int apply(MemorySegment in, int from, int to) throws StreamException;

    /** How many bytes {@link #apply} should get at once if the socket has so many. */
    default int wantedBytes() {
        return 0;
    }
}
