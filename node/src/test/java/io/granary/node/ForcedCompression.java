package io.granary.node;

import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Compression;
import java.nio.charset.StandardCharsets;

/** Changes the compression of one node, without waiting for its housekeeping. The node has {@code compression yes}. */
public final class ForcedCompression {
    private ForcedCompression() {}

    /** Gives slots a dictionary, and begins their walk. No value stays open any more. Returns the saved bytes. */
    public static long apply(Node node, SlotSet slots, String dictionary) {
        Compression compression = node.keyspace().compression();
        compression.openBytesMax(0);
        // the next tick would do this, but a command may come first
        compression.reopenedBytesMax(0, 0);
        compression.set(slots, dictionary.getBytes(StandardCharsets.US_ASCII));
        compression.walk();
        return compression.savedBytes();
    }
}
