package io.granary.node.process;

/**
 * The kinds of consumers of a {@link MemoryBudget}, in the order in which a shortage stops them. Each kind has to leave some memory free.
 * That amount is given in quarters of the {@linkplain MemoryLimit#reserveBytes reserve}, so a kind with less than four may enter it.
 */
public enum MemoryConsumer {

    /** What the node can give up without an error: flushed keys, free pages, buffers that can spill, the pipeline of a slow reader. */
    SPARE(8, Reaction.WAIT),
    /** What a write or script expects to need. Its reply cannot be repeated, so it stays clear of the level of {@link #BACKLOG}. */
    WRITE(5, Reaction.EVICT),
    /** A large request, and all that it allocates while it can still fail without an effect. */
    REQUEST(4, Reaction.EVICT),
    /** Work that can be postponed or skipped, such as recompression, key tracking, or a second copy of the data in a full sync. */
    BACKGROUND(4, Reaction.WAIT),
    /** The bytes that wait for a slow client, replica, snapshot or slot migration. */
    BACKLOG(4, Reaction.FAIL),
    /** Search indexes. They may enter the reserve, so that backlogs give way to them. */
    INDEX(3, Reaction.WAIT),
    /** The dataset, its dictionaries, and changes from a primary, from a file, or for the replication log. These wait or spill. */
    DATA(2, Reaction.WAIT),
    /** Work that has to finish, above all a script or transaction after its first write. */
    ATOMIC(1, Reaction.FAIL),
    /** Memory without a claim: further connections, and large allocations that only the allocator sees. */
    UNCLAIMED(0, Reaction.FAIL);

    /** What a consumer does if its memory is not free. */
    enum Reaction {
        /** It waits, spills or shrinks, and no request fails. */
        WAIT,
        /** It waits for a {@link MemoryClaim} in a cache, and fails on any other node. */
        EVICT,
        /** It fails at once. */
        FAIL
    }

    final int freeQuarters;
    final Reaction reaction;

    MemoryConsumer(int freeQuarters, Reaction reaction) {
        this.freeQuarters = freeQuarters;
        this.reaction = reaction;
    }
}
