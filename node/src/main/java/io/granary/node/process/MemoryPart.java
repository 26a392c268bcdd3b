package io.granary.node.process;

/** The parts of a {@link MemoryBudget} that the node counts. */
public enum MemoryPart {

    /** Records, tables and indexes: what {@code maxmemory} limits. */
    DATA,
    /** The unused parts of the pages of the data, and free pages that the system has not got back yet. */
    GAPS,
    /** The keys that an undo can bring back. */
    FLUSHED,
    /** Old values that a running snapshot still needs. */
    SNAPSHOT,
    /** The replication log, as far as it is in memory. */
    LOG,
    /** Records and changes that wait for the target of a slot move. */
    MOVES,
    /** Subscriptions, tracking prefixes, and watched or awaited keys. New ones are refused if there is no room. */
    TABLES,
    /** Requests, transactions and replies. */
    CLIENTS;

    /** Whether the node can give this part up without the loss of a key or a subscription. */
    boolean isBuffer() {
        return this != DATA && this != GAPS && this != TABLES;
    }
}
