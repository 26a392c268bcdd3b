package io.granary.slots.keyspace;

/** The progress of a move of a table's entries to a table of another size. */
final class TableMove {

    /** The address of the old table. */
    final long base;

    final int buckets;

    /** Entries whose home is an old bucket below this one are in the new table. */
    int next;

    /** The memory of the old buckets below this one was given back to the system. */
    int released;

    /** Whether one of the two tables is crowded, so that new entries drive the move on faster. */
    boolean urgent;

    TableMove(long base, int buckets, boolean urgent) {
        this.base = base;
        this.buckets = buckets;
        this.urgent = urgent;
    }
}
