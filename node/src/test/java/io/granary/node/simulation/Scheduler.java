package io.granary.node.simulation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The threads and the time of a play. One real thread, the carrier, picks a ready thread by chance and runs it until it waits: this is a
 * turn. If no thread is ready, the time jumps to the next timer.
 *
 * <p>Threads also change where they stall. A thread may stall when it reads a clock, writes a file or writes to a socket, as if the
 * operating system had taken its core. Most stalls take microseconds, and a few as long as on a busy machine.
 *
 * <p>With preemption, the thread of a node may also stall at each point that {@link SharedAccesses} finds. At its n-th visit in a play, a
 * point stalls the thread with the probability 1/sqrt(n). So rare events, such as a promotion, are interrupted at almost every step, while
 * the hot path stays fast.
 */
final class Scheduler {

    private static final long TURN_NANOS = 1_000;
    private static final long STEP_NANOS = 100;
    /** A thread that never waits gives way after so many steps. */
    private static final int STEPS_PER_TURN_MAX = 10_000;
    private static final List<Integer> STEPS_PER_STALL = List.of(30, 300, 3000);
    private static final int STALLS_PER_LONG_STALL = 300;
    private static final long LONG_STALL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SLOW_STEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(4);
    private static final long PLAY_NANOS_MAX = TimeUnit.MINUTES.toNanos(20);
    private static final long TURNS_MAX = 30_000_000;
    private static final int TIMERS_BEFORE_PURGE = 1024;

    private final RandomGenerator random;
    private final int stepsPerStall;
    /** See {@link Simulation#useFastMachines}. */
    boolean fastMachines;
    /** See {@link Simulation#preemptThreads}. */
    boolean preempts = Boolean.getBoolean("granary.preempt");
    /** How often the threads have passed each preemption point. */
    private int[] visits = {};
    private final List<SimulatedThread> alive = new ArrayList<>();
    private final List<SimulatedThread> ready = new ArrayList<>();
    /** Threads that would be ready if their hosts were not paused. */
    private final List<SimulatedThread> held = new ArrayList<>();
    private final List<SimulatedThread> atMonitors = new ArrayList<>();
    /** Threads whose monitors have become free in this turn. */
    private final List<Thread> released = new ArrayList<>();
    private final PriorityQueue<Timer> timers = new PriorityQueue<>();
    private int purgeAtTimers = TIMERS_BEFORE_PURGE;
    private SimulatedThread running;
    private long nowNanos;
    private long numbers;
    private int steps;
    private long hash;
    private Throwable failure;
    /** The watchdog reads this. */
    private volatile long turns;

    private record Timer(long dueNanos, long number, Runnable task) implements Comparable<Timer> {

        @Override
        public int compareTo(Timer other) {
            return dueNanos != other.dueNanos ? Long.compare(dueNanos, other.dueNanos) : Long.compare(number, other.number);
        }

        boolean isCancelled() {
            return task instanceof Future<?> future && future.isCancelled();
        }
    }

    private final class SimulatedThread implements Executor {

        private final long number = numbers++;
        private final Runnable task;
        private final Thread thread;
        private Host host;
        /** Runs the thread until it waits. Null before the start. */
        private Runnable continuation;
        /** How long the thread stays away after it has given way. */
        private long stallNanos;
        private boolean dropped;

        SimulatedThread(Host host, String name, Runnable task) {
            this.host = host;
            this.task = task;
            thread = VirtualThreads.create(this, name, task);
            thread.setUncaughtExceptionHandler((_, thrown) -> uncaught(thrown));
        }

        private void uncaught(Throwable thrown) {
            if (!host.isEnding() && failure == null) {
                failure = number == 0 ? thrown : new AssertionError("the thread " + this + " has ended with an exception", thrown);
            }
        }

        @Override
        public void execute(Runnable next) {
            if (continuation == null) {
                alive.add(this);
            }
            continuation = next;
            if (stallNanos > 0) {
                after(stallNanos, () -> ready.add(this));
            } else {
                ready.add(this);
            }
        }

        @Override
        public String toString() {
            return host.name() + " " + thread.getName();
        }
    }

    Scheduler(RandomGenerator random) {
        this.random = random;
        stepsPerStall = STEPS_PER_STALL.get(random.nextInt(STEPS_PER_STALL.size()));
    }

    // ---- the carrier ----

    /** Runs a thread, and all that it starts, until this thread ends. Returns what has gone wrong, or null. */
    Throwable run(Host host, Runnable task) {
        Thread main = new SimulatedThread(host, "main", task).thread;
        main.start();
        while (main.isAlive() && failure == null) {
            while (!timers.isEmpty() && timers.peek().dueNanos <= nowNanos) {
                timers.remove().task.run();
            }
            if (nowNanos > PLAY_NANOS_MAX || turns > TURNS_MAX || (ready.isEmpty() && timers.isEmpty())) {
                return new AssertionError("the play does not end; the file threads shows where it waits");
            } else if (ready.isEmpty()) {
                nowNanos = timers.peek().dueNanos;
            } else {
                pick(ready.remove(random.nextInt(ready.size())));
            }
        }
        return failure;
    }

    private void pick(SimulatedThread next) {
        if (next.dropped) {
            return;
        }
        if (next.host.isPaused()) {
            held.add(next);
            return;
        }
        running = next;
        turns++;
        steps = 0;
        nowNanos += TURN_NANOS;
        trace(next.number);
        atMonitors.remove(next);
        next.continuation.run();
        while (VirtualThreads.isBlocked(next.thread) && waitsForRealThread(next.thread)) {
            // how long this takes depends on the machine, so the turn goes on
            while (!released.remove(next.thread)) {
                VirtualThreads.takeListed(released);
            }
            VirtualThreads.unblock(next.thread);
            ready.remove(next);
            next.continuation.run();
        }
        if (!next.thread.isAlive()) {
            alive.remove(next);
        } else if (VirtualThreads.isAtMonitor(next.thread)) {
            atMonitors.add(next);
        }
        unblockReleased();
    }

    /** The threads of the garbage collector share the monitors of reference queues and cleaners with the play. */
    private static boolean waitsForRealThread(Thread thread) {
        String place = thread.getStackTrace()[0].getClassName();
        return place.startsWith("java.lang.ref.") || place.startsWith("jdk.internal.ref.") || place.startsWith("java.nio.BufferCleaner");
    }

    private void unblockReleased() {
        for (SimulatedThread waiting : atMonitors) {
            if (VirtualThreads.isListed(waiting.thread)) {
                VirtualThreads.takeListed(released);
            }
            if (released.remove(waiting.thread)) {
                VirtualThreads.unblock(waiting.thread);
            }
        }
        released.clear();
    }

    // ---- time ----

    /** The time since the beginning of the play. */
    long nowNanos() {
        return nowNanos;
    }

    /** Runs a task between two turns. The task must not wait. */
    void after(long delayNanos, Runnable task) {
        if (timers.size() >= purgeAtTimers) {
            timers.removeIf(Timer::isCancelled);
            purgeAtTimers = 2 * timers.size() + TIMERS_BEFORE_PURGE;
        }
        timers.add(new Timer(nowNanos + Math.min(delayNanos, 2 * PLAY_NANOS_MAX), numbers++, task));
    }

    /** As {@link #after}, for a task that may be cancelled. */
    Future<?> timeout(long delayNanos, Runnable task) {
        FutureTask<Void> timeout = new FutureTask<>(task, null);
        after(delayNanos, timeout);
        return timeout;
    }

    // ---- the running thread ----

    Host host() {
        return running.host;
    }

    /** The running thread, and the threads that it starts, belong to another host from now on. */
    void moveTo(Host host) {
        running.host = host;
    }

    Thread standsFor() {
        return running.task instanceof Thread original ? original : running.thread;
    }

    /** An unstarted thread on the host of the running one. */
    Thread newThread(String name, Runnable task) {
        return new SimulatedThread(running.host, name, task).thread;
    }

    /** Takes a little time, and sometimes lets other threads run. */
    void mayStall() {
        nowNanos += STEP_NANOS;
        if (random.nextInt(stepsPerStall) == 0) {
            boolean isLong = random.nextInt(STALLS_PER_LONG_STALL) == 0 && !fastMachines;
            stall(isLong ? random.nextLong(LONG_STALL_NANOS_MAX) : shortStallNanos());
        } else if (running.host.isSlow(running.number)) {
            stall(random.nextLong(SLOW_STEP_NANOS_MAX));
        } else if (++steps > STEPS_PER_TURN_MAX) {
            stall(0);
        }
    }

    /** Sometimes lets other threads run. The threads of tests are exempt, so that an oracle still sees all nodes at one instant. */
    void mayPreempt(int point) {
        if (running.host.isOfClients()) {
            return;
        }
        if (point >= visits.length) {
            visits = Arrays.copyOf(visits, 2 * point + 1);
        }
        double chance = random.nextDouble();
        if (chance * chance * ++visits[point] < 1) {
            stall(shortStallNanos());
        }
    }

    private long shortStallNanos() {
        return TURN_NANOS << random.nextInt(10);
    }

    /** Lets other threads run for some time. Unlike a sleep, this changes neither the permit of the thread nor its interrupt. */
    @SuppressWarnings("ThreadPriorityCheck") // this class is the scheduler
    void stall(long nanos) {
        SimulatedThread thread = running;
        thread.stallNanos = nanos;
        Thread.yield();
        thread.stallNanos = 0;
    }

    // ---- hosts ----

    /** A host is no longer paused. */
    void resumed() {
        ready.addAll(held);
        held.clear();
    }

    /** The threads of a host never run again. */
    void dropThreadsOf(Host host) {
        alive.stream().filter(each -> each.host == host).forEach(each -> each.dropped = true);
        alive.removeIf(each -> each.dropped);
        atMonitors.removeIf(each -> each.dropped);
    }

    // ---- what has happened ----

    /** Adds an event and its time to the hash of the play. */
    void trace(long event) {
        hash = Long.rotateLeft(hash * 0x9E37_79B9_7F4A_7C15L, 23) + event * 31 + nowNanos;
    }

    long hash() {
        return hash;
    }

    long turns() {
        return turns;
    }

    /** The stacks of all threads. */
    String stacks() {
        StringBuilder text = new StringBuilder();
        for (SimulatedThread each : List.copyOf(alive)) {
            text.append(each).append(each == running ? " (has had the last turn)\n" : "\n");
            for (StackTraceElement place : each.thread.getStackTrace()) {
                text.append("\tat ").append(place).append('\n');
            }
        }
        return text.toString();
    }
}
