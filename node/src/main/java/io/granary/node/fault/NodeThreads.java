package io.granary.node.fault;

import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Uncaught;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.OpenGate;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes all threads and executors of a node, and waits for their end. An exception that ends a thread or a task goes to {@link Faults}.
 * {@code submit} would hide it in a future, so give tasks to {@code execute}.
 *
 * <p>All threads are daemons. A name that ends with a hyphen gets the number of the thread.
 */
public final class NodeThreads implements Thread.UncaughtExceptionHandler {

    /**
     * Enough for each nested input at its limit, also beside the guard zones of a system with large pages. A thread takes memory only for
     * the part that it has used. {@code bin/granary-server} gives the same to the main thread, and to those that carry virtual threads.
     */
    private static final long STACK_BYTES = 4L << 20;

    private static final long IDLE_SECONDS = 10;

    private final Faults faults;
    private final UnaryOperator<Runnable> scope;
    private final boolean fatal;
    private final @Nullable ThreadPriority priority;

    NodeThreads(Faults faults, UnaryOperator<Runnable> scope, boolean fatal, @Nullable ThreadPriority priority) {
        this.faults = faults;
        this.scope = scope;
        this.fatal = fatal;
        this.priority = priority;
    }

    /** Threads that change or store data or the role. A fault may leave such a change half made, so it ends the node. */
    public NodeThreads vital() {
        return new NodeThreads(faults, task -> scope.apply(() -> {
            AllocationGate.install(OpenGate.INSTANCE);
            task.run();
        }), true, priority);
    }

    /** Threads with a priority. It does not apply to virtual threads and event loops. */
    public NodeThreads with(ThreadPriority wanted) {
        return new NodeThreads(faults, scope, fatal, wanted);
    }

    /** Starts a virtual thread, for a task that mostly waits. */
    public Thread startVirtual(String name, Runnable task) {
        return named(Thread.ofVirtual(), name).start(scoped(task));
    }

    /** Starts a thread of the system. */
    public Thread start(String name, Runnable task) {
        Thread thread = unstarted(name, task);
        thread.start();
        return thread;
    }

    /** A thread of the system that the caller starts. */
    public Thread unstarted(String name, Runnable task) {
        return factory(name).newThread(task);
    }

    /** Runs each task on a thread of its own with a stack of this size. */
    public Executor withStack(String name, long stackBytes) {
        return task -> named(Thread.ofPlatform().daemon().stackSize(stackBytes), name).start(scoped(task));
    }

    /** Runs tasks in their order, on one thread that stays. */
    public ExecutorService serial(String name) {
        // newSingleThreadExecutor registers a cleaner, through which an unused executor would keep its stopped node on the heap
        return Executors.newFixedThreadPool(1, factory(name));
    }

    /** Runs tasks on threads that end when they have been idle for some seconds. */
    public ThreadPoolExecutor pool(String name, int threadsMax, BlockingQueue<Runnable> waiting) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(threadsMax, threadsMax, IDLE_SECONDS, TimeUnit.SECONDS, waiting, factory(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Runs each task on a virtual thread of its own. */
    public ExecutorService virtual(String name) {
        return Executors.newThreadPerTaskExecutor(scoping(named(Thread.ofVirtual(), name).factory()));
    }

    /** Runs tasks after delays, on one thread. */
    public ScheduledThreadPoolExecutor scheduler(String name) {
        return new ScheduledThreadPoolExecutor(1, factory(name)) {
            @Override
            protected void afterExecute(Runnable task, @Nullable Throwable unused) {
                // this executor puts each task into a future, which keeps the exception
                if (task instanceof Future<?> result && result.state() == Future.State.FAILED) {
                    Uncaught.report(result.exceptionNow());
                }
            }
        };
    }

    /** The threads for a group of Netty's event loops. */
    public ThreadFactory forEventLoops(String group) {
        return new DefaultThreadFactory(group, true) {
            @Override
            protected Thread newThread(Runnable task, String name) {
                Thread thread = super.newThread(scoped(task), name);
                thread.setUncaughtExceptionHandler(NodeThreads.this);
                return thread;
            }
        };
    }

    /** Gives a task to an executor. Drops the task if the executor refuses it, as executors do when the node shuts down. */
    public static void executeOrDrop(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException _) {
            // the node shuts down
        }
    }

    /** Returns false if an interrupt has ended the sleep. The caller then stays interrupted. */
    public static boolean sleep(long ms) {
        try {
            Thread.sleep(ms);
            return true;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Waits for the end of an executor that was shut down. An interrupt ends the wait, and the caller stays interrupted. */
    public static void awaitTermination(ExecutorService executor, long timeoutMs) {
        try {
            executor.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits for the end of a thread. An interrupt ends the wait, and the caller stays interrupted. */
    public static void join(Thread thread) {
        join(thread, 0);
    }

    /** As {@link #join(Thread)}, with the timeout of {@link Thread#join(long)}. */
    public static void join(Thread thread, long timeoutMs) {
        try {
            thread.join(timeoutMs);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** As {@link #join(Thread)}, but an interrupt does not end the wait. */
    public static void joinUninterruptibly(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private ThreadFactory factory(String name) {
        Thread.Builder builder = named(Thread.ofPlatform().daemon().stackSize(STACK_BYTES), name);
        return scoping(priority == null ? builder.factory() : priority.factory(builder));
    }

    private ThreadFactory scoping(ThreadFactory factory) {
        return task -> factory.newThread(scoped(task));
    }

    /** The work of a thread, with the scoped values of its node. */
    public Runnable scoped(Runnable work) {
        return scope.apply(work);
    }

    private Thread.Builder named(Thread.Builder builder, String name) {
        return (name.endsWith("-") ? builder.name(name, 0) : builder.name(name)).uncaughtExceptionHandler(this);
    }

    @Override
    public void uncaughtException(Thread thread, Throwable fault) {
        faults.inThread(thread.getName(), fault, fatal);
    }
}
