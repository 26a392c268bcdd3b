package io.granary.slots.memory;

import org.jspecify.annotations.Nullable;

/**
 * Decides on the large allocations of a running command. Allocators are far from any object of their node, so the thread carries the gate.
 * A thread without a gate allocates freely.
 */
public abstract class AllocationGate {

    /** A smaller allocation does not ask. */
    public static final long LARGE_BYTES = 1 << 20;

    private static final ScopedValue<Holder> OF_THREAD = ScopedValue.newInstance();

    /** It is bound once for a thread, because a binding for each batch of requests would create objects. */
    private static final class Holder {
        @Nullable AllocationGate gate;
    }

    /** What the memory is for. */
    public enum Use { DATA, BUFFER, JAVA_HEAP }

    /** Whether a command of a client is running. */
    protected abstract boolean isActive();

    /** Whether the allocation has to fail. */
    public abstract boolean refuses(Use use, long bytes);

    /** Collects garbage if so many further bytes of the Java heap exceed the memory limit. Returns whether they did. */
    public boolean reclaimFor(long bytes) {
        return false;
    }

    /** Returns a task in which gates can be installed. Any other thread ignores them. */
    public static Runnable enabledIn(Runnable task) {
        return () -> ScopedValue.where(OF_THREAD, new Holder()).run(task);
    }

    /** Sets the gate of this thread. Returns the previous one, which the caller installs again afterwards. */
    public static @Nullable AllocationGate install(@Nullable AllocationGate gate) {
        if (!OF_THREAD.isBound()) {
            return null;
        }
        Holder holder = OF_THREAD.get();
        AllocationGate previous = holder.gate;
        holder.gate = gate;
        return previous;
    }

    /** The gate of the command that this thread runs for a client, if any. */
    public static @Nullable AllocationGate active() {
        AllocationGate gate = OF_THREAD.isBound() ? OF_THREAD.get().gate : null;
        return gate != null && gate.isActive() ? gate : null;
    }

    /** Throws a {@link MemoryExhaustedException} if the gate of this thread refuses an allocation. */
    public static void require(Use use, long bytes) {
        AllocationGate gate = bytes < LARGE_BYTES ? null : active();
        if (gate != null && gate.refuses(use, bytes)) {
            throw new MemoryExhaustedException("no room for " + bytes + " bytes within memory-limit");
        }
    }
}
