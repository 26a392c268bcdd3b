package io.granary.node.dispatch;

import io.granary.node.metrics.LoopStatistics;
import io.granary.slots.command.KeyWait;
import io.granary.slots.keyspace.StripeLock;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/** The clients that are blocked until a key has data, as the dispatcher of one event loop reaches them. */
public interface BlockedOnKeys {

    /**
     * Blocks the client of a call until one of its keys has data. The lock of the keys is held.
     *
     * @return a listener for the nanoseconds that the command took before it blocked the client
     */
    LongConsumer await(NodeCall call, KeyWait wait);

    /** Serves the clients that are blocked on changed keys of a stripe, whose lock is held. */
    void serve(StripeLock lock);

    /**
     * Reports changes that no command has made, such as expiry, eviction or a load, to blocked clients and replicas. No lock is
     * held.
     */
    void announceChanges();

    /** Frees the buffer for the replies to these clients. */
    void close();

    /** Makes this interface for each dispatcher. */
    @FunctionalInterface
    interface Factory {
        BlockedOnKeys create(
                DispatchServices services, LoopStatistics statistics, ByteBufAllocator allocator, RandomGenerator random);
    }
}
