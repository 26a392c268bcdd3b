package io.granary.node.priority;

import io.granary.node.system.SystemCalls;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.util.concurrent.ThreadFactory;

/**
 * How soon the system runs a thread that is ready.
 *
 * <p><b>Why.</b> Linux lets a running thread keep its core for a slice of 1.4 to 3 ms before it looks for others, and looks
 * only at ticks of 1 to 4 ms. So an event loop that shares its core with a snapshot thread would answer milliseconds late,
 * again and again. Since Linux 6.12 a thread that asks for shorter slices takes the core when it wakes up, if it has had no
 * more than its share of it. So event loops ask for short slices. Long-running threads do not preempt another thread when they wake
 * up, which also helps on earlier kernels.
 *
 * <p><b>Only optional work gets a smaller share.</b> A nice value also favors every other process, so on a busy machine it would
 * prolong work that clients or replicas wait for. This class supports only Linux, on processors whose system call numbers are known.
 *
 * @see <a href="https://man7.org/linux/man-pages/man2/sched_setattr.2.html">sched_setattr(2)</a>
 */
public enum ThreadPriority {

    /** Serves clients: little at a time, but at once. */
    PROMPT(Calls.SCHED_OTHER, 0),

    /** Works for seconds with a fair share: snapshots, loading, slot migrations, TLS handshakes. */
    BATCH(Calls.SCHED_BATCH, 0),

    /** Does work that the node serves without, such as the JIT warm-up and C2. It gets a quarter of a contended core. */
    BACKGROUND(Calls.SCHED_BATCH, 5);

    /** For how long any of them may have a core at a time, where others want it: the shortest that Linux grants. */
    private static final long SLICE_NANOS = 100_000;
    private static final int NICE_MOST = 19;

    /** As the thread ID of a system call. */
    private static final long CALLING_THREAD = 0;

    // struct sched_attr, in its first version
    private static final int ATTRIBUTES_BYTES = 48;
    private static final int POLICY_AT = 4;
    private static final int FLAGS_AT = 8;
    private static final int NICE_AT = 16;
    private static final int SLICE_AT = 24;

    private final int policy;
    private final int behind;

    /**
     * @param policy SCHED_OTHER, or SCHED_BATCH: a thread that wakes up does not interrupt another
     * @param behind by how much the share is smaller than the process's own, in steps of "nice"
     */
    ThreadPriority(int policy, int behind) {
        this.policy = policy;
        this.behind = behind;
    }

    /** Gives this priority to the thread that calls, once. */
    public void take() {
        give(CALLING_THREAD);
    }

    /** Gives this priority to the present threads of the process whose names begin with the prefix, including the JVM's own threads. */
    public void giveToThreads(String namePrefix) {
        File[] threads = new File("/proc/self/task").listFiles();
        if (threads == null) {
            return;
        }
        for (File thread : threads) {
            try {
                if (Files.readString(thread.toPath().resolve("comm")).startsWith(namePrefix)) {
                    give(Long.parseLong(thread.getName()));
                }
            } catch (IOException _) {
                // the thread has ended
            }
        }
    }

    private void give(long threadId) {
        Calls calls = Calls.THIS_SYSTEM;
        if (calls == null) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment attributes = arena.allocate(ATTRIBUTES_BYTES, Long.BYTES);
            if (!calls.read(threadId, attributes) || attributes.get(ValueLayout.JAVA_INT, POLICY_AT) != Calls.SCHED_OTHER) {
                return;   // who started this process has chosen for it
            }
            int nice = attributes.get(ValueLayout.JAVA_INT, NICE_AT);
            attributes.set(ValueLayout.JAVA_INT, POLICY_AT, policy);
            attributes.set(ValueLayout.JAVA_LONG, FLAGS_AT, 0);
            attributes.set(ValueLayout.JAVA_INT, NICE_AT, Math.min(NICE_MOST, nice + behind));
            attributes.set(ValueLayout.JAVA_LONG, SLICE_AT, SLICE_NANOS);
            calls.write(threadId, attributes);
        }
    }

    /** Threads that have this priority when they begin; names as {@link Thread.Builder#name(String, long)} makes them. */
    public ThreadFactory factory(Thread.Builder builder) {
        ThreadFactory threads = builder.factory();
        return task -> threads.newThread(() -> {
            take();
            task.run();
        });
    }

    /** The two system calls, which not every libc has a function for. */
    private record Calls(MethodHandle syscall, long read, long write) {

        private static final int SCHED_OTHER = 0;
        private static final int SCHED_BATCH = 3;
        private static final Calls THIS_SYSTEM = find();

        private static Calls find() {
            if (!System.getProperty("os.name").equals("Linux")) {
                return null;
            }
            return switch (System.getProperty("os.arch")) {
                case "amd64" -> new Calls(link(), 315, 314);
                case "aarch64" -> new Calls(link(), 275, 274);
                default -> null;
            };
        }

        private static MethodHandle link() {
            return SystemCalls.find("syscall").orElseThrow();
        }

        private boolean read(long threadId, MemorySegment attributes) {
            return call(read, threadId, attributes, ATTRIBUTES_BYTES);
        }

        private void write(long threadId, MemorySegment attributes) {
            call(write, threadId, attributes, 0);
        }

        private boolean call(long number, long threadId, MemorySegment attributes, int last) {
            try {
                return (long) syscall.invokeExact(number, threadId, attributes.address(), last, 0, 0L) == 0;
            } catch (Throwable failure) {
                throw new IllegalStateException("a system call failed in an unknown way", failure);
            }
        }
    }
}
