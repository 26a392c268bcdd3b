package io.granary.node.slotmigration;

import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.priority.ThreadPriority;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;

/** Threads for the slow parts of slot migrations: waiting for other nodes and the disk, and removing many keys. */
final class Workers implements AutoCloseable {

    private final ExecutorService threads;

    Workers(String name, int threadsMax, ThreadPriority priority, Faults faults) {
        threads = faults.threads().vital().with(priority).pool(name, threadsMax, new LinkedBlockingQueue<>());
    }

    /** Runs a task on one of the threads. Does nothing if the node is shutting down. */
    void run(Runnable task) {
        NodeThreads.executeOrDrop(threads, task);
    }

    /** Waits for the tasks that have begun. */
    @Override
    public void close() {
        threads.close();
    }
}
