package io.granary.node.network;

import io.granary.node.metrics.Activity;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The periodic tasks of a node, all on one event loop. They have common turns, so that the node wakes up once for all of them.
 *
 * <p>A turn comes every {@value #TURN_MS} ms while the node works. A node without work rests for {@value #TURNS_OF_REST} turns at a
 * time, because a turn of an idle node finds no code or data in the caches, and costs ten times as much as otherwise. A rest ends with
 * the next request: a turn follows it at once, while the event loop is awake. No rest begins while a task is urgent
 * ({@link #urgentWhile}), or after requests in two turns in succession.
 */
final class PeriodicTasks {

    static final long TURN_MS = 100;
    private static final int TURNS_OF_REST = 10;
    static final long REST_MS = TURNS_OF_REST * TURN_MS;

    private final EventLoop loop;
    private final Activity activity;
    private final Consumer<Runnable> runner;
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final List<BooleanSupplier> urgencies = new CopyOnWriteArrayList<>();
    /** How many turns have been due since the start. */
    private long turns;
    /** How many turns lie between the last one and the next. */
    private int step;
    private @Nullable ScheduledFuture<?> next;
    private volatile boolean resting;

    private static final class Task {
        private final long period;
        private final Runnable work;
        private long last;

        Task(long period, Runnable work) {
            this.period = period;
            this.work = work;
        }
    }

    /** @param runner runs each task */
    PeriodicTasks(EventLoop loop, Activity activity, Consumer<Runnable> runner) {
        this.loop = loop;
        this.activity = activity;
        this.runner = runner;
    }

    void start() {
        activity.onFirst(this::wakeLoop);
        loop.execute(() -> schedule(TURN_MS, 1));
    }

    /** Adds a task that runs once in so many milliseconds, a multiple of {@link #TURN_MS}. During a rest, it may run later. */
    void add(long periodMs, Runnable task) {
        tasks.add(new Task(periodMs / TURN_MS, task));
    }

    /** Lets no rest begin while the condition holds. It is checked in each turn. */
    void urgentWhile(BooleanSupplier condition) {
        urgencies.add(condition);
    }

    /** Ends a rest, also one that the current turn is about to begin. From any thread. */
    void wake() {
        activity.note();
    }

    private void wakeLoop() {
        if (resting) {
            loop.execute(this::endRest);
        }
    }

    private void schedule(long delayMs, int turnsLater) {
        step = turnsLater;
        next = loop.schedule(this::turn, delayMs, TimeUnit.MILLISECONDS);
    }

    private void turn() {
        turns += step;
        resting = false;
        boolean working = activity.isSeen() && step == 1;
        activity.forget();
        boolean rests = false;
        try {
            for (Task task : tasks) {
                // after a rest another one may follow, so no task waits for its time
                if (turns - task.last >= task.period || (step > 1 && task.period <= TURNS_OF_REST)) {
                    task.last = turns;
                    runner.accept(task.work);
                }
            }
            rests = !working && urgencies.stream().noneMatch(BooleanSupplier::getAsBoolean);
        } finally {
            schedule(rests ? REST_MS : TURN_MS, rests ? TURNS_OF_REST : 1);
        }
        resting = rests;
        // the order matters: a request that has not seen the rest is seen here
        if (rests && activity.isSeen()) {
            endRest();
        }
    }

    /** Runs the next turn now, or one period after the last one if that is later. */
    private void endRest() {
        ScheduledFuture<?> late = next;
        if (!resting || late == null) {
            return;
        }
        resting = false;
        long restedMs = REST_MS - late.getDelay(TimeUnit.MILLISECONDS);
        if (!late.cancel(false)) {
            return;
        }
        if (restedMs < TURN_MS) {
            schedule(TURN_MS - restedMs, 1);
        } else {
            step = (int) Math.min(TURNS_OF_REST, Math.round((double) restedMs / TURN_MS));
            turn();
        }
    }
}
