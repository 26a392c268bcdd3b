package io.granary.node.process;

import io.granary.node.system.Clock;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets a cache evict keys for any consumer of memory. A consumer that the {@link MemoryBudget} would refuse releases its locks, waits for a
 * {@link MemoryClaim}, and tries again. From any thread.
 */
public final class MemoryClaims {

    private final MemoryBudget budget;
    private final Clock clock;
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicInteger open = new AtomicInteger();
    private volatile @Nullable Cache cache;

    MemoryClaims(MemoryBudget budget, Clock clock) {
        this.budget = budget;
        this.clock = clock;
    }

    public void evictFrom(Cache keys) {
        cache = keys;
    }

    /** Whether the node evicts keys for claims. Otherwise it refuses a consumer at once. */
    public boolean arePossible() {
        return cache() != null;
    }

    private @Nullable Cache cache() {
        Cache keys = cache;
        return keys != null && budget.isLimited() && keys.evicts() ? keys : null;
    }

    /** An upper bound of the memory that a claim can add to the {@linkplain MemoryBudget#roomBytes free memory}. */
    public long releasableBytes() {
        Cache keys = cache();
        return keys == null ? 0 : keys.releasableBytes();
    }

    /** The sum of all claims that have begun and not ended. */
    public long waitingBytes() {
        return waitingBytes.get();
    }

    /** Whether any consumer waits for a claim. */
    boolean areOpen() {
        return open.get() > 0;
    }

    void begun(long bytes) {
        waitingBytes.addAndGet(bytes);
    }

    void ended(long bytes) {
        waitingBytes.addAndGet(-bytes);
        open.decrementAndGet();
    }

    /**
     * Returns a claim, which the caller advances until it has ended; null if the consumer has to be refused.
     *
     * @param bytes the least amount of free memory that the consumer needs
     * @param boundBytes what the sizes of its keys could make it need
     * @param ownBytes the client buffers that it already holds
     * @param keys the hashes of the keys that it uses
     * @param previous the claim before its last attempt, if any
     */
    public @Nullable MemoryClaim open(long bytes, long boundBytes, long ownBytes, Set<Long> keys, @Nullable MemoryClaim previous) {
        Cache from = cache();
        if (from == null || (previous != null && previous.isLast())) {
            budget.report().noteRefusal();
            return null;
        }
        open.incrementAndGet();
        return new MemoryClaim(budget, from, clock, bytes, boundBytes, ownBytes, keys, previous);
    }

    /**
     * Waits until so many bytes are free, and evicts keys for them if the node is a cache. Returns false if they do not fit. For a
     * background thread that holds no lock of a slot.
     */
    public boolean await(long bytes) {
        // a claim collects garbage first, so it may succeed against the budget's expectation
        return isFree(bytes) || (newClaimant().await(bytes) && isFree(bytes));
    }

    private boolean isFree(long bytes) {
        return budget.request(MemoryConsumer.REQUEST, bytes) == Grant.NOW;
    }

    public Claimant newClaimant() {
        return new Claimant(this);
    }
}
