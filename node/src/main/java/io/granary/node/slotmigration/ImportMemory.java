package io.granary.node.slotmigration;

import io.granary.node.condition.KeyRemover;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryClaim;
import io.granary.node.process.MemoryConsumer;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an import within the memory limits. A cache evicts its own keys for the import, as it does for the writes of clients. It cannot
 * evict the imported keys until it owns their slots. Only the event loop of the import uses this class.
 */
final class ImportMemory implements AutoCloseable {

    private final MemoryGuard guard;
    private final MemoryBudget budget;
    /** The claim for a long string, while it is open. */
    private @Nullable MemoryClaim claim;
    /** The latest claim that has ended, until a string gets its memory. */
    private @Nullable MemoryClaim ended;

    ImportMemory(MemoryGuard guard, MemoryBudget budget) {
        this.guard = guard;
        this.budget = budget;
    }

    /** Evicts keys for a moment if that is due. Returns whether the stream has to wait for more. No lock is held. */
    boolean waits() {
        if (claim != null) {
            if (claim.advance() != MemoryClaim.ENDED) {
                return true;
            }
            ended = claim;
            claim = null;
        }
        return guard.stallsWrites() || guard.postponesEviction() || (guard.isCache() && guard.tryRemoving(KeyRemover::enforceLimits));
    }

    /** Whether a cache would evict all its keys in vain for slots of this size. Other nodes lose nothing by trying. */
    boolean isFutile(long slotBytes) {
        return guard.isCache() && guard.request(slotBytes) == Grant.NEVER;
    }

    /** Whether so many bytes of records may be stored. No lock is held. */
    boolean admits(long bytes) {
        Grant grant = guard.request(bytes);
        return grant == Grant.NOW || (grant == Grant.LATER && (guard.refusal() == null || guard.stallsWrites()));
    }

    /** Decides on the memory of a long string while its slot is locked. After {@link Grant#LATER}, the stream {@link #waits} for it. */
    Grant allocate(long bytes) {
        Grant ofData = guard.request(bytes);
        if (ofData == Grant.NEVER || !guard.isCache()) {
            return ofData;
        }
        if (bytes <= MemoryBudget.SMALL_BYTES || budget.request(MemoryConsumer.REQUEST, bytes) == Grant.NOW) {
            ended = null;
            return Grant.NOW;
        }
        if (claim == null) {
            claim = budget.claims().open(bytes, 0, 0, Set.of(), ended);
        }
        return claim == null ? Grant.NEVER : Grant.LATER;
    }

    @Override
    public void close() {
        if (claim != null) {
            claim.abandon();
            claim = null;
        }
    }
}
