package io.granary.slots.keyspace;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The lock of a stripe of slots. It is re-entrant, and cheap without contention. With contention a thread spins for a moment and
 * then parks.
 *
 * <p>The owner's thread id is the whole state. To take the lock costs one compare-and-set. To release it costs one store and one
 * read of the number of parked threads. No fence orders this store and this read, because a fence would cost as much as the
 * compare-and-set. So a thread that is about to park may miss the release, and the releasing thread may miss the parked thread.
 * For this reason no thread parks for longer than {@link #PARK_NANOS}. The lost wake-up needs a race of nanoseconds and costs no
 * more than this time. A running thread may take the lock before a thread that was woken. Commands are short, and a convoy of
 * waiting threads would cost more than the unfairness.
 *
 * <p>An event loop must not wait for a long command, because all its clients would wait, too. It asks for the lock with
 * {@link #lockUnlessBusy}. If this fails, {@link #whenFree} tells the event loop when to try again.
 */
public final class StripeLock {

    private static final int SPINS = 200;
    private static final int YIELDS = 4;
    private static final long PARK_NANOS = 100_000;

    /** The longest wait of {@link #lockUnlessBusy}. Usual commands take far less time. */
    private static final long BUSY_NANOS = 200_000;

    /** The owner of a lock between two threads. */
    private static final long NO_THREAD = -1;

    private static final VarHandle OWNER;
    private static final VarHandle PARKED;
    private static final VarHandle HOLD;

    static {
        try {
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            OWNER = lookup.findVarHandle(StripeLock.class, "owner", long.class);
            PARKED = lookup.findVarHandle(StripeLock.class, "parked", int.class);
            HOLD = lookup.findVarHandle(StripeLock.class, "hold", LongHold.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /** Lies before the other fields, as {@link #lastField} lies behind them. See {@link #prefetch}. */
    private long firstField;

    /** The id of the thread that holds the lock, 0 while it is free. */
    private long owner;

    /**
     * Reads that found their key, and reads that did not. The counters lie beside the owner, in a cache line that a reader needs
     * anyway. With many event loops, fetching another line from a core that has written it costs as much as the whole GET.
     */
    private long hits;
    private long misses;

    /** How many more times the owner has taken the lock after the first time. */
    private int depth;

    /** The script that holds the lock for long, or null. Written by the owner. */
    private @Nullable LongHold hold;

    /** Set while the owner has views of compressed values, or has edited such values. */
    private @Nullable OpenValues unsettled;

    /** The number of threads in {@link #queue} and of tasks in {@link #tasks}. */
    private int parked;

    private int lastField;

    private final Queue<Thread> queue = new ConcurrentLinkedQueue<>();

    /** The tasks to run when the lock becomes free. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /**
     * Keys of the stripe that have changed and that clients wait for. They are in the order of their changes. Guarded by this
     * lock.
     */
    private final SequencedSet<ReadyKey> ready = new LinkedHashSet<>();
    /** Whether there are such keys. Each command asks, and the set is rarely in the processor's cache. */
    private boolean anyReady;

    /**
     * Loads the lock into the processor's cache before this thread takes it. If another core has used the lock, that takes longer than
     * most commands. The processor writes without waiting, so it loads the locks of many commands at the same time. To take a lock, it
     * has to wait.
     */
    public void prefetch() {
        firstField = 0;
        // References are stored after all other fields, possibly in a further cache line.
        lastField = unsettled == null ? 0 : 1;
    }

    /** @throws HeldLongException if a script holds the lock for long and this thread must not wait */
    public void lock() {
        long me = Thread.currentThread().threadId();
        if (!OWNER.compareAndSet(this, 0L, me)) {
            if ((long) OWNER.getOpaque(this) == me) {
                enterAgain();
            } else {
                await(me, true, Long.MAX_VALUE);
            }
        }
    }

    /**
     * As {@link #lock}, but gives up if the lock does not become free within a fraction of a millisecond. If other event loops
     * already wait in {@link #whenFree}, it gives up at once. Returns whether this thread holds the lock.
     */
    public boolean lockUnlessBusy() {
        long me = Thread.currentThread().threadId();
        if (tryLock()) {
            return true;
        }
        if ((long) OWNER.getOpaque(this) == me) {
            enterAgain();
            return true;
        }
        if (tasks.isEmpty()) {
            return await(me, true, BUSY_NANOS);
        }
        LongHold now = (LongHold) HOLD.getAcquire(this);
        if (now != null) {
            now.requirePatience();
        }
        return false;
    }

    /** As {@link #lock}, but gives up when a condition holds. Returns whether this thread holds the lock. */
    boolean lockUnless(BooleanSupplier unneeded) {
        long me = Thread.currentThread().threadId();
        if ((long) OWNER.getOpaque(this) == me) {
            enterAgain();
            return true;
        }
        boolean locked = await(me, true, BUSY_NANOS);
        while (!locked && !unneeded.getAsBoolean()) {
            // it parks twice, because an interrupted thread returns from the first time at once
            locked = park(me, true, 2 * PARK_NANOS);
        }
        return locked;
    }

    /** As {@link #tryLock}, but waits for a fraction of a millisecond. For work that can be done later. */
    public boolean tryLockBriefly() {
        return tryLock() || (long) OWNER.getOpaque(this) != Thread.currentThread().threadId() && tasks.isEmpty()
                && await(Thread.currentThread().threadId(), false, BUSY_NANOS);
    }

    /**
     * Adds a task that runs soon after the lock becomes free, on any thread. A release at the same moment may miss the task, as
     * it may miss a parked thread. So the caller must also call {@link #runTasks} a moment later.
     */
    public void whenFree(Runnable task) {
        tasks.add(task);
        PARKED.getAndAdd(this, 1);
    }

    /** Runs the tasks that wait for the lock, if the lock is free or a script holds it for long. */
    public void runTasks() {
        if ((long) OWNER.getOpaque(this) != 0 && !isHeldLong()) {
            return;
        }
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            PARKED.getAndAdd(this, -1);
            task.run();
        }
    }

    private void enterAgain() {
        if (hold != null && !hold.isRunning()) {
            hold.requirePatience();
            throw new IllegalStateException("a thread waits for itself");
        }
        depth++;
    }

    public boolean tryLock() {
        long me = Thread.currentThread().threadId();
        if (OWNER.compareAndSet(this, 0L, me)) {
            return true;
        }
        if (heldByCurrentThread()) {
            depth++;
            return true;
        }
        return false;
    }

    /** Waits for the lock for a fraction of a millisecond, unless a script holds it for long. For threads that also hold other locks. */
    public boolean lockSoon() {
        return tryLock() || (long) OWNER.getOpaque(this) != Thread.currentThread().threadId()
                && await(Thread.currentThread().threadId(), false, BUSY_NANOS);
    }

    /**
     * Waits while a script holds the lock for long.
     *
     * @throws HeldLongException if this thread must not wait
     */
    public void awaitEndOfHold() {
        LongHold now = (LongHold) HOLD.getAcquire(this);
        while (now != null) {
            now.requirePatience();
            LockSupport.parkNanos(this, PARK_NANOS);
            now = (LongHold) HOLD.getAcquire(this);
        }
    }

    /** Records that a script will hold the lock for long, until this thread releases it. This thread holds the lock. */
    void holdLong(LongHold holder) {
        HOLD.setRelease(this, holder);
        // The waiting threads have to learn that a script holds the lock.
        runTasks();
    }

    /**
     * Waits until the present owner has released the lock. This is as good as taking and releasing it, for a thread that has written a
     * volatile field before: the next owner sees the new value, and this thread sees what all earlier owners have done.
     *
     * @throws HeldLongException if a script holds the lock for long and this thread must not wait
     */
    public void pass() {
        if ((long) OWNER.getVolatile(this) != 0) {
            lock();
            unlock();
        }
    }

    /** Whether a script holds the lock for long. */
    public boolean isHeldLong() {
        return HOLD.getAcquire(this) != null;
    }

    private boolean take(long me) {
        return (long) OWNER.getOpaque(this) == 0 && OWNER.compareAndSet(this, 0L, me);
    }

    /**
     * Waits for the lock. Returns false after the timeout. Unless {@code patient} is true, it also returns false if a script
     * holds the lock for long.
     */
    private boolean await(long me, boolean patient, long nanos) {
        for (int i = 0; i < SPINS; i++) {
            if (take(me)) {
                return true;
            }
            Thread.onSpinWait();
        }
        for (int i = 0; i < YIELDS; i++) {
            if (take(me)) {
                return true;
            }
            Thread.yield();
        }
        return park(me, patient, nanos);
    }

    private boolean park(long me, boolean patient, long nanos) {
        Thread thread = Thread.currentThread();
        boolean interrupted = false;
        long left = nanos;
        queue.add(thread);
        PARKED.getAndAdd(this, 1);
        try {
            while (!take(me)) {
                LongHold now = (LongHold) HOLD.getAcquire(this);
                if (now != null && !patient || left <= 0) {
                    return false;
                }
                left -= PARK_NANOS;
                if (now != null) {
                    now.requirePatience();
                }
                LockSupport.parkNanos(this, PARK_NANOS);
                interrupted |= Thread.interrupted();
            }
            return true;
        } finally {
            PARKED.getAndAdd(this, -1);
            queue.remove(thread);
            if (interrupted) {
                thread.interrupt();
            }
        }
    }

    /**
     * Makes this thread the owner, without a moment in which the lock is free. The last owner has taken the lock once, has agreed, and does
     * not use it any more.
     */
    public void takeOver() {
        OWNER.setRelease(this, Thread.currentThread().threadId());
    }

    /** Gives the lock up without freeing it. Another thread will {@link #takeOver}. */
    public void passOn() {
        OWNER.setRelease(this, NO_THREAD);
    }

    public void unlock() {
        if (!heldByCurrentThread()) {
            throw new IllegalMonitorStateException("not the owner of this stripe");
        }
        if (depth > 0) {
            depth--;
            return;
        }
        try {
            settle();
        } finally {
            release();
        }
    }

    /**
     * Ends the views of compressed values, and compresses the open values beyond their budget. The release of the lock does the same. An
     * owner that runs many commands calls this method between them, when it holds no address of the stripe.
     */
    public void settle() {
        OpenValues values = unsettled;
        if (values != null && heldByCurrentThread()) {
            values.settle();
            unsettled = null;
        }
    }

    void settleLater(OpenValues values) {
        unsettled = values;
    }

    private void release() {
        if (hold != null) {
            HOLD.setRelease(this, null);
        }
        OWNER.setRelease(this, 0L);
        if ((int) PARKED.getOpaque(this) != 0) {
            wakeOthers();
        }
    }

    private void wakeOthers() {
        Thread waiting = queue.peek();
        if (waiting != null) {
            LockSupport.unpark(waiting);
        }
        runTasks();
    }

    /** Counts a read that found its key. The caller holds the lock, also for the following methods. */
    void countHit() {
        hits++;
    }

    void countMiss() {
        misses++;
    }

    /** Reads that found their key. Without the lock, the result may miss the last few. */
    long hits() {
        return hits;
    }

    long misses() {
        return misses;
    }

    /** Adds a key that has changed and that clients wait for. */
    void ready(ReadyKey key) {
        ready.add(key);
        anyReady = true;
    }

    /** Whether any key has changed that clients wait for. */
    public boolean hasReadyKeys() {
        return anyReady;
    }

    /** Removes and returns the first key that has changed and that clients wait for. */
    public ReadyKey nextReadyKey() {
        anyReady = ready.size() > 1;
        return ready.removeFirst();
    }

    /** Whether the running code holds the lock. This is false for other work on the thread of a script that runs too long. */
    public boolean heldByCurrentThread() {
        return (long) OWNER.getOpaque(this) == Thread.currentThread().threadId() && (hold == null || hold.isRunning());
    }
}
