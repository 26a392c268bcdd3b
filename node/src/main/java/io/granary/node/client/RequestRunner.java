package io.granary.node.client;

import io.granary.node.metrics.LoopStatistics;
import io.granary.slots.memory.Spill;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests of one event loop's clients. The dispatcher implements this interface, so this package does not depend on
 * it. Called on that event loop only.
 */
public interface RequestRunner {

    /**
     * Runs the requests between {@code from} and {@code to}, as far as they are whole and their client may run them; replies
     * are left in the loop's reply buffer. Returns the index of the first byte that is still needed.
     */
    int run(ClientSession session, MemorySegment in, int from, int to);

    /** An empty spill for a request of which so many bytes have arrived; null if the node has no usable disk. */
    @Nullable Spill openSpill(long bytes);

    /** Whether writes are copied for replicas, an append-only file or a slot migration. */
    boolean logsWrites();

    /** The client is gone. */
    void forget(ClientSession session);

    /** The replies that the loop's reply buffer holds. */
    ReplyBatch answers();

    LoopStatistics statistics();
}
