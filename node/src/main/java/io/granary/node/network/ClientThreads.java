package io.granary.node.network;

import io.granary.node.client.ClientThread;
import io.granary.node.fault.NodeThreads;
import io.netty.util.concurrent.DefaultThreadFactory;

/** The threads of the event loops that serve clients. */
final class ClientThreads extends DefaultThreadFactory {

    /** Enough for the deepest recursion that Lua allows a script. A thread takes memory only for the part that it has used. */
    private static final long STACK_BYTES = 64L << 20;

    private final NodeThreads threads;

    ClientThreads(NodeThreads threads) {
        super("clients", true);
        this.threads = threads;
    }

    @Override
    protected Thread newThread(Runnable task, String name) {
        Thread thread = new ClientThread(threadGroup, threads.scoped(task), name, STACK_BYTES);
        thread.setUncaughtExceptionHandler(threads);
        return thread;
    }
}
