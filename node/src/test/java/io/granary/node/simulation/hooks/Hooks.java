package io.granary.node.simulation.hooks;

import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * What the rewritten classes call. The JVM uses this class from its first instructions on, so the class has no initialiser.
 * All virtual threads of that JVM are simulated; its other threads keep the real time.
 */
public abstract class Hooks {

    /** Null between two plays. */
    private static Hooks play;

    protected Hooks() {}

    /** The monotonic clock of the running thread's host. */
    protected abstract long hostNanos();

    /** The Unix time of the running thread's host. */
    protected abstract long hostUnixNanos();

    /** The chance of the simulated programs. */
    protected abstract RandomGenerator chance();

    /** An unstarted thread on the running thread's host. */
    protected abstract Thread thread(String name, Runnable task);

    protected abstract Future<?> timer(Runnable task, long hostNanos);

    /** Waits as long as a disk needs for a sync. */
    protected abstract void awaitDisk();

    public static void install(Hooks hooks) {
        play = hooks;
    }

    public static boolean isSimulated() {
        return play != null && Thread.currentThread().isVirtual();
    }

    public static long nanoTime() {
        return isSimulated() ? play.hostNanos() : System.nanoTime();
    }

    public static long currentTimeMillis() {
        return isSimulated() ? TimeUnit.NANOSECONDS.toMillis(play.hostUnixNanos()) : System.currentTimeMillis();
    }

    public static Instant currentInstant() {
        return Instant.ofEpochSecond(0, play.hostUnixNanos());
    }

    public static long nextSeed() {
        return play.chance().nextLong();
    }

    public static void nextBytes(byte[] bytes) {
        play.chance().nextBytes(bytes);
    }

    public static Thread newVirtualThread(Executor scheduler, String name, int characteristics, Runnable task) {
        return play.thread(name, task);
    }

    /** A simulated thread that does the work of an unstarted platform thread. */
    public static Thread standIn(Thread thread) {
        return !isSimulated() || thread == null || thread.isVirtual() ? thread : play.thread(thread.getName(), thread);
    }

    /** Refuses the start of a platform thread in a play. The JDK may start its own helpers, such as the thread of a cleaner. */
    public static void start(Thread thread) {
        if (isSimulated() && !thread.getClass().getName().startsWith("jdk.internal.")) {
            throw new IllegalStateException("a play cannot start the real thread ".concat(thread.getName()));
        }
    }

    /** The timeout of a thread that has just begun to wait. */
    public static Future<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return play.timer(task, unit.toNanos(delay));
    }

    public static <T> CompletableFuture<T> supplyAsync(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
    }

    public static CompletableFuture<Void> runAsync(Runnable task) {
        return CompletableFuture.runAsync(task, Thread::startVirtualThread);
    }

    public static void arrangeTimeout(long nanos, Runnable task) {
        play.timer(play.thread("timeout", task)::start, nanos);
    }

    public static void force() {
        if (isSimulated()) {
            play.awaitDisk();
        }
    }

    /** Replaces the identity hash of a class, which is the same for all objects in this JVM. */
    public static int hashOfClass(Object type) {
        return ((Class<?>) type).getName().hashCode();
    }
}
