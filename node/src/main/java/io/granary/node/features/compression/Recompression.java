package io.granary.node.features.compression;

import io.granary.node.condition.GroupFigures;
import io.granary.node.condition.KeyRemover;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.features.compression.ValueCompression.Services;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the open values that have become idle, and brings stored values to the state of their slots. It runs in short slices on the
 * event loop of the housekeeping: a background thread could lose its core while it holds the lock of a slot.
 *
 * <p>While the walk enlarges the data, each step first checks the limits. At a limit, the walk evicts keys or waits. A primary returns to
 * the former dictionary if that wait lasts, or if a new dictionary turns out to be worse. Its copies follow.
 */
final class Recompression {

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PAUSE_MS = 2;
    /** For so long, evictions may try to free memory for the walk. */
    private static final long LIMIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** For so long, buffers and compaction may try to end a shortage of the process. */
    private static final long SHORTAGE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** The part of its data that a full cache evicts for a dictionary that has to replace a better one. */
    private static final int EVICTED_DIVISOR = 8;
    private static final int GROUP_DIVISOR = 8;

    private final Keyspace keyspace;
    private final Compression compression;
    private final SlotStates states;
    private final Trainer trainer;
    private final Services services;
    private final NodeCondition condition;
    private final MemoryGuard memory;
    private final Clock clock;
    private boolean scheduled;
    private volatile boolean lacksMemory;
    /** When the walk was last within the limits. */
    private long fittedNanos;

    Recompression(Keyspace keyspace, SlotStates states, Trainer trainer, Services services) {
        this.keyspace = keyspace;
        this.compression = keyspace.compression();
        this.states = states;
        this.trainer = trainer;
        this.services = services;
        this.condition = services.condition();
        this.memory = services.memory();
        this.clock = services.clock();
    }

    void tick() {
        // others may take the free memory before the next tick, so the reserve has to cover the growth until then
        compression.reopenedBytesMax(!compression.isOn() || condition.loading() || isShortOfMemory() ? 0 : reopenedBytesMax(),
                condition.budget().limit().keptBytes());
        if (!scheduled && (compression.isWalking() || compression.openBytes() > 0)) {
            run();
        }
    }

    /** Open values count in their memory groups, which evict for them. */
    private long reopenedBytesMax() {
        long bytes = ReopenedBudget.bytes(compression.reopenedBytes(), keyspace.usedMemory(), memory.headroomBytes(), memory.canEvict());
        return memory.groups().figures().stream().mapToLong(GroupFigures::limitBytes).filter(limit -> limit > 0)
                .map(limit -> limit / GROUP_DIVISOR).reduce(bytes, Math::min);
    }

    /** Whether the walk waits for memory. From any thread. */
    boolean lacksMemory() {
        return lacksMemory && compression.isWalking();
    }

    private void run() {
        scheduled = false;
        try {
            scheduled = !condition.halted() && slice();
        } catch (HeldLongException _) {
            // a script is busy; the next tick goes on
        } catch (RuntimeException | Error fault) {
            services.faults().fatal("compression", fault);
        }
        if (scheduled) {
            services.loops().get().after(PAUSE_MS, this::run);
        }
    }

    /** Returns whether work is left that need not wait for the next tick. */
    private boolean slice() {
        long end = clock.nanos() + SLICE_NANOS;
        BooleanSupplier outOfTime = () -> clock.nanos() - end >= 0;
        boolean more = compression.closeIdle(clock.unixMs(), outOfTime);
        while (compression.isWalking()) {
            if (!mayStep()) {
                return more;
            }
            if (!compression.walk() || outOfTime.getAsBoolean()) {
                return true;
            }
        }
        return more;
    }

    private boolean mayStep() {
        boolean grows = compression.isGrowing();
        if (grows && isWorse() && states.canRevert()) {
            revert("the new dictionary has enlarged the data by " + HumanBytes.of(compression.grownBytes()));
            return false;
        }
        if (grows && exceededLimit() != null) {
            memory.tryRemoving(KeyRemover::enforceLimits);
        }
        String limit = grows ? exceededLimit() : null;
        lacksMemory = limit != null || (grows && isShortOfMemory());
        if (!lacksMemory) {
            fittedNanos = clock.nanos();
        } else if (clock.nanos() - fittedNanos >= (limit == null ? SHORTAGE_TIMEOUT_NANOS : LIMIT_TIMEOUT_NANOS) && states.canRevert()) {
            revert("the converted values exceed the limit of " + (limit == null ? "the process" : limit) + ". Raise it, or delete keys");
        }
        return !lacksMemory;
    }

    /** Whether a new dictionary costs too much. One that was not chosen for its gain may take half of the free memory. */
    private boolean isWorse() {
        long tolerated = trainer.expectsGain() ? 0
                : Math.max(memory.headroomBytes(), memory.canEvict() ? keyspace.usedMemory() / EVICTED_DIVISOR : 0);
        return compression.isOn() && compression.grownBytes() > Math.max(0, tolerated);
    }

    /** The owner of a limit that the data exceed, or null. A copy ignores its memory groups, as it does for writes. */
    private @Nullable String exceededLimit() {
        if (memory.missingBytes(0) > 0) {
            return "this node";
        }
        return condition.replica() || condition.isInactiveSite() ? null : memory.groups().figures().stream()
                .filter(group -> group.limitBytes() > 0 && group.bytes() > group.limitBytes())
                .map(group -> "the memory group " + group.name()).findFirst().orElse(null);
    }

    private boolean isShortOfMemory() {
        return condition.budget().recount().stops(MemoryConsumer.BACKGROUND);
    }

    private void revert(String reason) {
        boolean wasOn = compression.isOn();
        if (states.revert(reason) && wasOn) {
            trainer.reverted(reason);
        }
    }
}
