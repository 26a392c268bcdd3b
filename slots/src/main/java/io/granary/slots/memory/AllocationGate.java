package io.granary.slots.memory;

import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides on the large allocations of a running command. Allocators are far from any object of their node, so the thread carries the gate.
 * On a thread without a gate, an allocation is unclaimed: it fails if it is very large and would exceed the limit of the process. Work that
 * must never fail installs the {@link OpenGate}.
 */
public abstract class AllocationGate {

    /** A smaller allocation does not ask. */
    public static final long LARGE_BYTES = 1 << 20;

    /** The reserve covers a smaller allocation without a claim. */
    static final long UNCLAIMED_BYTES = 8 << 20;

    private static final ScopedValue<Holder> OF_THREAD = ScopedValue.newInstance();

    /** It is bound once for a thread, because a binding for each batch of requests would create objects. */
    private static final class Holder {
        final LongPredicate exceedsLimit;
        @Nullable AllocationGate gate;

        Holder(LongPredicate exceedsLimit) {
            this.exceedsLimit = exceedsLimit;
        }
    }

    /** What the memory is for. */
    public enum Use {
        DATA,
        BUFFER,
        JAVA_HEAP,
        /** A very large allocation that has passed as {@link #DATA} or {@link #BUFFER}, and was not spilled. */
        UNCLAIMED
    }

    /** Whether a command of a client is running. */
    protected abstract boolean isActive();

    /** Whether the allocation has to fail. */
    public abstract boolean refuses(Use use, long bytes);

    /** Collects garbage if so many further bytes of the Java heap exceed the memory limit. Returns whether they did. */
    public boolean reclaimFor(long bytes) {
        return false;
    }

    /** An empty spill for a long buffer that neither fits nor can be refused; null if the buffer has to be in memory. */
    protected @Nullable Spill spill(long bytes) {
        return null;
    }

    /** Returns a task in which gates can be installed. Any other thread ignores them. */
    public static Runnable enabledIn(Runnable task) {
        return enabledIn(_ -> false, task);
    }

    /** @param exceedsLimit tests the size of an unclaimed allocation */
    public static Runnable enabledIn(LongPredicate exceedsLimit, Runnable task) {
        return () -> ScopedValue.where(OF_THREAD, new Holder(exceedsLimit)).run(task);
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
            throw refusal(bytes);
        }
    }

    /**
     * The last check of each allocator, on any thread. Throws a {@link MemoryExhaustedException} instead of letting Linux kill the process.
     *
     * @param bytes the part of the allocation that is about to be written
     */
    public static void requireWithinLimit(long allocationBytes, long bytes) {
        GrowthWatch.beforeAllocation(bytes);
        if (allocationBytes < UNCLAIMED_BYTES || !OF_THREAD.isBound()) {
            return;
        }
        Holder holder = OF_THREAD.get();
        AllocationGate gate = holder.gate;
        if (gate == null ? holder.exceedsLimit.test(bytes) : (gate.isActive() && gate.refuses(Use.UNCLAIMED, bytes))) {
            throw refusal(bytes);
        }
    }

    private static MemoryExhaustedException refusal(long bytes) {
        return new MemoryExhaustedException("no room for " + bytes + " bytes within memory-limit");
    }
}
