package io.granary.node.embedded;

import io.netty.buffer.PooledByteBufAllocator;

/** Lets tests of other packages end an embedded node as SIGTERM ends a process. */
public final class LastSteps {
    private LastSteps() {}

    /** The node completes its files. The caller stops it afterwards. */
    public static void take(EmbeddedNode node) {
        if (!node.concludes("default")) {
            throw new IllegalStateException(node + " refuses to shut down");
        }
    }

    /** Stops the node. Returns the bytes of the buffers that it has not released. */
    public static long stopAndCountBuffers(EmbeddedNode node) {
        PooledByteBufAllocator buffers = (PooledByteBufAllocator) node.allocator();
        node.stop();
        return buffers.pinnedDirectMemory();
    }
}
