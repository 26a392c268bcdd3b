package io.granary.node.dispatch;

import io.granary.node.condition.ActiveDefrag;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPart;
import io.granary.node.system.Clock;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SnapshotWalk;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Frees the memory that a script or transaction leaves behind when it moves data: deleted values, their old versions in a snapshot, and
 * fragmentation. Background threads usually do this, but they need the unit's locks or its event loop. It also runs on a replica and in a
 * replay, where no allocation is refused.
 */
final class UnitCleanup {

    private static final int FREEING_STEPS_MAX = 10_000;
    private static final long SNAPSHOT_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_NANOS = 20_000;

    private final Keyspace keyspace;
    private final MemoryBudget budget;
    private final ActiveDefrag defrag;
    private final Clock clock;
    /** The lowest size of the data's pages since the start of the unit, or since its last check. */
    private long leastPageBytes = Long.MAX_VALUE;
    /** Whether the unit has waited in vain for an aborted snapshot. */
    private boolean snapshotIsStuck;

    UnitCleanup(Keyspace keyspace, MemoryBudget budget, ActiveDefrag defrag, Clock clock) {
        this.keyspace = keyspace;
        this.budget = budget;
        this.defrag = defrag;
        this.clock = clock;
    }

    void endUnit() {
        snapshotIsStuck = false;
        leastPageBytes = Long.MAX_VALUE;
    }

    /** Runs between two commands, and may move any record. Only a unit that has taken many pages waits or compacts. */
    void beforeWrite(Command<?> command) {
        if (command.is(CommandFlag.DENYOOM) && keyspace.hasRemovedTrees() && budget.recount().stops(MemoryConsumer.REQUEST)) {
            freeRemoved();
        }
        long pageBytes = keyspace.memory().pageBytes();
        leastPageBytes = Math.min(leastPageBytes, pageBytes);
        if (pageBytes > leastPageBytes && pageBytes - leastPageBytes > toleratedBytes()) {
            if (budget.roomBytes() < 0) {
                shrinkSnapshot();
                freeRemoved();
                defrag.workInsideUnit(toleratedBytes(), leastPageBytes);
            }
            leastPageBytes = keyspace.memory().pageBytes();
        }
    }

    /**
     * Runs before each command of a stream or file. Their writer has freed its deleted values in between, but here they follow each other
     * without a pause. It moves no record.
     *
     * @param storedBytes the most that the command builds from other keys
     */
    void beforeReplayed(long storedBytes) {
        long pageBytes = keyspace.memory().pageBytes();
        leastPageBytes = Math.min(leastPageBytes, pageBytes);
        long expectedBytes = Math.max(storedBytes, pageBytes - leastPageBytes);
        if (expectedBytes > MemoryBudget.SMALL_BYTES) {
            if (keyspace.hasRemovedTrees() && budget.roomBytes() < expectedBytes) {
                freeRemoved();
            }
            leastPageBytes = keyspace.memory().pageBytes();
        }
    }

    /** Returns deleted values and free pages to the system. It moves no record, so it may run inside a command. */
    void releasePages() {
        freeRemoved();
        int steps = 0;
        while (steps < FREEING_STEPS_MAX && keyspace.memory().trim()) {
            steps++;
        }
    }

    private void freeRemoved() {
        for (int i = 0; i < FREEING_STEPS_MAX && keyspace.hasRemovedTrees() && keyspace.freeFlushed(); i++) {
            LockSupport.parkNanos(1);
        }
    }

    /** Lets a snapshot write its old values. If it is too slow, it is aborted, and gets help with freeing them. */
    private void shrinkSnapshot() {
        SnapshotWalk walk = keyspace.runningSnapshot();
        boolean aborted = snapshotIsStuck;
        long sinceNanos = clock.nanos();
        while (walk != null && budget.ledger().bytes(MemoryPart.SNAPSHOT) + walk.retainedStringBytes() > toleratedBytes()) {
            long nowNanos = clock.nanos();
            if (walk.help() && aborted) {
                sinceNanos = nowNanos;
                snapshotIsStuck = false;
            } else if (snapshotIsStuck || nowNanos - sinceNanos > SNAPSHOT_WAIT_NANOS) {
                if (aborted) {
                    snapshotIsStuck = true;
                    return;
                }
                walk.giveWay();
                aborted = true;
                sinceNanos = nowNanos;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private long toleratedBytes() {
        return Math.max(MemoryBudget.SMALL_BYTES, budget.limit().keptBytes() / 2);
    }
}
