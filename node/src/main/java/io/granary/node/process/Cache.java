package io.granary.node.process;

import java.util.function.LongPredicate;

/** The keys that a node may evict for a {@link MemoryClaim}. From any thread. */
public interface Cache {

    /** The result of {@link #shrink}. */
    enum Progress {
        /** The step has evicted keys, or has turned freed memory into free pages. */
        MADE,
        /** Something else has to release memory first, or no key may be evicted at the moment. */
        BLOCKED,
        /** No key is left that may be evicted. */
        EXHAUSTED
    }

    /** Whether the node has a policy and a role that let it evict keys. */
    boolean evicts();

    /** An upper bound of the memory that {@link #shrink} can release. */
    long releasableBytes();

    /**
     * Works for about a millisecond to release memory to the system. The caller holds no lock of a slot.
     *
     * @param ownBytes the buffers of the claimant
     * @param spared tests the hash of a key that must stay
     * @param overdue whether the claim has been blocked for long
     */
    Progress shrink(long missingBytes, long ownBytes, LongPredicate spared, boolean overdue);
}
