package io.granary.node.condition;

import java.util.Locale;

/**
 * How much more data a node can take before it evicts keys or refuses writes.
 *
 * @param bytes 0 if the node is full; -1 without a limit
 * @param limit the limit that the data reach first
 */
public record Headroom(long bytes, Limit limit) {

    static final Headroom UNLIMITED = new Headroom(-1, Limit.NONE);

    /** What the operator has to raise for more headroom. With {@code maxmemory auto}, that is the memory of the process. */
    public enum Limit {
        NONE, MAXMEMORY, MEMORY_LIMIT, MACHINE;

        /** As INFO shows it. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
