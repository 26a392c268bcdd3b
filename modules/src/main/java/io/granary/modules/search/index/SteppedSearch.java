package io.granary.modules.search.index;

/** A search in an index in short steps, between which keys may change. */
public interface SteppedSearch {

    Index index();

    /** Takes a step. Returns whether the search is complete. */
    boolean step();

    /** Whether keys may change before the next step. */
    default boolean mayPause() {
        return true;
    }

    /** What the search has found: after the last step everything, before it perhaps nothing. */
    Matches matches();
}
