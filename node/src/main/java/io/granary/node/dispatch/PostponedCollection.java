package io.granary.node.dispatch;

import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the full GC that a command needs out of its slot's lock. The command fails without a change or a reply, the
 * event loop releases its locks and collects, and the command runs once more. Only that attempt can get an OOM error.
 *
 * <p>Work that cannot start again collects in place. A transaction or script may have written, and a script or search
 * would create the same garbage again.
 */
final class PostponedCollection {

    private final NodeCall call;
    private @Nullable Runnable pending;
    private boolean collected;

    PostponedCollection(NodeCall call) {
        this.call = call;
    }

    /** See {@link io.granary.slots.memory.AllocationGate#collect}. */
    void request(Runnable collection) {
        if (!canStartAgain()) {
            collection.run();
        } else if (!collected) {
            pending = collection;
            throw new MemoryExhaustedException("the Java heap has to be collected first");
        }
    }

    private boolean canStartAgain() {
        Command<?> command = call.lockingCommand();
        if (command == null || command.group() == Group.SCRIPTING || command.group() == Group.SEARCH || call.changes() > 0) {
            return false;
        }
        for (SlotStore store : call.keyspace().stores(call.store().slot())) {
            // The memory may be for an index, which is updated in the middle of any write or expiry.
            if (store.follower() != null) {
                return false;
            }
        }
        return true;
    }

    /** Ends a command that has failed for a collection, so that it gets no error. */
    void endStepIfPending() {
        if (pending != null && call.changes() == 0) {
            throw new StepEndedException(pending);
        }
    }

    void endUnit() {
        pending = null;
    }

    /** Collects, and returns the result of the second attempt. The caller holds no lock. */
    boolean retryAfter(Runnable collection, BooleanSupplier attempt) {
        collection.run();
        collected = true;
        try {
            return attempt.getAsBoolean();
        } finally {
            collected = false;
        }
    }
}
