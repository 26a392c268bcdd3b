package io.granary.slots.keyspace;

/** Why a search for expired keys or elements has ended. */
public enum ExpiryProgress {

    /** Little or nothing is left that has expired. */
    DONE,

    /** More has expired, but other threads hold the locks of its slots. */
    BLOCKED,

    /** More has expired, but the caller has ended the search. */
    UNFINISHED;

    /** The result of two searches together. */
    public ExpiryProgress and(ExpiryProgress other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
