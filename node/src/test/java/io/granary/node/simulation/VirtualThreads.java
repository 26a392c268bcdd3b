package io.granary.node.simulation;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.concurrent.Executor;

/** The private parts of the JDK's virtual threads that the scheduler needs. */
final class VirtualThreads {

    private static final MethodHandle CREATE;
    private static final MethodHandle STATE;
    private static final MethodHandle IS_LISTED;
    private static final MethodHandle SET_LISTED;
    private static final MethodHandle NEXT;
    private static final MethodHandle SET_NEXT;
    private static final MethodHandle TAKE_LIST;
    private static final MethodHandle UNBLOCK;
    private static final int BLOCKED;
    private static final int WAIT;
    private static final int TIMED_WAIT;

    static {
        try {
            Class<?> type = Class.forName("java.lang.VirtualThread");
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(type, MethodHandles.lookup());
            CREATE = lookup.findConstructor(type,
                    MethodType.methodType(void.class, Executor.class, String.class, int.class, Runnable.class));
            STATE = lookup.findGetter(type, "state", int.class);
            IS_LISTED = lookup.findGetter(type, "onWaitingList", boolean.class);
            SET_LISTED = lookup.findSetter(type, "onWaitingList", boolean.class);
            NEXT = lookup.findGetter(type, "next", type);
            SET_NEXT = lookup.findSetter(type, "next", type);
            TAKE_LIST = lookup.findStatic(type, "takeVirtualThreadListToUnblock", MethodType.methodType(type));
            UNBLOCK = lookup.findVirtual(type, "unblock", MethodType.methodType(void.class));
            BLOCKED = (int) lookup.findStaticVarHandle(type, "BLOCKED", int.class).get();
            WAIT = (int) lookup.findStaticVarHandle(type, "WAIT", int.class).get();
            TIMED_WAIT = (int) lookup.findStaticVarHandle(type, "TIMED_WAIT", int.class).get();
        } catch (ReflectiveOperationException absent) {
            throw Edits.missing("a part of VirtualThread (" + absent.getMessage() + ")");
        }
    }

    private VirtualThreads() {}

    /** An unstarted thread. Each time that it is ready, the executor gets the task that runs it until it waits. */
    static Thread create(Executor executor, String name, Runnable task) {
        try {
            return (Thread) CREATE.invoke(executor, name, 0, task);
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Whether a thread waits to enter a monitor. */
    static boolean isBlocked(Thread thread) {
        return state(thread) == BLOCKED;
    }

    /** Whether a thread waits to enter a monitor, or in {@code Object.wait}. */
    static boolean isAtMonitor(Thread thread) {
        int state = state(thread);
        return state == BLOCKED || state == WAIT || state == TIMED_WAIT;
    }

    private static int state(Thread thread) {
        try {
            return (int) STATE.invoke(thread);
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Whether the JVM has put a thread on its list of threads whose monitor has become free. */
    static boolean isListed(Thread thread) {
        try {
            return (boolean) IS_LISTED.invoke(thread);
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Moves the threads of that list into another one. Waits if there is none. */
    static void takeListed(List<Thread> into) {
        try {
            Thread thread = (Thread) TAKE_LIST.invoke();
            while (thread != null) {
                into.add(thread);
                Thread next = (Thread) NEXT.invoke(thread);
                SET_NEXT.invoke(thread, (Thread) null);
                SET_LISTED.invoke(thread, false);
                thread = next;
            }
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Makes a thread ready that was on that list. */
    static void unblock(Thread thread) {
        try {
            UNBLOCK.invoke(thread);
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }
}
